import { parseArgs } from 'node:util';
import { UsageError } from './tools.ts';

/** The arguments after a command's name. */
export interface Options {
  /** Values and flags by name, without dashes; a flag has the value `yes`. */
  readonly values: ReadonlyMap<string, string>;
  /** The values of options that may be repeated; absent if there are none. */
  readonly lists?: ReadonlyMap<string, readonly string[]>;
  /** Arguments that belong to no option. */
  readonly words: readonly string[];
}

/** `--name value`, `--name=value`, and flags; after `--` all are words. Throws a {@link UsageError}. */
export function readOptions(
  args: readonly string[],
  known: {
    readonly values: readonly string[];
    readonly flags: readonly string[];
    readonly lists?: readonly string[];
  },
): Options {
  const values = new Map<string, string>();
  const lists = new Map(known.lists?.map((name): [string, string[]] => [name, []]));
  const withValue = [...known.values, ...lists.keys()];
  // Strict mode would refuse values that start with a dash, such as passwords.
  const { tokens, positionals: words } = parseArgs({
    args: [...args],
    options: Object.fromEntries(withValue.map((name) => [name, { type: 'string' }])),
    strict: false,
    tokens: true,
  });
  for (const token of tokens) {
    if (token.kind !== 'option') continue;
    const { name: bare, rawName: name, value } = token;
    if (!name.startsWith('--'))
      throw new UsageError(`unknown option '${args[token.index]?.split('=')[0]}'`);
    const isValue = withValue.includes(bare);
    if (!isValue && !known.flags.includes(bare)) {
      throw new UsageError(`unknown option '${name}'`);
    }
    if (values.has(bare)) throw new UsageError(`${name} is given twice`);
    if (!isValue && value !== undefined) throw new UsageError(`${name} takes no value`);
    if (isValue && value === undefined) throw new UsageError(`${name} needs a value`);
    if (lists.has(bare)) lists.get(bare)?.push(value ?? '');
    else values.set(bare, value ?? 'yes');
  }
  return { values, words, ...(lists.size > 0 && { lists }) };
}

/** The value of a mandatory option. */
export function required({ values }: Options, name: string, what: string): string {
  const value = values.get(name);
  if (value === undefined || value === '') throw new UsageError(`--${name} ${what} is missing`);
  return value;
}

/** The only word allowed. */
export function onlyWord({ words }: Options, what: string): string {
  const [word, other] = words;
  if (word === undefined || word === '') throw new UsageError(`missing ${what}`);
  if (other !== undefined) throw new UsageError(`unexpected argument '${other}'`);
  return word;
}

export function noWords({ words }: Options): void {
  if (words[0] !== undefined) throw new UsageError(`unexpected argument '${words[0]}'`);
}
