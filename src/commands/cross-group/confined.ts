import type { Args } from '../../resp/args.ts';
import type { CommandLookup, DataCommand } from '../command.ts';

/** Whether a command may use keys that its arguments do not name: a script, or SORT with a pattern. */
export function hasUndeclaredKeys(command: DataCommand, args: Args): boolean {
  if (command.runsOthers === true) return true;
  if (command.name !== 'sort' && command.name !== 'sort_ro') return false;
  return args.strings().some((word, i) => i > 1 && word.includes('*'));
}

/** A use of the API: its function, and the command and first argument if they are spelled out. */
const USE =
  /\b(?:redis|server)\b(?:\.(\w+)(?:\s*\(\s*['"](\w+)['"]\s*(?:\)|,\s*(?:(KEYS\[\d+\]|\w+)\s*[,)])?))?)?/g;
/** Ways to the API or to KEYS that {@link USE} does not see. */
const INDIRECT = /\b(?:_G|[gs]etfenv|load|loadstring)\b/;
/** What may follow the target of an assignment, or the variable of a loop. */
const ASSIGNED = String.raw`\s*(?:,[^,=()\n]{1,80}){0,8}(?:=(?!=)|\bin\b)`;
const CHANGES_KEYS = new RegExp(String.raw`(?<!#)\bKEYS\b(?!\[\w+\])|\bKEYS\[\w+\]${ASSIGNED}`);
/** They have no key, but decide which keys others mean, or mean all. */
const UNCONFINED = /^(select|move|swapdb|flushdb|flushall|keys|scan|dbsize|randomkey)$/;
/** They may have several keys, and here have one. */
const OF_A_LIST = /^(del|unlink|exists|touch|mget)$/;

/**
 * Whether the source shows that a script uses only the keys that it declares. It then needs no journal, and
 * takes the path of any command on one slot. Should that be wrong, the call that strays gets an error.
 */
export function isConfined(table: CommandLookup, source: string): boolean {
  if (INDIRECT.test(source) || CHANGES_KEYS.test(source)) return false;
  for (const [text, method, name, first] of source.matchAll(USE)) {
    if (method === undefined) return false;
    if (method !== 'call' && method !== 'pcall') continue;
    const command = table.get(name ?? '');
    if (command === undefined || command.kind === 'container') return false;
    if (UNCONFINED.test(command.name)) return false;
    if (command.kind === 'local' || command.keys === undefined) continue;
    if (command.hasSeveralKeys && !(OF_A_LIST.test(command.name) && text.endsWith(')')))
      return false;
    if (first === undefined || !(first.startsWith('KEYS[') || isAlias(source, first))) return false;
  }
  return true;
}

/** Whether the variable is set once, by a line such as `local key = KEYS[1]`. */
function isAlias(source: string, name: string): boolean {
  const definition = String.raw`\blocal\s+${name}\s*=\s*KEYS\[\d+\](?:\s*--.*\n)*\s*(?:;|(?!and\b|or\b)[a-zA-Z_])`;
  if (/\bfunction\b/.test(source) || !new RegExp(definition).test(source)) return false;
  return source.match(new RegExp(String.raw`\b${name}\b${ASSIGNED}`, 'g'))?.length === 1;
}
