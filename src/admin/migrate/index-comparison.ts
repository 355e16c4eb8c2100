import { NEEDS_LEVEL_TEXT } from '../../commands/command-table.ts';
import { printable, quoted } from '../../redis-files/problem.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { DEFAULT_STOP_WORDS } from '../../search/terms.ts';
import { type Client, fieldsOf, listOf, textOf } from '../connection.ts';

/** What an index does, by the name of each aspect. */
type Definition = ReadonlyMap<string, string>;
type Server = Pick<Client, 'callSoon' | 'believe'>;

/** What FT.INFO says of a whole index, with the values that mean the same as none. */
const RULES: Readonly<Record<string, string>> = {
  key_type: 'HASH',
  filter: '',
  default_language: 'english',
  language_field: '',
  default_score: '1',
  score_field: '',
  payload_field: '',
  indexes_all: 'false',
};
/** The same of a field. UNF is not compared, because servers add it unasked. */
const FIELD_VALUES: readonly string[] = [
  'SEPARATOR',
  'WEIGHT',
  'algorithm',
  'data_type',
  'dim',
  'distance_metric',
];
const FIELD_FLAGS: readonly string[] = [
  'CASESENSITIVE',
  'SORTABLE',
  'NOINDEX',
  'INDEXEMPTY',
  'INDEXMISSING',
];
/** Compared only if both servers tell it: below feature level 4, balsa gives every text NOSTEM. */
const STEMMING = 'stemming of field';
/** A field begins with its identifier, name and type, each after a label. */
const FIELD_HEAD = 6;
/** While an index is built, as after an import, FT.INFO waits some seconds and then answers LOADING. */
const MAX_WAITS = 100;
const NO_COMMAND = new RegExp(`^ERR (unknown command|'.*' ${NEEDS_LEVEL_TEXT})`);
const NO_INDEX = /unknown index|no such index|not found/i;

/** The search indexes of a server. */
export class Indexes {
  readonly name: string;
  readonly definitions: Map<string, Definition> = new Map();
  /** The names of indexes by alias. */
  readonly aliases: Map<string, string> = new Map();
  /** False: it has indexes and lacks FT.ALIASLIST, so it can only be asked for an alias by name. */
  listsAliases = true;
  readonly #server: Server | undefined;

  constructor(name: string, server: Server | undefined) {
    this.name = name;
    this.#server = server;
  }

  async read(): Promise<this> {
    for (const index of listOf(await this.#ask(['FT._LIST'], NO_COMMAND)).map(textOf)) {
      const info = await this.#ask(['FT.INFO', index], NO_INDEX);
      if (info === null) continue;
      this.definitions.set(index, definitionOf(fieldsOf(info)));
      const aliases = await this.#ask(['FT.ALIASLIST', index], NO_COMMAND, NO_INDEX);
      if (aliases === null) this.listsAliases = false;
      for (const alias of listOf(aliases)) this.aliases.set(textOf(alias), index);
    }
    return this;
  }

  async indexOf(alias: string): Promise<string | undefined> {
    if (this.listsAliases) return this.aliases.get(alias);
    const info = await this.#ask(['FT.INFO', alias], NO_INDEX);
    return info === null ? undefined : textOf(fieldsOf(info).get('index_name'));
  }

  /** Null: one of these errors. */
  async #ask(words: readonly string[], ...expected: readonly RegExp[]): Promise<Reply> {
    if (this.#server === undefined) return null;
    let reply = await this.#server.callSoon(words);
    for (
      let left = MAX_WAITS;
      left > 0 && isError(reply) && reply.text.startsWith('LOADING');
      left--
    )
      reply = await this.#server.callSoon(words);
    const error = isError(reply) ? reply.text : '';
    return expected.some((one) => one.test(error)) ? null : this.#server.believe(reply);
  }
}

function definitionOf(info: ReadonlyMap<string, Reply>): Definition {
  const rules = fieldsOf(info.get('index_definition') ?? null);
  const sorted = (list: Reply | undefined): string =>
    JSON.stringify(listOf(list).map(textOf).sort());
  const definition = new Map([
    ['prefixes', sorted(rules.get('prefixes') ?? [''])],
    ['stop words', sorted(info.get('stopwords_list') ?? DEFAULT_STOP_WORDS.split(' '))],
  ]);
  for (const [rule, usual] of Object.entries(RULES))
    definition.set(rule, textOf(rules.get(rule) ?? usual));
  for (const field of listOf(info.get('attributes'))) {
    const words = listOf(field).map((word) =>
      typeof word === 'number' ? String(word) : textOf(word),
    );
    const [, identifier, , name = '', , type] = words.splice(0, FIELD_HEAD);
    const values = FIELD_VALUES.filter((label) => words.includes(label)).map(
      (label) => `${label} ${words[words.indexOf(label) + 1]}`,
    );
    const flags = FIELD_FLAGS.filter((flag) => words.includes(flag));
    definition.set(`field ${quoted(name)}`, [identifier, type, ...values, ...flags].join(' '));
    if (type === 'TEXT' && info.has('Index Errors'))
      definition.set(`${STEMMING} ${quoted(name)}`, words.includes('NOSTEM') ? 'off' : 'on');
  }
  return definition;
}

function namesIn(a: ReadonlyMap<string, unknown>, b: ReadonlyMap<string, unknown>): Set<string> {
  return new Set([...a.keys(), ...b.keys()]);
}

/** A line for each index or alias that differs. */
export async function indexDifferences(a: Indexes, b: Indexes): Promise<string[]> {
  const lines: string[] = [];
  const how = (first: string | undefined, second: string | undefined): string =>
    first === undefined || second === undefined
      ? `missing on ${(first === undefined ? a : b).name}`
      : `${printable(first) || 'none'} on ${a.name}, ${printable(second) || 'none'} on ${b.name}`;
  for (const index of namesIn(a.definitions, b.definitions)) {
    const [first, second] = [a.definitions.get(index), b.definitions.get(index)];
    const what = `search index ${quoted(index)}`;
    if (first === undefined || second === undefined) {
      lines.push(`${what}: missing on ${(first === undefined ? a : b).name}`);
      continue;
    }
    const aspect = [...namesIn(first, second)]
      .filter((one) => !one.startsWith(STEMMING) || (first.has(one) && second.has(one)))
      .find((one) => first.get(one) !== second.get(one));
    if (aspect !== undefined)
      lines.push(`${what}, ${aspect}: ${how(first.get(aspect), second.get(aspect))}`);
  }
  for (const alias of namesIn(a.aliases, b.aliases)) {
    const [first, second] = await Promise.all([a.indexOf(alias), b.indexOf(alias)]);
    if (first !== second) lines.push(`index alias ${quoted(alias)}: ${how(first, second)}`);
  }
  return lines;
}
