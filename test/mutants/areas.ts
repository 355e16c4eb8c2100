export interface Area {
  /** Files, and folders with a trailing slash. */
  readonly sources: readonly string[];
  /** Paths below test/ without `.test.ts`. They are played in this order, so the cheap ones come first. */
  readonly tests: readonly string[];
  /** No statement is removed from its sources, since its tests do not yet notice all of those mutants. */
  readonly keepsStatements?: true;
}

function within(folder: string, names: string): string[] {
  return names.split(/\s+/).map((name) => `${folder}/${name}`);
}

/** The code that the guarantees rest on, and the tests that must notice a change in it. */
export const AREAS: Readonly<Record<string, Area>> = {
  raft: {
    sources: ['src/raft/'],
    keepsStatements: true,
    tests: within(
      'raft',
      `append-window commit-notices configuration configurations heartbeat progress quorum term-index
      raft election leader sending timers replication disk-queue floor gathering install links membership reads snapshot
      spares transfer lease transcripts`,
    ),
  },
  raftlog: {
    sources: within(
      'raftlog',
      `open.ts recovery.ts scan.ts batch-rules.ts survey.ts examine.ts record.ts layout.ts write-again.ts
      segments/head.ts segments/names.ts`,
    ),
    tests: within(
      'raftlog',
      `batch-rules record layout open survey recovery contradiction format index-file inspect log segments/head
      segments/names segments/segments`,
    ),
  },
  syncs: {
    sources: ['raftlog/group/'],
    tests: within(
      'raftlog',
      'group/encoder group/writer group/queue group/commit full-disk compaction compaction-full',
    ),
  },
  slots: {
    sources: ['src/slots/'],
    tests: within(
      'slots',
      `key-slot ranges state hand-over directory rule-changes slot-view unsharding commit/time
      commit/lock-table commit/attempt commit/recovery placement commit/ledger invariants`,
    ),
  },
  reads: {
    sources: [
      'src/server/dispatch/reads.ts',
      'src/server/dispatch/redirect-slot.ts',
      ...within('src/features/sharding/routing', 'read-slots.ts slot-reads.ts'),
    ],
    tests: ['server/dispatch/read-barriers', 'features/sharding/routing/read-slots'],
  },
  staleness: {
    sources: [
      'src/replica/reads/',
      ...within('src/server', 'policy/staleness.ts dispatch/follower-reads.ts'),
    ],
    tests: [
      ...within('replica/reads', 'freshness lease read-indexes'),
      ...within('server', 'policy/staleness dispatch/follower-reads'),
    ],
  },
  copies: {
    sources: [
      ...within('src/commands', 'feed/ancestry.ts feed/position.ts follow/state.ts'),
      ...within(
        'src/features/replication/cluster',
        'acknowledgements.ts cursor.ts relations.ts stored-offsets.ts',
      ),
      'src/server/dispatch/copies.ts',
    ],
    tests: [
      ...within('commands', 'feed/position feed/ancestry follow/state'),
      ...within('features/replication/cluster', 'stored-offsets relations acknowledgements'),
      'server/dispatch/copies',
    ],
  },
  proxy: {
    sources: [
      'src/replica/outcomes/',
      ...within('src/server/proxy', 'client.ts client-queue.ts fates.ts in-doubt.ts resending.ts'),
    ],
    tests: [
      ...within('replica/outcomes', 'interruption saved outcomes'),
      ...within('server/proxy', 'client-queue fates in-doubt resending client-steps client'),
    ],
  },
  relayed: {
    sources: within('src/server/proxy', 'proxied-client.ts server.ts'),
    tests: within('server/proxy', 'proxied-client server'),
  },
  links: {
    sources: [
      ...within('src/server/proxy', 'link.ts leader-link.ts member-link.ts'),
      'src/features/sharding/proxy/group-link.ts',
    ],
    tests: [
      ...within('server/proxy', 'leader-link member-link'),
      'features/sharding/proxy/group-link',
    ],
  },
  inbound: {
    sources: ['src/features/sharding/proxy/inbound-links.ts'],
    tests: ['features/sharding/proxy/inbound-links'],
  },
  resolver: {
    sources: ['src/features/sharding/cross-group/resolver.ts'],
    tests: ['features/sharding/cross-group/resolver'],
  },
  pipelines: {
    sources: ['src/features/sharding/pipelines/'],
    tests: within('features/sharding/pipelines', 'stretch batch batches'),
  },
};
