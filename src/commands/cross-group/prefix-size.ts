import { isError } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { memoryOf } from './loans.ts';

interface SizeRequest {
  readonly prefix: string;
  readonly maxKeys: number;
}

/** Returns the pattern of all keys that begin with `prefix`. */
export function prefixPattern(prefix: string): string {
  return `${prefix.replace(/[*?[\\]/g, '\\$&')}*`;
}

/** Returns the prefix of which {@link prefixPattern} makes this pattern, or null. */
export function prefixOfPattern(pattern: string): string | null {
  const prefix = pattern.slice(0, -1).replace(/\\(.)/g, '$1');
  return prefixPattern(prefix) === pattern ? prefix : null;
}

/** It is only ever read, and takes no lock. The reply is null if the database has more than `maxKeys`. */
export const prefixSize: DataCommand = dataCommand<SizeRequest>({
  name: 'raft.prefix-size',
  kind: 'read',
  arity: 3,
  flags: ['readonly'],
  group: 'raft',
  since: '0.4.0',
  summary: 'Returns the memory that a copy of the keys with a prefix would take.',
  complexity: 'O(N) with N keys in the database',
  syntax: 'prefix max-keys',
  parse(args) {
    const maxKeys = readNumber(args, 2);
    return isError(maxKeys) ? maxKeys : { prefix: args.string(1), maxKeys };
  },
  run({ keyspace, db }, { prefix, maxKeys }) {
    if (db.size > maxKeys) return null;
    let bytes = 0;
    db.forEachName((key) => {
      if (key.startsWith(prefix)) bytes += memoryOf(keyspace, [{ db: db.index, key }]);
    });
    return Math.ceil(bytes);
  },
});
