/** Turns the definitions that RediSearch keeps beside the keys of an RDB file into arguments of FT.CREATE. */
import { demand } from '../../keyspace/rdb/malformed.ts';
import type { ModuleReader } from '../../keyspace/rdb/module.ts';

/** Encoding versions, by what they have added. The first is that of RediSearch 2.4. */
const FIRST_VERSION = 20;
const WITH_MULTI_VECTORS = 21;
const WITH_COORDINATES = 23;
const WITH_INDEX_ALL = 24;
const WITH_EPSILON = 25;
const WITH_RERANK = 27;
const LAST_VERSION = 27;

type Bits = Readonly<Record<string, number>>;

/** An index has these options where its flags lack the bit. */
const UNLESS_SET: Bits = { NOOFFSETS: 0x1, NOFIELDS: 0x2, NOFREQS: 0x10, NOHL: 0x40 };
const IF_SET: Bits = { MAXTEXTFIELDS: 0x80, TEMPORARY: 0x200 };
const HAS_STOP_WORDS = 0x8;
const HAS_SYNONYMS = 0x100;
const FIELD_TYPES: Bits = {
  TEXT: 0x1,
  NUMERIC: 0x2,
  GEO: 0x4,
  TAG: 0x8,
  VECTOR: 0x10,
  GEOSHAPE: 0x20,
};
const FIELD_OPTIONS: Bits = {
  NOSTEM: 0x2,
  INDEXEMPTY: 0x100,
  INDEXMISSING: 0x200,
  SORTABLE: 0x1,
  UNF: 0x20,
  NOINDEX: 0x4,
  PHONETIC: 0x8,
  WITHSUFFIXTRIE: 0x40,
};
const TAG_OPTIONS: Bits = { CASESENSITIVE: 0x1 };
// By their numbers in the file.
const ALGORITHMS: readonly string[] = ['FLAT', 'HNSW', 'TIERED', 'SVS-VAMANA'];
const ELEMENTS: readonly string[] = ['FLOAT32', 'FLOAT64', 'BFLOAT16', 'FLOAT16', 'INT8', 'UINT8'];
const METRICS: readonly string[] = ['L2', 'IP', 'COSINE'];
const LANGUAGES: readonly string[] = [
  ...'english arabic basque catalan chinese danish dutch finnish french german greek hindi'.split(
    ' ',
  ),
  ...'hungarian italian indonesian irish lithuanian nepali norwegian portuguese romanian'.split(
    ' ',
  ),
  ...'russian spanish swedish tamil turkish armenian serbian yiddish'.split(' '),
];

export interface SavedIndex {
  readonly name: string;
  /** An option that balsa lacks is there by its name alone, which is enough to refuse it. */
  readonly definition: readonly string[];
  readonly aliases: readonly string[];
  readonly hasSynonyms: boolean;
}

/** Throws `Malformed`. */
export function readSavedIndexes(from: ModuleReader, version: number): SavedIndex[] {
  demand(version >= FIRST_VERSION && version <= LAST_VERSION, `encoding version ${version}`);
  // Whether the record stands before the keys or after them.
  from.skipIntegers(1);
  const indexes = list(from, () => readIndex(from, version));
  from.end();
  return indexes;
}

function readIndex(from: ModuleReader, version: number): SavedIndex {
  const name = terminated(from);
  const flags = from.unsigned();
  const fields = list(from, () => readField(from, version)).flat();
  const rule = readRule(from, version);
  const stopWords =
    flags & HAS_STOP_WORDS
      ? counted(
          'STOPWORDS',
          list(from, () => from.text()),
        )
      : [];
  const synonyms =
    flags & HAS_SYNONYMS ? list(from, () => [from.text(), list(from, () => from.text())]) : [];
  // The lifetime of a temporary index.
  from.skipIntegers(1);
  const aliases = list(from, () => terminated(from));
  const options = [...namesIn(~flags, UNLESS_SET), ...namesIn(flags, IF_SET)];
  const definition = [...rule, ...options, ...stopWords, 'SCHEMA', ...fields];
  return { name, definition, aliases, hasSynonyms: synonyms.length > 0 };
}

/** Which keys are documents, and how they are rated. */
function readRule(from: ModuleReader, version: number): string[] {
  const words = [
    'ON',
    terminated(from),
    ...counted(
      'PREFIX',
      list(from, () => terminated(from)),
    ),
  ];
  for (const option of ['FILTER', 'LANGUAGE_FIELD', 'SCORE_FIELD', 'PAYLOAD_FIELD'])
    if (from.unsigned() !== 0) words.push(option, terminated(from));
  words.push(...unlessOne('SCORE', from.double()));
  const language = oneOf(from, LANGUAGES, 'language');
  if (language !== 'english') words.push('LANGUAGE', language);
  if (version >= WITH_INDEX_ALL && from.unsigned() !== 0) words.push('INDEXALL', 'ENABLE');
  return words;
}

function readField(from: ModuleReader, version: number): string[] {
  const name = terminated(from);
  const words = from.unsigned() === 0 ? [name] : [terminated(from), 'AS', name];
  const [type, other] = namesIn(from.unsigned(), FIELD_TYPES);
  demand(type !== undefined && other === undefined, 'a field of an unknown type');
  const options = namesIn(from.unsigned(), FIELD_OPTIONS);
  // Its number among the sortable fields.
  from.skipIntegers(1);
  words.push(type);
  if (type === 'TEXT') {
    // And among the texts.
    from.skipIntegers(1);
    words.push(...unlessOne('WEIGHT', from.double()));
  } else if (type === 'TAG') {
    words.push(...namesIn(from.unsigned(), TAG_OPTIONS));
    const separator = from.text();
    if (separator !== '\0') words.push('SEPARATOR', separator);
  } else if (type === 'VECTOR') words.push(...readVector(from, version));
  else if (type === 'GEOSHAPE' && version >= WITH_COORDINATES) from.skipIntegers(1);
  return [...words, ...options];
}

function readVector(from: ModuleReader, version: number): string[] {
  // The bytes of a vector.
  from.skipIntegers(1);
  let algorithm = oneOf(from, ALGORITHMS);
  if (algorithm === 'TIERED') {
    algorithm = oneOf(from, ALGORITHMS);
    from.skipIntegers(1);
  }
  const words = ['TYPE', oneOf(from, ELEMENTS), 'DIM', String(from.unsigned())];
  words.push('DISTANCE_METRIC', oneOf(from, METRICS));
  if (version >= WITH_MULTI_VECTORS) from.skipIntegers(1);
  // The initial capacity, and the size of a block.
  if (version < WITH_EPSILON) from.skipIntegers(algorithm === 'FLAT' ? 2 : 1);
  if (algorithm === 'FLAT') return counted(algorithm, words);
  if (algorithm === 'HNSW')
    for (const option of ['M', 'EF_CONSTRUCTION', 'EF_RUNTIME'])
      words.push(option, String(from.unsigned()));
  else from.skipIntegers(5);
  if (version >= WITH_EPSILON) words.push('EPSILON', String(from.double()));
  if (version >= WITH_RERANK && algorithm === 'HNSW') from.skipIntegers(1);
  return counted(algorithm, words);
}

/** Each element takes bytes, so a wrong count ends with them. */
function list<T>(from: ModuleReader, read: () => T): T[] {
  const elements: T[] = [];
  for (let left = from.unsigned(); left > 0; left--) elements.push(read());
  return elements;
}

/** A string that is saved with the byte that ends it in C. */
function terminated(from: ModuleReader): string {
  return from.text().slice(0, -1);
}

function oneOf(
  from: ModuleReader,
  names: readonly string[],
  what = 'kind of vector field',
): string {
  const name = names[from.unsigned()];
  demand(name !== undefined, `an unknown ${what}`);
  return name;
}

function namesIn(flags: number, bits: Bits): string[] {
  return Object.entries(bits).flatMap(([name, bit]) => (flags & bit ? [name] : []));
}

function counted(option: string, words: readonly string[]): string[] {
  return [option, String(words.length), ...words];
}

function unlessOne(option: string, value: number): string[] {
  return value === 1 ? [] : [option, String(value)];
}
