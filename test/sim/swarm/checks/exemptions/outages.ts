import { blockingTime } from '../../clients/commands.ts';
import { DIRECTORY_USER } from '../../keys.ts';
import { CHANGES_DEFINITIONS } from '../needs.ts';
import type { Trial } from '../trial.ts';
import { DISCONNECTED, type Exemption, UNSERVED } from './exemption.ts';

/** Milliseconds for which a node waits for the leader of another group, whatever its hold time. */
const LEAST_HOLD = 2900;

/** Whether it needs nothing but its node's process, and that has worked. */
function isAnsweredAnyway(trial: Trial): boolean {
  return (
    trial.needed.isOfNode &&
    !trial.run.availability.wasProcessDown(trial) &&
    !trial.held('slow-disk')
  );
}

/** Whether its node has only a slow disk, which a command that it passes on to the leader does not need. */
function isProxiedAnyway(trial: Trial): boolean {
  const { run, commands, redirects, context, needed } = trial;
  return (
    context.client === undefined &&
    !redirects &&
    !needed.isForAllSlots &&
    commands.every((words) => blockingTime(words) === 0) &&
    run.availability.couldProxy(trial)
  );
}

/** On the standalone port, settings reach the other groups in the same way as users. */
function changesDefinitions({ commands, isStandalone }: Trial): boolean {
  const names = commands.map(([name, what]) => `${name} ${what}`);
  return names.some(
    (name) => CHANGES_DEFINITIONS.test(name) || (isStandalone && /^CONFIG SET$/i.test(name)),
  );
}

/** What no design can serve. */
export const OUTAGES: readonly Exemption[] = [
  {
    name: 'own node down',
    reason: "The client's node was dead, hung, starting, or unable to use its disk.",
    errors: UNSERVED,
    applies: (trial) =>
      trial.run.availability.wasNodeDown(trial) &&
      !isAnsweredAnyway(trial) &&
      !isProxiedAnyway(trial),
  },
  {
    name: 'own log stopped',
    reason: 'A node without room for entries still proxies, but cannot learn a new slot map.',
    errors: UNSERVED,
    applies: (trial) => trial.run.availability.lackedSlotMap(trial),
  },
  {
    name: 'write in doubt at a stopped log',
    reason:
      'Nor can it learn the outcome of a write that a failover has interrupted (docs/persistence.md).',
    errors: UNSERVED,
    applies: (trial) => trial.run.availability.hadStoppedLog(trial) && trial.lacksOwnLeader,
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
    reason:
      'A node that has started needs a leader to send it the committed log, which a small window slows.',
    errors: /^LOADING this node has not/,
    applies: (trial) =>
      trial.node.group !== null &&
      (trial.run.availability.failoverTime([trial.node.group], trial) > 0 ||
        trial.run.availability.ownThrottledTime(trial) > 0),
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
    applies: (trial) => !trial.isMember && !isAnsweredAnyway(trial),
  },
  {
    name: 'blocked at a node that leaves',
    reason:
      'It disconnects such clients before its removal, so that no job is lost (docs/operating.md).',
    errors: /^NO-REPLY connection closed/,
    applies: (trial) =>
      trial.commands.some((words) => blockingTime(words) > 0) &&
      trial.run.availability.wasDrained(trial),
  },
  {
    name: 'own node not ready',
    reason:
      'Such a node may refuse even the commands that need no group, but it does not leave them waiting.',
    errors: /^(LOADING|NOCLUSTER|CLUSTERDOWN|NOTLEADER|NO-REPLY connection closed)/,
    applies: (trial, error) =>
      isAnsweredAnyway(trial) &&
      (!trial.isMember || (trial.run.availability.wasNodeDown(trial) && UNSERVED.test(error))),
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
    name: 'refusal lost with its link',
    reason:
      'The leader has refused a write and run the next, so it cannot be sent again (docs/troubleshooting.md).',
    errors: /^((NOTLEADER|TRYAGAIN) Failed to proxy|NO-REPLY connection closed)/,
    applies: (trial) =>
      trial.lacksOwnLeader && trial.held('min-replicas', 'memory', 'shortage', 'load', 'following'),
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
    name: 'hand-over across a cut link',
    reason:
      'The target may have taken the released slot, and cannot be asked (docs/sharding-reference.md).',
    errors: UNSERVED,
    applies: ({ needed }) => needed.isBetweenGroups,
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
    name: 'full copy from a slow node',
    reason: 'It pauses writes across groups for a few round trips of that node (docs/standby.md).',
    errors: /^(LATE|NO-REPLY timeout)/,
    applies: (trial) =>
      trial.needed.spansGroups && trial.isExplainedBy(trial.run.availability.slowCopyTime(trial)),
  },
  {
    name: 'definition for a group out of reach',
    reason:
      'A change of users, functions, scripts, indexes or settings waits four election timeouts for it (docs/sharding-reference.md).',
    errors: /^LATE/,
    applies: (trial) =>
      changesDefinitions(trial) &&
      trial.run.fleet.groups.length > 1 &&
      (trial.run.availability.wereLeadersApart(trial) ||
        trial.run.needs.wasAnyGroupShort(trial) ||
        trial.run.conditions.held(['silent-loss'], 0, trial.end)) &&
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
    name: 'proxy timeout at a full log',
    reason:
      'That wait ends after `raft.proxy-response-timeout` if the write is proxied (docs/persistence.md).',
    errors: /^TIMEOUT no reply from leader/,
    applies: ({ run, node, needed, start, end, needsLog }) => {
      const timeout = node.server?.settings.raftProxyResponseTimeout;
      const wasMostlyFull = run.needs.elapsedWithRoom(needed.groups, start, timeout / 2) > end;
      return needsLog && end - start >= timeout && wasMostlyFull;
    },
  },
  {
    name: 'subscriber disconnected',
    reason: 'Only a closed connection tells a subscriber of a gap, and its PING may be under way.',
    errors: DISCONNECTED,
    applies: (trial) =>
      (trial.words[0] === 'PING' || trial.is('subscriber')) && trial.held('message-gap'),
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
];
