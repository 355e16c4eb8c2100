/** Turns the definitions that RediSearch keeps beside the keys of an RDB file into arguments of FT.CREATE. */
import { demand, Malformed } from '../../keyspace/rdb/malformed.ts';
import type { SavedItem, SavedItems } from './saved-items.ts';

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
const IF_SET: Bits = { MAXTEXTFIELDS: 0x80 };
const IS_TEMPORARY = 0x200;
/** The unnamed ones follow from the fields, or mean nothing after a load, as SKIPINITIALSCAN does. */
const KNOWN_INDEX_FLAGS = 0xf_ffff;
const KNOWN_FIELD_OPTIONS = 0x3ff;
const KNOWN_TAG_OPTIONS = 0x7;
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
/** An exact search has no use for one, so any other counts as none. */
const COMPRESSIONS: ReadonlyMap<number, string> = new Map([
  [0x4, 'LVQ4'],
  [0x8, 'LVQ8'],
  [0x404, 'LVQ4x4'],
  [0x804, 'LVQ4x8'],
  [0x1_0804, 'LeanVec4x8'],
  [0x1_0808, 'LeanVec8x8'],
]);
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

/** An index with something that balsa does not know. */
export interface UnreadIndex {
  /** Null: not even its name was found. */
  readonly name: string | null;
  readonly found: string;
}

/** A later version is read like the last known one, as far as that fits. Throws `Malformed`. */
export function readSavedIndexes(from: SavedItems, version: number): (SavedIndex | UnreadIndex)[] {
  demand(version >= FIRST_VERSION, `encoding version ${version}`);
  const inVersion = version > LAST_VERSION ? ` in encoding version ${version}` : '';
  // Whether the record stands before the keys or after them.
  from.skipIntegers(1);
  const count = from.unsigned();
  const indexes: (SavedIndex | UnreadIndex)[] = [];
  for (let start = from.at; start < from.all.length; start = from.at) {
    try {
      const index = readIndex(from, version);
      // Further items may say anything about it.
      demand(from.at === from.all.length || isTerminated(from.all[from.at]), 'an unknown layout');
      indexes.push(index);
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      const name = from.all[start];
      if (isTerminated(name))
        indexes.push({ name: name.slice(0, -1), found: error.message + inVersion });
      from.at = start + 1;
      while (from.at < from.all.length && !beginsIndex(from.all, from.at)) from.at++;
    }
  }
  if (indexes.length !== count)
    indexes.push({ name: null, found: `${indexes.length} of ${count}${inVersion}` });
  return indexes;
}

/** Its name, its flags, the number of its fields, the name of the first, and whether that has a path. */
function beginsIndex(items: readonly SavedItem[], at: number): boolean {
  const [name, flags, count, field, hasPath] = items.slice(at, at + 5);
  // With lower flags it could be a prefix, and the options that follow that.
  const hasCounts = typeof flags === 'bigint' && flags > 1n && typeof count === 'bigint';
  return (
    isTerminated(name) && hasCounts && isTerminated(field) && (hasPath === 0n || hasPath === 1n)
  );
}

function isTerminated(item: SavedItem | undefined): item is string {
  return typeof item === 'string' && item.endsWith('\0');
}

function readIndex(from: SavedItems, version: number): SavedIndex {
  const name = terminated(from);
  const flags = knownBits(from, KNOWN_INDEX_FLAGS);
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
  const lifetime = from.unsigned();
  const aliases = list(from, () => terminated(from));
  const options = [...namesIn(~flags, UNLESS_SET), ...namesIn(flags, IF_SET)];
  if (flags & IS_TEMPORARY) options.push('TEMPORARY', String(Math.ceil(lifetime / 1000)));
  const definition = [...rule, ...options, ...stopWords, 'SCHEMA', ...fields];
  return { name, definition, aliases, hasSynonyms: synonyms.length > 0 };
}

/** Which keys are documents, and how they are rated. */
function readRule(from: SavedItems, version: number): string[] {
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

function readField(from: SavedItems, version: number): string[] {
  const name = terminated(from);
  const words = from.unsigned() === 0 ? [name] : [terminated(from), 'AS', name];
  const bit = from.unsigned();
  const type = Object.keys(FIELD_TYPES).find((one) => FIELD_TYPES[one] === bit);
  demand(type !== undefined, 'a field of an unknown type');
  const options = namesIn(knownBits(from, KNOWN_FIELD_OPTIONS), FIELD_OPTIONS);
  // Its number among the sortable fields.
  from.skipIntegers(1);
  words.push(type);
  if (type === 'TEXT') {
    // And among the texts.
    from.skipIntegers(1);
    words.push(...unlessOne('WEIGHT', from.double()));
  } else if (type === 'TAG') {
    words.push(...namesIn(knownBits(from, KNOWN_TAG_OPTIONS), TAG_OPTIONS));
    const separator = from.text();
    if (separator !== '\0') words.push('SEPARATOR', separator);
  } else if (type === 'VECTOR') words.push(...readVector(from, version));
  else if (type === 'GEOSHAPE' && version >= WITH_COORDINATES) from.skipIntegers(1);
  return [...words, ...options];
}

function readVector(from: SavedItems, version: number): string[] {
  // The bytes of a vector.
  from.skipIntegers(1);
  let algorithm = oneOf(from, ALGORITHMS);
  // For SVS-VAMANA, the number of vectors that train a compression.
  let threshold = 0;
  if (algorithm === 'TIERED') {
    algorithm = oneOf(from, ALGORITHMS);
    threshold = from.unsigned();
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
  else words.push(...readVamana(from, threshold));
  if (version >= WITH_EPSILON) words.push('EPSILON', String(from.double()));
  if (version >= WITH_RERANK && algorithm === 'HNSW') from.skipIntegers(1);
  return counted(algorithm, words);
}

function readVamana(from: SavedItems, threshold: number): string[] {
  const compression = COMPRESSIONS.get(from.unsigned());
  const words = ['GRAPH_MAX_DEGREE', String(from.unsigned())];
  words.push('CONSTRUCTION_WINDOW_SIZE', String(from.unsigned()));
  const reduced = from.unsigned();
  words.push('SEARCH_WINDOW_SIZE', String(from.unsigned()));
  if (compression !== undefined)
    words.push('COMPRESSION', compression, 'TRAINING_THRESHOLD', String(threshold));
  if (compression?.startsWith('LeanVec') && reduced > 0) words.push('REDUCE', String(reduced));
  return words;
}

/** An option of a later release may change what the index finds. */
function knownBits(from: SavedItems, known: number): number {
  const bits = from.unsigned();
  demand(bits <= known, `an unknown option among the flags 0x${bits.toString(16)}`);
  return bits;
}

/** Each element takes bytes, so a wrong count ends with them. */
function list<T>(from: SavedItems, read: () => T): T[] {
  const elements: T[] = [];
  for (let left = from.unsigned(); left > 0; left--) elements.push(read());
  return elements;
}

/** A string that is saved with the byte that ends it in C. */
function terminated(from: SavedItems): string {
  return from.text().slice(0, -1);
}

function oneOf(from: SavedItems, names: readonly string[], what = 'kind of vector field'): string {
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
