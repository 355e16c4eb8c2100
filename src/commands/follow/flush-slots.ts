import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, OK } from '../../resp/reply.ts';
import { RuleTable } from '../../slots/placement.ts';
import { rangeAt } from '../../slots/ranges.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import type { Scope } from '../feed/marks.ts';

export function isFlushOfSlots(args: Args): boolean {
  return args.is(0, 'RAFT.FLUSH-SLOTS');
}

/**
 * What a flush of one group is in the feed of the whole cluster. No table has it, so no client can
 * send it.
 */
export const flushSlots: DataCommand = dataCommand<Scope & { readonly isForAll: boolean }>({
  name: 'raft.flush-slots',
  kind: 'write',
  level: FOURTH_LEVEL,
  arity: 3,
  flags: ['write'],
  emptiesDatabases: true,
  group: 'raft',
  since: '0.4.0',
  summary: "Deletes the keys of some of the source's slots, in one database or in all.",
  complexity: 'O(N) with N keys',
  syntax: '<FLUSHDB | FLUSHALL> scope',
  effect: null,
  parse(args) {
    const scope = readPeerJson<Scope>('feedScope', args.string(2));
    if (scope instanceof Malformed) return new ErrorReply(`ERR ${scope.describe('the scope')}`);
    return { ...scope, isForAll: args.is(1, 'FLUSHALL') };
  },
  run({ keyspace, db }, { slots, rules, isForAll }) {
    const table = new RuleTable(rules);
    for (const database of isForAll ? keyspace.databases() : [db]) {
      const keys: string[] = [];
      database.forEachName((key) => {
        if (rangeAt(slots, table.slotOf(database.index, key)) !== undefined) keys.push(key);
      });
      for (const key of keys.reverse()) database.delete(key);
    }
    return OK;
  },
});
