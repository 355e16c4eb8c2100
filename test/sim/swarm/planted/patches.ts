/**
 * Bugs that only a change of the source can plant. This file imports nothing, because it is read before the
 * server is loaded.
 */

/** In the compiled file at this path below `src`, the match of the pattern is replaced. */
export type Patch = readonly [path: string, pattern: RegExp, replacement: string];

const CROSS_GROUP = 'features/sharding/cross-group';

/** Puts a statement at the start of a function or method. */
function atStart(path: string, name: string, statement: string): Patch {
  return [
    path,
    new RegExp(`^(export function|function| +) ${name}\\(.*\\{$`, 'm'),
    `$& ${statement}`,
  ];
}

export const PATCHES: Readonly<Record<string, readonly Patch[]>> = {
  /** The proxy answers TIMEOUT for commands in doubt, instead of finding out what has become of them. */
  'proxies-give-up': [
    atStart(
      'server/proxy/client.js',
      'decided',
      "if (!command.pending.isPatient) verdict = 'unknown';",
    ),
  ],
  /** An error in place of a large reply is taken for a refusal, although the transaction has committed. */
  'half-commit': [
    atStart('commands/two-phase.js', 'withoutReplies', 'return error;'),
    atStart(
      `${CROSS_GROUP}/caller.js`,
      'answerOfError',
      "if (!error.text.startsWith('TIMEOUT')) return { status: 'refused', reason: 'error', replies: [error] };",
    ),
  ],
  /** A copy of the cluster's files is accepted at new addresses while the original runs. */
  'clone-accepted': [
    atStart('server/node/copies/copy-guard.js', 'check', 'return done(true);'),
    atStart('features/sharding/discovery/originals.js', 'checkServer', 'return done(null);'),
  ],
  /** Healthy groups take locks for a deciding group that is down, even for reads. */
  'locks-for-dead-group': [
    atStart(
      `${CROSS_GROUP}/contacts.js`,
      'hasCommittedSince',
      'return this.#committedAt.has(group);',
    ),
    [`${CROSS_GROUP}/contacts.js`, /this.#committedAt.delete\(group\)/, ''],
    [`${CROSS_GROUP}/plan.js`, /\+ 0\.25/, '- 0.25'],
    [`${CROSS_GROUP}/transaction.js`, /isRead: !hasWrites/, 'isRead: false'],
  ],
  /** Keys expire while a transaction has them locked. */
  'expiry-under-lock': [
    atStart('keyspace/readable-database.js', 'firstDeadlineOf', 'return Infinity;'),
  ],
  /** A feed keeps its id through elections, and a known id counts as proof of a common history. */
  'rollback-unnoticed': [
    atStart('replica/feed/feed.js', 'renew', 'return;'),
    atStart(
      'commands/feed/ancestry.js',
      'relationOf',
      "if (id === keyspace.feed?.id) return 'behind';",
    ),
  ],
  /** A standby of several groups divides SORT by its declared keys, and commits a batch without trying it. */
  'half-batch': [
    atStart('commands/follow/group-part.js', 'batchRefusal', 'return null;'),
    atStart('features/replication/follow/all-groups/division.js', 'hasPatterns', 'return false;'),
  ],
  /** A standby that gives up a group keeps its position. */
  'position-outlives-data': [atStart('commands/follow/state.js', 'voidPosition', 'return;')],
  /** The offset from which a feed is kept for a consumer counts as stored by it. */
  'wait-counts-retention': [
    [
      'features/replication/cluster/feed-requests.js',
      /if \(!this.#retention.renew\(consumer, /,
      'this.#stored.note(feed, consumer, { offset, isOfCluster: true }); $&',
    ],
  ],
};
