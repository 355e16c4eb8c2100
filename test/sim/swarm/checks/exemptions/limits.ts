import { DISK_LOW, SNAPSHOTS_FAIL } from '../../../../../src/replica/space/verdict.ts';
import { THIS_BUILD } from '../../../builds.ts';
import { blockingTime } from '../../clients/commands.ts';
import { SCRIPTS, WRITE_SECOND } from '../../clients/family-scripts.ts';
import { asksFormerHolder, isNearlyFull } from '../needs.ts';
import { LATE, type Trial } from '../trial.ts';
import { DISCONNECTED, type Exemption } from './exemption.ts';

const LOCKED = /^TRYAGAIN a slot is locked/;

/** A full node of an earlier release may refuse writes for other groups too (docs/upgrading.md). */
function lacksMemory(trial: Trial): boolean {
  return (
    trial.held('memory', 'shortage') &&
    (trial.needed.lacksRoom || (trial.node.build !== THIS_BUILD && isNearlyFull(trial.node)))
  );
}

/** The limits that the manual states. */
export const AT_LIMITS: readonly Exemption[] = [
  {
    name: 'reply room',
    reason: 'A large reply, or a value for another group, does not fit in the memory for clients.',
    errors:
      /^ERR the (.*reply would need too much|command has not run: a group has too little) memory/,
    applies: (trial) => trial.run.reached.replyRoom(trial),
  },
  {
    name: 'copied bytes',
    reason: 'A command may copy only so much between groups.',
    errors: /^(ERR )?the command would copy at least/,
    applies: (trial) => trial.isStandalone && trial.run.reached.lentBytes(trial),
  },
  {
    name: 'reruns',
    reason:
      'A script, or SORT with a pattern, may run again only so often to get keys that it has not named.',
    errors: /^(ERR )?the script has used undeclared keys of other groups/,
    applies: (trial) =>
      trial.isStandalone && trial.sends(/^(EVAL|FCALL|SORT)/i) && trial.run.reached.reruns(trial),
  },
  {
    name: 'dropped outcomes',
    reason:
      'A group keeps only so many replies for a node that has lost its connection (docs/clients.md).',
    errors: /^(TIMEOUT|TRYAGAIN|NOTLEADER|NO-REPLY (connection closed|ECONNRESET))/,
    applies: (trial) => trial.run.reached.outcomeBytes(trial),
  },
  {
    name: 'full proxy over a slow link',
    reason: 'At that limit, a pipeline needs a round trip for each command (docs/clients.md).',
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) =>
      trial.isExplainedBy(trial.run.availability.delayedTime(trial.needed.groups, trial)) &&
      trial.run.reached.proxyWindow(trial),
  },
  {
    name: 'full lock queue',
    reason: 'Only so many commands may wait for locks.',
    errors: LOCKED,
    applies: (trial) => trial.run.reached.lockWaiters(trial),
  },
  {
    name: 'blocked at a full lock queue',
    reason:
      'A blocked client is disconnected in place of that refusal, because workers exit on errors.',
    errors: DISCONNECTED,
    applies: (trial) =>
      trial.commands.some((words) => blockingTime(words) > 0) &&
      trial.run.reached.lockWaiters(trial),
  },
  {
    name: 'full ledger',
    reason:
      'A transaction waits while a group has no room for its lock or its decision, and gives up at last.',
    errors: /^(NO-REPLY timeout|LATE|TRYAGAIN)/,
    applies: (trial) =>
      trial.isStandalone &&
      (trial.needed.spansGroups || trial.held('old-full-ledger')) &&
      trial.end - trial.start > LATE &&
      trial.held('full-ledger') &&
      trial.held('outage', 'no-holder', 'lag'),
  },
  {
    name: 'memory',
    reason: 'The dataset may not grow near `maxmemory` or the disk reserve.',
    errors: /^OOM /,
    applies: lacksMemory,
  },
  {
    name: 'memory in a script',
    reason: 'A script that fails for that reason may quote the refusal.',
    errors: /.OOM /,
    applies: (trial) => trial.is('flood') && trial.words[0] === 'EVAL' && lacksMemory(trial),
  },
  {
    name: 'disk reserve',
    reason: 'Writes stop while the next snapshot fails or would not fit.',
    errors: new RegExp(`^${SNAPSHOTS_FAIL.text.slice(0, 40)}|^${DISK_LOW.text}`),
    applies: (trial) =>
      trial.held('shortage') &&
      (trial.needed.lacksRoom || asksFormerHolder(trial.node, trial.needed)),
  },
  {
    name: 'full disk',
    reason: 'The log has no room for the write.',
    errors: /^MISCONF /,
    applies: (trial) => trial.held('full-disk') && trial.needed.lacksRoom,
  },
  {
    name: 'SWAPDB in a transaction',
    reason: 'docs/one-keyspace.md lists this limit.',
    errors: /^SWAPDB cannot share a transaction/,
    applies: ({ isStandalone }) => isStandalone,
  },
  {
    name: 'SWAPDB in a script',
    reason:
      'A script runs in one group, so it cannot swap the databases of all (docs/one-keyspace.md).',
    errors: /^ERR SWAPDB is not allowed in cluster mode/,
    applies: ({ commands }) =>
      commands.some((words) => words[0] === 'EVAL' && /^swapdb$/i.test(words[4])),
  },
  {
    name: 'undeclared key under a lock',
    reason:
      'On the main port a script cannot wait for a key that it has not declared (docs/one-keyspace.md).',
    errors: LOCKED,
    applies: ({ isStandalone, words }) =>
      !isStandalone && [...SCRIPTS, WRITE_SECOND].includes(words[1]),
  },
];
