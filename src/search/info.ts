import type { Budget } from '../budget/budget.ts';
import { DoubleReply, ProtocolReply, type Reply } from '../resp/reply.ts';
import { SLOTS } from '../slots/key-slot.ts';
import type { SearchIndex } from './contents/search-index.ts';
import { namedValues } from './results.ts';
import type { Field, Schema } from './schema.ts';

/** Averages. Real sizes depend on a node's history, and a script must see the same on all nodes. */
const RECORD_BYTES = 28;
const TEXT_BYTES = 48;
const DOCUMENT_BYTES = 4;

/** Those of several groups add up. */
export type Counts = Record<
  'documents' | 'failures' | 'terms' | 'records' | 'sortTexts' | 'vectorBytes',
  number
>;

export function countsOf(index: SearchIndex, budget: Budget): Counts {
  const counts = { ...index.count(), terms: 0, records: 0, sortTexts: 0, vectorBytes: 0 };
  budget.look(SLOTS);
  for (const field of index.schema.fields.values()) {
    const { postings, terms, sortTexts, vectors } = index.field(field);
    counts.terms += terms?.dictionary.size ?? 0;
    counts.records += postings.size;
    counts.sortTexts += sortTexts?.postings.size ?? 0;
    counts.vectorBytes += postings.size * (vectors?.rowBytes ?? 0);
  }
  return counts;
}

function attribute({ identifier, name, type, separator, vector, flags }: Field): Reply {
  const values = {
    identifier,
    attribute: name,
    type,
    ...(type === 'TAG' && { SEPARATOR: separator }),
    ...(type === 'TEXT' && { WEIGHT: new DoubleReply(1) }),
    ...(vector !== null && {
      algorithm: vector.algorithm,
      data_type: vector.element,
      dim: vector.dimensions,
      distance_metric: vector.metric,
      search: 'exact',
    }),
  };
  return new ProtocolReply(
    [...Object.entries(values).flat(), ...flags],
    namedValues({ ...values, flags: [...flags] }),
  );
}

function megabytes(bytes: number): Reply {
  return new DoubleReply(bytes / 1024 ** 2);
}

/** node-redis 4 reads the fields by position, so those for parts that balsa lacks are there, but empty. */
export function infoReply(name: string, schema: Schema, counts: Counts): Reply {
  const { documents, failures, terms, records, sortTexts, vectorBytes } = counts;
  const sortableBytes = sortTexts * (RECORD_BYTES + TEXT_BYTES);
  const invertedBytes = records * RECORD_BYTES + terms * TEXT_BYTES;
  return namedValues({
    index_name: name,
    index_options: schema.options,
    index_definition: namedValues({
      key_type: schema.on,
      prefixes: schema.prefixes,
      default_score: new DoubleReply(1),
    }),
    attributes: Array.from(schema.fields.values(), attribute),
    num_docs: documents,
    max_doc_id: documents,
    num_terms: terms,
    num_records: records,
    inverted_sz_mb: megabytes(invertedBytes),
    vector_index_sz_mb: megabytes(vectorBytes),
    total_inverted_index_blocks: 0,
    offset_vectors_sz_mb: megabytes(0),
    doc_table_size_mb: megabytes(documents * DOCUMENT_BYTES),
    sortable_values_size_mb: megabytes(sortableBytes),
    key_table_size_mb: megabytes(documents * TEXT_BYTES),
    records_per_doc_avg: new DoubleReply(records / (documents || 1)),
    bytes_per_record_avg: new DoubleReply(invertedBytes / (records || 1)),
    offsets_per_term_avg: new DoubleReply(0),
    offset_bits_per_record_avg: new DoubleReply(0),
    hash_indexing_failures: failures,
    // Like a search, FT.INFO waits until the index is complete.
    indexing: 0,
    percent_indexed: new DoubleReply(1),
    gc_stats: namedValues({}),
    cursor_stats: namedValues({}),
    stopwords_list: [...schema.stopWords],
    total_index_memory_sz_mb: megabytes(
      invertedBytes + vectorBytes + sortableBytes + documents * (DOCUMENT_BYTES + TEXT_BYTES),
    ),
  });
}
