/** The reasons for which any command may fail or be late. A client adds its own errors with `expects`. */

import { DISK_LOW, LOG_HANGS, SNAPSHOTS_FAIL } from '../../../../src/replica/space/verdict.ts';
import { blockingTime } from '../clients/commands.ts';
import { SCRIPTS, WRITE_SECOND } from '../clients/family-scripts.ts';
import { DIRECTORY_USER } from '../keys.ts';
import { isAboveFirstLevel } from '../settings.ts';
import { asksFormerHolder, isNearlyFull } from './needs.ts';
import type { Trial } from './trial.ts';

export interface Exemption {
  readonly name: string;
  readonly reason: string;
  /** The failures that it excuses. A missing reply reads `NO-REPLY` and its cause, and a slow one `LATE`. */
  readonly errors: RegExp;
  applies(trial: Trial): boolean;
}

/** All the ways in which a command that is not served can end. */
const UNSERVED: RegExp = new RegExp(
  `^(NO-REPLY|LATE|TIMEOUT|TRYAGAIN|CLUSTERDOWN|NOTLEADER|LOADING (?!balsa is importing)|ERR leader transfer|${LOG_HANGS.text.slice(0, 60)})`,
);
/** Milliseconds for which a node waits for the leader of another group, whatever its hold time. */
const LEAST_HOLD = 2900;
const CHANGES_DEFINITIONS =
  /^(ACL (SETUSER|DELUSER|LOAD|\w+ROLE)|(FUNCTION|SCRIPT) (LOAD|DELETE|FLUSH|RESTORE)|FT\.(CREATE|DROPINDEX|ALTER|ALIAS\w+) .*)$/i;
const LOCKED = /^TRYAGAIN a slot is locked/;
/** A write has taken effect, and this stands for its reply. */
export const REPLY_LOST: RegExp =
  /^ERR the command has run, but its reply would need too much memory/;

export const EXEMPTIONS: readonly Exemption[] = [
  // What no design can serve.
  {
    name: 'own node down',
    reason: "The client's node was dead, hung, starting, or unable to use its disk.",
    errors: UNSERVED,
    applies: (trial) => trial.run.availability.wasNodeDown(trial),
  },
  {
    name: 'own log stopped',
    reason: 'A node without room for entries still proxies, but cannot learn a new slot map.',
    errors: UNSERVED,
    applies: (trial) => trial.run.availability.lackedSlotMap(trial),
  },
  {
    name: 'directory login at a stopped log',
    reason: 'Such a node cannot learn the user that a login through LDAP writes, either.',
    errors: UNSERVED,
    applies: (trial) =>
      trial.words.join(' ').startsWith(`AUTH ${DIRECTORY_USER} `) &&
      trial.run.availability.hadStoppedLog(trial),
  },
  {
    name: 'starting',
    reason: 'A node that has started needs a leader to tell it how much of its log is committed.',
    errors: /^LOADING this node has not/,
    applies: (trial) => trial.run.availability.failoverTime([trial.node.group], trial) > 0,
  },
  {
    name: 'level not yet applied',
    reason: 'A node that has started has waited for its log for all of `raft.election-hold`.',
    errors: /^(LOADING Raft module|NO-REPLY connection closed)/,
    applies: (trial) =>
      (!trial.isStandalone || 'raft.election-hold' in trial.node.settings) &&
      trial.run.availability.lackedLevel(trial) &&
      trial.end - trial.start >= trial.holdTime,
  },
  {
    name: 'no member',
    reason: "The client's node had not joined a group yet, or was removed from it.",
    errors: /^(NO-REPLY|LATE|TIMEOUT|TRYAGAIN|CLUSTERDOWN|NOTLEADER|LOADING|NOCLUSTER)/,
    applies: ({ isMember }) => !isMember,
  },
  {
    name: 'MIGRATE at a node that stops',
    reason:
      'The node closes its connection to the target, and IOERR says that the key may be on both.',
    errors: /^IOERR error or timeout/,
    applies: (trial) => !trial.isMember || trial.run.availability.wasNodeDown(trial),
  },
  {
    name: 'no majority',
    reason:
      "The group of a key, or the node's own with its slot map and users, had no working majority in reach.",
    errors: UNSERVED,
    applies: (trial) =>
      trial.held('outage', 'no-holder') &&
      trial.run.availability.wasDown(trial.needed.groups, trial),
  },
  {
    name: 'long failover',
    reason: 'The command has waited for leaders for all of `raft.election-hold`.',
    errors: UNSERVED,
    applies: ({ failoverTime, holdTime, lacksOwnLeader }) =>
      failoverTime >= (lacksOwnLeader ? holdTime : Math.max(holdTime, LEAST_HOLD)),
  },
  {
    name: 'no holder',
    reason: 'A slot of the command had no group, or the operator had yet to link its group.',
    errors: UNSERVED,
    applies: ({ needed }) => needed.lacksHolder,
  },
  {
    name: 'transaction in doubt',
    reason:
      'A slot was locked for a write whose deciding group went down, and only that knows the outcome.',
    errors: UNSERVED,
    applies: (trial) => trial.held('outage', 'no-holder') && trial.needed.isInDoubt,
  },
  {
    name: 'locks over a slow link',
    reason:
      "Transactions on one slot take turns, and each needs round trips to the client's node and to a majority.",
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) =>
      trial.run.fleet.groups.length > 1 &&
      trial.isExplainedBy(trial.run.availability.delayedTime(trial.needed.groups, trial)),
  },
  {
    name: 'line for locks over slow links',
    reason:
      'Writes across groups to one slot run one after the other, in up to two round trips each (docs/one-keyspace.md).',
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) => trial.isExplainedBy(trial.run.needs.locks.lineTime(trial)),
  },
  {
    name: 'definition for a group out of reach',
    reason:
      'A change of users, functions, scripts or indexes waits four election timeouts for it (docs/sharding-reference.md).',
    errors: /^LATE/,
    applies: (trial) =>
      trial.commands.some(([name, what]) => CHANGES_DEFINITIONS.test(`${name} ${what}`)) &&
      trial.run.fleet.groups.length > 1 &&
      (trial.run.availability.wereLeadersApart(trial) || trial.run.needs.wasAnyGroupShort(trial)) &&
      trial.end - trial.start <= trial.allowedTime + 4 * trial.electionTimeout,
  },
  {
    name: 'search while a group lacks a definition',
    reason: 'A search waits until a group without room has the same indexes (docs/search.md).',
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) =>
      trial.isStandalone &&
      trial.commands.some(([name]) => name.startsWith('FT.')) &&
      trial.run.needs.hadOtherDefinitions(trial),
  },
  {
    name: 'write at a full log',
    reason: 'A write waits while a member that its group needs is busy making room in a full log.',
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) => {
      const { run, needed, start, allowedTime } = trial;
      const dueAt = run.needs.elapsedWithRoom(needed.groups, start, allowedTime);
      return trial.needsLog && trial.isExplainedBy(dueAt - start - allowedTime);
    },
  },
  {
    name: 'subscriber disconnected',
    reason: 'Only a closed connection tells a subscriber of a gap, and its PING may be under way.',
    errors: /^NO-REPLY (connection closed|ECONNRESET)/,
    applies: (trial) => trial.words[0] === 'PING' && trial.held('message-gap'),
  },
  {
    name: 'dead connection',
    reason:
      'A machine that loses power closes no connection, so an idle one fails at its next use.',
    errors: /^NO-REPLY ECONNRESET/,
    applies: ({ run, node, context, end }) =>
      run.availability.wasNodeDown({ node, start: context.usedAt, end }),
  },
  {
    name: 'connection to a former process',
    reason:
      "A client that was cut off gets the old process's last replies, and then the end of the connection.",
    errors: /^NO-REPLY connection closed/,
    applies: ({ context }) => context.isOrphaned === true,
  },

  // What the operator has chosen.
  {
    name: 'beyond the staleness bound',
    reason:
      'A reader had no leader or a slow link lately, or a clock has jumped, so it cannot prove its bound.',
    errors: /^MASTERDOWN This node may be more than/,
    applies: ({ run, node, start, end, isMember }) => {
      const span = { node, start: start - Number(node.settings['raft.max-staleness']), end };
      return (
        !isMember ||
        run.conditions.held(['lag', 'slow-disk', 'wrong-clock'], span.start) ||
        run.availability.failoverTime([node.group], span) > 0
      );
    },
  },
  {
    name: 'login against old users',
    reason:
      'A node that catches up disconnects a user who has been changed or deleted meanwhile (docs/users.md).',
    errors: /^NO-REPLY (connection closed|ECONNRESET)/,
    applies: (trial) =>
      trial.context.expects?.test('WRONGPASS ', trial) === true &&
      trial.run.conditions.held(['outage', 'degraded', 'lag'], trial.context.usedAt),
  },
  {
    name: 'failover without proxying',
    reason:
      'Only a node that proxies, from feature level 2 on, can tell what has become of a command.',
    errors: UNSERVED,
    applies: ({ run, redirects, lacksOwnLeader }) =>
      lacksOwnLeader && (redirects || !isAboveFirstLevel(run.scenario)),
  },
  {
    name: 'wait ended at level 1',
    reason: 'At the first feature level, no node can resume a wait that a new leader has ended.',
    errors: /^UNBLOCKED force/,
    applies: (trial) => !isAboveFirstLevel(trial.run.scenario) && trial.held('outage'),
  },
  {
    name: 'pairs at level 1',
    reason:
      'Level 1 keeps the Lua of release 0.1, whose `pairs` fails, so that its logs replay alike.',
    errors: /^ERR user_script:\d+: attempt to call a nil value/,
    applies: (trial) =>
      !isAboveFirstLevel(trial.run.scenario) &&
      trial.held('old-level') &&
      / in pairs\(/.test(trial.words[1]),
  },
  {
    name: 'redirect',
    reason: 'A node that does not proxy names the leader.',
    errors: /^MOVED /,
    applies: ({ redirects }) => redirects,
  },
  {
    name: 'sent to the leader',
    reason:
      'A former leader, or a follower after a redirect, disconnects clients so that they find the leader.',
    errors: /^NO-REPLY connection closed/,
    applies: ({ redirects, node, context }) =>
      (redirects && node.hasLed && !node.leads) || context.wasRedirected,
  },
  {
    name: 'across slots below level 3',
    reason: 'Commands across groups need feature level 3.',
    errors: /^(CROSSSLOT (Keys|commands)|ERR Script .* non local key)/,
    applies: (trial) => trial.isStandalone && trial.held('old-level'),
  },
  {
    name: 'all keys below level 3',
    reason:
      'A script or a transaction can use the keys of all groups only from feature level 3 on.',
    errors: /^CROSSSLOT a (script|transaction) runs in one group/,
    applies: (trial) => trial.isStandalone && trial.held('old-level') && trial.needed.isForAllSlots,
  },
  {
    name: 'flush in part below level 3',
    reason:
      'A group that takes no writes refuses its part of a flush, and the standalone port closes in place of TIMEOUT.',
    errors: /^NO-REPLY connection closed/,
    applies: (trial) =>
      trial.isStandalone &&
      trial.held('old-level') &&
      trial.held('load', 'following', 'min-replicas', 'full-disk', 'shortage') &&
      trial.commands.some(([name]) => /^FLUSH(ALL|DB)$/i.test(name)),
  },
  {
    name: 'cluster mode',
    reason:
      'Only the standalone port swaps databases and sorts by keys of all groups, from feature level 3 on.',
    errors: /^(ERR )?(SWAPDB is not allowed in c|\w+ option of SORT denied in C)luster mode/,
    applies: (trial) => !trial.isStandalone || trial.held('old-level'),
  },
  {
    name: 'import',
    reason: 'A group serves no data while it imports a dataset.',
    errors: /^LOADING balsa is importing/,
    applies: (trial) => trial.held('load'),
  },
  {
    name: 'standby',
    reason: 'A group that follows another server takes no writes.',
    errors: /^READONLY /,
    applies: (trial) => trial.held('following'),
  },
  {
    name: 'min-replicas',
    reason: '`min-replicas-to-write` asks for more followers than there are.',
    errors: /^NOREPLICAS /,
    applies: (trial) => trial.held('min-replicas'),
  },
  {
    name: 'small window over a slow link',
    reason:
      'A follower gets at most `raft.append-req-max-count` appends of `raft.append-req-max-size` in a round trip.',
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) => {
      const { groups, deciders } = trial.needed;
      const awaited = trial.needsLog ? [...groups, ...deciders] : deciders;
      return trial.isExplainedBy(trial.run.availability.throttledTime(awaited, trial));
    },
  },
  {
    name: 'small window to the own node',
    reason:
      'A node learns from its log of a new slot map, and of a write in doubt (docs/clients.md).',
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) =>
      (trial.lacksOwnLeader || trial.run.fleet.groups.length > 1) &&
      trial.isExplainedBy(trial.run.availability.ownThrottledTime(trial)),
  },

  // Limits.
  {
    name: 'reply room',
    reason: 'A large reply, or a value for another group, does not fit in the memory for clients.',
    errors:
      /^ERR the (.*reply would need too much|command has not run: a group has too little) memory/,
    applies: ({ limits }) => 'replyRoom' in limits,
  },
  {
    name: 'copied bytes',
    reason: 'A command may copy only so much between groups.',
    errors: /^(ERR )?the command would copy at least/,
    applies: ({ limits }) => 'lentBytes' in limits,
  },
  {
    name: 'reruns',
    reason: 'A script may run again only so often to get keys that it has not declared.',
    errors: /^(ERR )?the script has used undeclared keys of other groups/,
    applies: ({ limits }) => 'reruns' in limits,
  },
  {
    name: 'full lock queue',
    reason: 'Only so many commands may wait for locks.',
    errors: LOCKED,
    applies: ({ limits }) => 'lockWaiters' in limits,
  },
  {
    name: 'blocked at a full lock queue',
    reason:
      'A blocked client is disconnected in place of that refusal, because workers exit on errors.',
    errors: /^NO-REPLY connection closed/,
    applies: ({ limits, commands }) =>
      'lockWaiters' in limits && commands.some((words) => blockingTime(words) > 0),
  },
  {
    name: 'full ledger',
    reason: 'A transaction waits while a group has no room for its lock or its decision.',
    errors: /^(NO-REPLY timeout|LATE|TRYAGAIN)/,
    applies: (trial) =>
      trial.isStandalone &&
      trial.needed.spansGroups &&
      trial.held('full-ledger') &&
      trial.held('outage', 'no-holder', 'lag'),
  },
  {
    name: 'memory',
    reason: 'The dataset may not grow near `maxmemory` or the disk reserve.',
    errors: /^OOM /,
    // A node that is starting does not know yet that the key is another group's.
    applies: (trial) =>
      trial.held('memory', 'shortage') &&
      (trial.needed.lacksRoom || (trial.node.replica == null && isNearlyFull(trial.node))),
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
