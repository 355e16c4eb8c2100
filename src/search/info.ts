import type { Budget } from '../budget/budget.ts';
import { DoubleReply, ProtocolReply, type Reply } from '../resp/reply.ts';
import { SLOTS } from '../slots/key-slot.ts';
import type { SearchIndex } from './contents/search-index.ts';
import { type FieldFailures, sumOfFailures } from './failures.ts';
import { namedValues } from './results.ts';
import type { Field, FieldFlag, Schema } from './schema.ts';
import { VAMANA, type VectorField } from './vector-fields.ts';

/** Averages. Real sizes depend on a node's history, and a script must see the same on all nodes. */
const RECORD_BYTES = 28;
const TEXT_BYTES = 48;
const DOCUMENT_BYTES = 4;
const POSTING_BYTES = 4;
const POSITION_BYTES = 2;
const WORD_BYTES = 80;

/** As Redis lists them. */
const FLAG_ORDER: readonly FieldFlag[] = [
  ...(['CASESENSITIVE', 'SORTABLE', 'UNF', 'NOSTEM', 'NOINDEX'] as const),
  ...(['WITHSUFFIXTRIE', 'INDEXEMPTY', 'INDEXMISSING'] as const),
];
const TUNING_DEFAULTS = {
  M: 16,
  EF_CONSTRUCTION: 200,
  GRAPH_MAX_DEGREE: 32,
  CONSTRUCTION_WINDOW_SIZE: 200,
  TRAINING_THRESHOLD: 10_240,
};

/** Those of several groups add up. The optional ones are of the text index. */
export type Counts = Record<
  'documents' | 'failures' | 'terms' | 'records' | 'sortTexts' | 'vectorBytes',
  number
> &
  Partial<Record<'words' | 'postings' | 'positions', number>>;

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
  const { text } = index;
  if (text === null) return counts;
  return {
    ...counts,
    words: text.terms,
    postings: text.postings.size,
    positions: text.totalNumbers,
  };
}

/** As the definition has it. Clients compare that with their own schema. */
function tuningOf({ algorithm, tuning, compression }: VectorField): Record<string, Reply> {
  const tuned = (option: keyof typeof TUNING_DEFAULTS): number =>
    Math.trunc(Math.min(Math.abs(tuning.get(option) ?? TUNING_DEFAULTS[option]), 2 ** 31));
  if (algorithm === 'HNSW') return { M: tuned('M'), ef_construction: tuned('EF_CONSTRUCTION') };
  if (algorithm !== VAMANA) return {};
  return {
    graph_max_degree: tuned('GRAPH_MAX_DEGREE'),
    construction_window_size: tuned('CONSTRUCTION_WINDOW_SIZE'),
    compression: compression ?? 'NO_COMPRESSION',
    ...(compression && { training_threshold: tuned('TRAINING_THRESHOLD') }),
  };
}

function attribute(field: Field, isLevel3: boolean): Reply {
  const { identifier, name, type, separator, weight, vector } = field;
  const values = {
    identifier,
    attribute: name,
    type,
    ...(type === 'TAG' && { SEPARATOR: separator }),
    ...(type === 'TEXT' && { WEIGHT: new DoubleReply(weight) }),
    ...(vector !== null && {
      algorithm: vector.algorithm,
      data_type: vector.element,
      dim: vector.dimensions,
      distance_metric: vector.metric,
      ...(!isLevel3 && tuningOf(vector)),
      search: 'exact',
    }),
  };
  const flags = isLevel3 ? [...field.flags] : flagsOf(field);
  return new ProtocolReply(
    [...Object.entries(values).flat(), ...flags],
    namedValues({ ...values, flags }),
  );
}

function flagsOf({ flags }: Field): FieldFlag[] {
  const isAsWritten = flags.has('SORTABLE') && flags.has('CASESENSITIVE');
  return FLAG_ORDER.filter((flag) => flags.has(flag) || (flag === 'UNF' && isAsWritten));
}

function definitionOf(schema: Schema, isLevel3: boolean): Reply {
  const { on, prefixes, language, languageField, score, scoreField, indexesAll } = schema;
  return namedValues({
    key_type: on,
    prefixes,
    ...(schema.filter !== null && { filter: schema.filter }),
    ...(language !== 'english' && { default_language: language }),
    ...(languageField && { language_field: languageField.identifier }),
    default_score: new DoubleReply(score),
    ...(scoreField && { score_field: scoreField.identifier }),
    ...(!isLevel3 && { indexes_all: String(indexesAll) }),
  });
}

function errorsOf(failed: readonly FieldFailures[]): Record<string, Reply> {
  const { count = 0, reason = 'N/A', key = 'N/A' } = sumOfFailures(failed) ?? {};
  return {
    'indexing failures': count,
    'last indexing error': reason,
    'last indexing error key': key,
  };
}

function errorSections(
  { fields }: Schema,
  failed: readonly FieldFailures[],
): Record<string, Reply> {
  return {
    'Index Errors': namedValues({ ...errorsOf(failed), 'background indexing status': 'OK' }),
    'field statistics': Array.from(fields.values(), ({ identifier, name }, place) => {
      const errors = namedValues(errorsOf(failed.filter((one) => one.place === place)));
      return namedValues({ identifier, attribute: name, 'Index Errors': errors });
    }),
  };
}

function megabytes(bytes: number): Reply {
  return new DoubleReply(bytes / 1024 ** 2);
}

/**
 * node-redis 4 reads the fields by position, so those for parts that balsa lacks are there, but empty.
 * Without `failed`, it is the reply of feature level 3.
 */
export function infoReply(
  name: string,
  schema: Schema,
  counts: Counts,
  failed?: readonly FieldFailures[],
): Reply {
  const {
    documents,
    failures,
    sortTexts,
    vectorBytes,
    words = 0,
    postings = 0,
    positions = 0,
  } = counts;
  const isLevel3 = failed === undefined;
  const records = counts.records + postings;
  const sortableBytes = sortTexts * (RECORD_BYTES + TEXT_BYTES);
  const invertedBytes =
    counts.records * RECORD_BYTES +
    counts.terms * TEXT_BYTES +
    postings * POSTING_BYTES +
    words * WORD_BYTES;
  const positionBytes = positions * POSITION_BYTES;
  const documentBytes = documents * (DOCUMENT_BYTES + TEXT_BYTES);
  return namedValues({
    index_name: name,
    index_options: schema.options,
    index_definition: definitionOf(schema, isLevel3),
    attributes: Array.from(schema.fields.values(), (field) => attribute(field, isLevel3)),
    num_docs: documents,
    max_doc_id: documents,
    num_terms: counts.terms + words,
    num_records: records,
    inverted_sz_mb: megabytes(invertedBytes),
    vector_index_sz_mb: megabytes(vectorBytes),
    total_inverted_index_blocks: 0,
    offset_vectors_sz_mb: megabytes(positionBytes),
    doc_table_size_mb: megabytes(documents * DOCUMENT_BYTES),
    sortable_values_size_mb: megabytes(sortableBytes),
    key_table_size_mb: megabytes(documents * TEXT_BYTES),
    records_per_doc_avg: new DoubleReply(records / (documents || 1)),
    bytes_per_record_avg: new DoubleReply(invertedBytes / (records || 1)),
    offsets_per_term_avg: new DoubleReply(positions / (records || 1)),
    offset_bits_per_record_avg: new DoubleReply(positions === 0 ? 0 : 8 * POSITION_BYTES),
    hash_indexing_failures: failures,
    // Like a search, FT.INFO waits until the index is complete.
    indexing: 0,
    percent_indexed: new DoubleReply(1),
    gc_stats: namedValues({}),
    cursor_stats: namedValues({}),
    ...((isLevel3 || schema.hasOwnStopWords) && { stopwords_list: [...schema.stopWords] }),
    total_index_memory_sz_mb: megabytes(
      invertedBytes + positionBytes + vectorBytes + sortableBytes + documentBytes,
    ),
    ...(failed && errorSections(schema, failed)),
  });
}
