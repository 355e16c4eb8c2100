/** The conformance generators' commands, with their keys renamed. */
import type { Prng } from '../../../../src/base/prng.ts';
import { arityError } from '../../../../src/commands/command-table.ts';
import { getKeys } from '../../../../src/commands/key-positions.ts';
import { wholeTable } from '../../../../src/commands/whole-table.ts';
import { Args } from '../../../../src/resp/args.ts';
import { isError } from '../../../../src/resp/reply.ts';
import { sharedScripts } from '../../../../src/world/lua-scripts.ts';
import type { Words } from '../connection.ts';
import { slotOf, TAGS } from '../keys.ts';
import { between, pick } from '../random.ts';

const table = wholeTable(sharedScripts);
const SCRIPT = 'return redis.pcall(unpack(ARGV))';
const NOT_IN_SCRIPTS = /^(select|[hsz]?scan|randomkey|object|xinfo|geo\w+|b[lrz]\w+|x\w+)$/i;

export const DENIED: RegExp = /^(NOPERM|WRONGPASS|ERR ACL failure|ERR The user executing)/;

/** The generators draw these one by one; here {@link inTransaction} does. */
export function isPlainCommand(name: string): boolean {
  return table.get(name) !== undefined && !/^(eval|multi|exec|discard|(un)?watch)$/.test(name);
}

export function existsAt(level: number, name: string): boolean {
  return (table.get(name)?.level ?? 1) <= level;
}

/** Whether feature level 4 may run the command otherwise than level 3. */
export function changesAtLevel4(words: Words): boolean {
  const line = words.join(' ');
  if (/^json\./i.test(line)) return /^json\.(mset|merge|num)|\[\?|:-1\]|\.\./i.test(line);
  return /^z(union|inter).* aggregate count/is.test(line);
}

/** Whether feature level 5 may run the command otherwise than level 4. */
export function changesAtLevel5(words: Words): boolean {
  return /^(json\.(mset|(?!m?get).*:-1\])|delex |geopos |geo.* withcoord|xinfo stream|xadd .* idmp)/is.test(
    words.join(' '),
  );
}

/** Where a command that may block has its timeout; -1: it never blocks. */
export function timeoutAt(words: Words): number {
  if (/^b[lz]mpop$/i.test(words[0])) return 1;
  if (/^b[lrz]/i.test(words[0])) return words.length - 1;
  return /^xread/i.test(words[0]) && words.includes('BLOCK') ? words.indexOf('BLOCK') + 1 : -1;
}

/** Milliseconds for which a command may block. */
export function blockingTime(words: Words): number {
  const at = timeoutAt(words);
  if (at < 0) return 0;
  return Number(words[at]) * (/^x/i.test(words[0]) ? 1 : 1000) || Number.POSITIVE_INFINITY;
}

/** Without the transactions that keep commands from blocking. These block for a moment instead. */
export function unwrapped(commands: readonly Words[]): Words[] {
  return commands
    .filter(([name]) => name !== 'MULTI' && name !== 'EXEC')
    .map((words) => {
      const at = timeoutAt(words);
      return at > 0 && at < words.length
        ? words.with(at, /^x/i.test(words[0]) ? '50' : '0.05')
        : words;
    });
}

/** In a prefix, it stands for a hash tag that depends on the key. */
export const ANY_TAG = '?';

function named(prefix: string, key: string): string {
  return prefix.replace(ANY_TAG, TAGS[slotOf(key) % TAGS.length]) + key;
}

export function withPrefix(words: Words, prefix: string): Words {
  const args = Args.of(words);
  const command = table.resolve(args);
  if (isError(command) || arityError(command, args) !== null) return words;
  const keys = getKeys(command, args);
  return words.map((word, i) => (keys.includes(i) ? named(prefix, word) : word));
}

/** Sometimes a script runs it. The script's key only names the slot. */
export function perhapsInScript(random: Prng, words: Words, prefix: string): Words {
  if (NOT_IN_SCRIPTS.test(words[0]) || !random.chance(0.15)) return words;
  return ['EVAL', SCRIPT, '1', named(prefix, ''), ...words];
}

export function inTransaction(commands: readonly Words[]): Words[] {
  return [['MULTI'], ...commands, ['EXEC']];
}

/** Gives what a command has written a TTL that passes soon. Null: it names no key. */
export function shortLife(random: Prng, [name, key, field]: Words): Words | null {
  if (key === undefined || !key.startsWith('{')) return null;
  const ttl = String(between(random, 1, pick(random, [30, 300])));
  const isField = /^h(set|setnx|incrby|mset)$/i.test(name) && field !== undefined;
  if (isField) return random.chance(0.4) ? ['HPEXPIRE', key, ttl, 'FIELDS', '1', field] : null;
  return random.chance(0.04) ? ['PEXPIRE', key, ttl] : null;
}
