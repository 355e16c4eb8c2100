import { isAboveFirstLevel } from '../../settings.ts';
import { DISCONNECTED, type Exemption, UNSERVED } from './exemption.ts';

/** The share of `raft.proxy-response-timeout` for which a command waits for a lock. */
const LOCK_WAIT_SHARE = 0.8;

/** What the operator has chosen. */
export const CHOICES: readonly Exemption[] = [
  {
    name: 'beyond the staleness bound',
    reason:
      'A reader had no leader, a slow link or a full log lately, or a clock has jumped, so it cannot prove its bound.',
    errors: /^MASTERDOWN This node may be more than/,
    applies: ({ run, node, start, end, isMember }) => {
      const span = { node, start: start - Number(node.settings['raft.max-staleness']), end };
      return (
        !isMember ||
        run.conditions.held(['lag', 'slow-disk', 'wrong-clock'], span.start) ||
        run.availability.delayedAppends(span) ||
        run.availability.failoverTime([node.group], span) > 0
      );
    },
  },
  {
    name: 'login against old users',
    reason:
      'A node that catches up disconnects a user who has been changed or deleted meanwhile (docs/users.md).',
    errors: DISCONNECTED,
    applies: (trial) =>
      trial.is('restricted user') &&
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
    errors: DISCONNECTED,
    applies: ({ redirects, node, context, failoverTime }) =>
      (redirects && node.hasLed && (!node.leads || failoverTime > 0)) || context.wasRedirected,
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
    errors: DISCONNECTED,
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
    name: 'short lock wait over a slow link',
    reason:
      'A low `raft.proxy-response-timeout` ends the wait in a line of distant transactions (docs/one-keyspace.md).',
    errors: /^TRYAGAIN a slot is locked/,
    applies: (trial) => {
      const { run, node, needed, start, end } = trial;
      const wait = LOCK_WAIT_SHARE * Number(node.settings['raft.proxy-response-timeout']);
      const delayed = run.availability.delayedTime([...needed.groups, ...needed.deciders], trial);
      return end - start >= wait && end - start - delayed < wait / 2;
    },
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
];
