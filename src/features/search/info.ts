/** The search sections of INFO. They describe this node's indexes, and so only its group's documents. */
import { namesOf } from '../../search/catalog.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import { INDEX } from '../../search/item-names.ts';
import type { Fields, InfoSource } from '../../server/local/info-sections.ts';

const MEGABYTE: number = 1024 * 1024;

/** A figure for each index. */
function each({ node }: InfoSource, figure: (index: SearchIndex) => number): number[] {
  return node.replica === null ? [] : indexesOf(node.replica.keyspace).present().map(figure);
}

function sum(figures: readonly number[]): number {
  return figures.reduce((total, figure) => total + figure, 0);
}

export function searchIndexes(source: InfoSource): Fields {
  const keyspace = source.node.replica?.keyspace;
  const backlogs = each(source, (index) => index.backlogAt(keyspace?.clock ?? 0));
  // After a start, the indexer takes a while to read all definitions.
  const defined = keyspace === undefined ? 0 : namesOf(keyspace, INDEX).length;
  const current = backlogs.filter((keys) => keys === 0).length;
  return [
    ['search_number_of_indexes', defined],
    ['search_number_of_active_indexes_indexing', Math.max(0, defined - current)],
    ['search_total_num_docs_in_indexes', sum(each(source, (index) => index.count().documents))],
    ['search_keys_left_to_index', sum(backlogs)],
  ];
}

export function searchMemory(source: InfoSource): Fields {
  const sizes = each(source, ({ footprint }) => footprint.usedBytes);
  const reusable = each(source, ({ footprint }) => footprint.reusableBytes);
  const { replica } = source.node;
  const workspace = replica === null ? 0 : indexesOf(replica.keyspace).workspace.bytes;
  return [
    ...withMegabytes('search_used_memory_indexes', sum(sizes)),
    ...withMegabytes('search_smallest_memory_index', sizes.length === 0 ? 0 : Math.min(...sizes)),
    ...withMegabytes('search_largest_memory_index', Math.max(0, ...sizes)),
    ['search_used_memory_vector_index', sum(each(source, ({ vectorBytes }) => vectorBytes))],
    ['search_reusable_memory_indexes', sum(reusable) + workspace],
  ];
}

export function searchErrors(source: InfoSource): Fields {
  const failures = each(source, (index) => index.count().failures);
  return [
    ['search_errors_indexing_failures', sum(failures)],
    ['search_errors_for_index_with_max_failures', Math.max(0, ...failures)],
  ];
}

/** As in Redis, these `_human` fields are megabytes without a unit. */
function withMegabytes(name: string, bytes: number): Fields {
  return [
    [name, bytes],
    [`${name}_human`, bytes / MEGABYTE],
  ];
}
