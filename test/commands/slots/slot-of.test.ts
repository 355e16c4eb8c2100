import t from 'tap';
import { internalCommands } from '../../../src/commands/internal-commands.ts';
import { slotOfCommand } from '../../../src/commands/slots/slot-of.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Args } from '../../../src/resp/args.ts';

/** These name keys, but are never routed by them. */
const STAY_IN_THEIR_GROUP: Record<string, string> = {
  'raft.exec': 'slotOfCommand reads its watches and steps',
  'raft.exec.read': 'slotOfCommand reads its watches and steps',
  'raft.part': 'its coordinator names the group, which checks the slots',
  'raft.part.read': 'its coordinator names the group, which checks the slots',
  'raft.evict': 'a leader frees its own memory',
  'raft.import-keys': 'the importing group does not hold the slot yet',
  'raft.index-sweep': 'a leader deletes the documents of its own group',
  'raft.lock-keys': 'the source of a migration checks the slot when it applies the entry',
  'raft.unlock-keys': 'it deletes only what this group has locked',
};

const table = wholeTable();

t.test(
  'an internal command that names keys declares them, so that it reaches their group',
  async (t) => {
    const undeclared = internalCommands(table)
      .filter(({ syntax }) => /\b(key|source|destination)\b/.test(syntax))
      .filter(({ keys, getKeys }) => keys === undefined && getKeys === undefined)
      .map(({ name }) => name);
    t.same(undeclared.sort(), Object.keys(STAY_IN_THEIR_GROUP).sort());
  },
);

t.test(
  'what puts back the element of a blocking command has the slot of that command',
  async (t) => {
    const replies = {
      'BLPOP {b}q 0': ['{b}q', 'job'],
      'BRPOP {b}q 0': ['{b}q', 'job'],
      'BLMOVE {b}q {b}w LEFT RIGHT 0': 'job',
      'BRPOPLPUSH {b}q {b}w 0': 'job',
      'BLMPOP 0 1 {b}q LEFT': ['{b}q', ['job']],
      'BZPOPMIN {b}q 0': ['{b}q', 'job', '1'],
      'BZPOPMAX {b}q 0': ['{b}q', 'job', '1'],
      'BZMPOP 0 1 {b}q MIN': ['{b}q', [['job', '1']]],
    };
    const putting = table.list().filter(({ blocking }) => blocking?.putBack !== undefined);
    t.equal(putting.length, Object.keys(replies).length);
    for (const [line, reply] of Object.entries(replies)) {
      const args = Args.of(line.split(' '));
      const back = Args.of(table.resolve(args).blocking.putBack(args, reply));
      t.equal(slotOfCommand(table, table.resolveInternal(back), back, null, 0), 3300, line);
    }
  },
);
