import type { LogIndex } from '../../base/ids.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand } from '../command.ts';

export const EVICT: string = 'raft.evict';

const MALFORMED: ErrorReply = new ErrorReply('ERR malformed list of keys to evict');

/** A key that the leader has chosen, as it was then. */
export interface Victim {
  readonly db: number;
  readonly key: string;
  readonly version: LogIndex;
}

/**
 * How a leader whose memory is full tells all nodes which keys to delete. A key that was written
 * after the leader had chosen it stays.
 */
export const evict: DataCommand = dataCommand<readonly Victim[]>({
  name: EVICT,
  kind: 'write',
  arity: -4,
  flags: ['write'],
  group: 'generic',
  since: '0.1.0',
  summary: 'Deletes keys because memory is full, unless they have changed.',
  complexity: 'O(N) with N keys',
  syntax: 'db key version [db key version ...]',
  effect: null,
  parse(args) {
    if (args.count % 3 !== 1) return MALFORMED;
    const victims: Victim[] = [];
    for (let i = 1; i < args.count; i += 3) {
      const db = readNumber(args, i);
      const version = readNumber(args, i + 2);
      if (isError(db) || isError(version) || db < 0) return MALFORMED;
      victims.push({ db, key: args.string(i + 1), version: version as LogIndex });
    }
    return victims;
  },
  run({ keyspace }, victims): Reply {
    let count = 0;
    for (const { db, key, version } of victims) {
      if (db < keyspace.count && keyspace.database(db).evict(key, version)) count++;
    }
    return count;
  },
});
