import type { LocalCommand } from '../command.ts';
import { raftCommand } from '../raft/facts.ts';

export const raftSlots: LocalCommand = {
  ...raftCommand({
    name: 'raft.slots',
    level: 2,
    flags: ['admin', 'noscript', 'loading', 'stale', 'module', 'skip_monitor', 'skip_slowlog'],
    summary:
      'Shows and changes the slot map of a sharded cluster. Groups also send it to each other.',
    complexity: 'Depends on the sub-command.',
    syntax:
      '<STATE | LINK host:port | CLAIM slots [slots ...] | MOVE group slots [slots ...] | ' +
      'CANCEL slots [slots ...] | PAUSE milliseconds [MOVES] | LEAVE node-id | FORGET group | UNSHARD | ' +
      'SEIZE group ACCEPT-DATA-LOSS [ALSO-LOST group [group ...]] | ' +
      'RULE <LIST | ADD | DROP> [PREFIX prefix] [DB index] [SLOT slot] [ZONE zone] | ' +
      'KEEP slots [slots ...] ACCEPT-DATA-LOSS>',
    run: (context, args) =>
      context.node.groups.request(context.session, args, () => context.defer()),
  }),
  since: '0.2.0',
};
