/** Files beyond the usual length, and why a split would not help. */
export const LONG_FILES: Readonly<Record<string, string>> = {
  'src/config/parameters-raft.ts': 'It is one table, without logic.',
};

/** The same for functions, by file and name. */
export const LONG_FUNCTIONS: Readonly<Record<string, string>> = {};

/** The same for folders with many files. */
export const LARGE_FOLDERS: Readonly<Record<string, string>> = {
  bench: '`make bench` finds each benchmark by the name of its file',
};

/** Tests that read a real clock, and what for. None of them asserts how long something takes. */
export const CLOCK_READERS: Readonly<Record<string, string>> = {
  'test/commands/events.test.ts': 'gives balsa the date that Redis has',
  'test/conformance/changes.test.ts': 'gives balsa the date that Redis has',
  'test/conformance/known-differences.test.ts': 'gives balsa the date that Redis has',
  'test/server/eviction/victims.test.ts': 'gives balsa the date that Redis has',
  'test/system/applications/standalone.test.ts': 'dates cache entries, and prints figures',
  'test/system/expiry.test.ts': "compares the server's date with its own",
  'test/system/libraries/bullmq.test.ts': "orders events by BullMQ's timestamps",
  'test/system/libraries/redlock.test.ts': 'gives up a lock that is about to expire',
  'test/system/migration/change-feed.test.ts': 'chooses a date to restore',
  'test/system/migration/source-habits.test.ts': 'chooses a date to restore',
  'test/system/replicas/disaster.test.ts': 'chooses dates to restore',
  'test/system/replicas/nothing-lost.test.ts': 'chooses a deadline, and a date to restore',
  'test/system/sharding/clients.test.ts': 'orders the events of two processes',
  'test/world/level-files/orphans.test.ts': 'sets the date of a file',
  'test/world/real-snapshot-store.test.ts': 'replaces the clock',
};

/** Tests about a whole folder, or about one aspect of it. */
export const TESTS_WITHOUT_A_SOURCE: readonly string[] = [
  'test/commands/connection/local-differential.test.ts',
  'test/commands/budget-agreement.test.ts',
  'test/commands/geo/geo-differential.test.ts',
  'test/commands/hyperloglog/hyperloglog-differential.test.ts',
  'test/commands/json/levels.test.ts',
  'test/commands/connection/login.test.ts',
  'test/commands/glob-differential.test.ts',
  'test/commands/numbers-differential.test.ts',
  'test/commands/raft/raft.test.ts',
  'test/commands/server/command-differential.test.ts',
  'test/commands/server/local-metadata.test.ts',
  'test/commands/server/local.test.ts',
  'test/config/config-get.test.ts',
  'test/replica/snapshot/transfer/transfer.test.ts',
  'test/config/config-set.test.ts',
  'test/config/launch-defaults.test.ts',
  'test/conformance/acl.test.ts',
  'test/conformance/changes.test.ts',
  'test/conformance/conformance.test.ts',
  'test/conformance/get-keys.test.ts',
  'test/conformance/known-differences.test.ts',
  'test/conformance/scripts.test.ts',
  'test/conformance/sequence.test.ts',
  'test/commands/scripting/functions.test.ts',
  'test/keyspace/hash/value-random.test.ts',
  'test/raft/planted-bugs.test.ts',
  'test/raft/random.test.ts',
  'test/raft/replication.test.ts',
  'test/raft/reads.test.ts',
  'test/raft/install.test.ts',
  'test/raft/transcripts.test.ts',
  'test/raft/witness.test.ts',
  'test/raftlog/compaction-full.test.ts',
  'test/raftlog/contradiction.test.ts',
  'test/raftlog/damage.test.ts',
  'test/raftlog/format.test.ts',
  'test/raftlog/full-disk-runs.test.ts',
  'test/raftlog/full-disk.test.ts',
  'test/raftlog/group/queue.test.ts',
  'test/raftlog/power-cut.test.ts',
  'test/raftlog/segments/crashes.test.ts',
  'test/resp/fuzz.test.ts',
  'test/server/dispatch/read-barriers.test.ts',
  'test/server/hostile-input.test.ts',
  'test/server/proxy/client-steps.test.ts',
  'test/support/suite.test.ts',
];

/** How often each file may call JSON.parse. Any message from another node needs a schema instead. */
export const JSON_PARSERS: Readonly<Record<string, number>> = {
  'src/base/peer-json/read.ts': 1,
  // Clients' documents and requests.
  'src/search/contents/extract.ts': 1,
  'src/keyspace/json/values.ts': 1,
  'src/features/http/http-port.ts': 1,
  // What this node has written itself, and its own package.
  'src/library/installed.ts': 1,
  'src/world/service/source-lines.ts': 1,
  'src/commands/cross-group/verdict.ts': 1,
  'src/features/sharding/groups-file.ts': 1,
  // Log entries and stored state. A stricter check would change how the logs of a release are applied.
  'src/admin/source/stored-state.ts': 1,
  'src/admin/source/unfollow.ts': 1,
  'src/commands/acl/user-sources.ts': 1,
  'src/commands/cross-group/format.ts': 1,
  'src/commands/definitions/items.ts': 2,
  'src/commands/definitions/merge.ts': 1,
  'src/commands/external/entries.ts': 2,
  'src/commands/feed/ancestry.ts': 1,
  'src/commands/feed/feed-entry.ts': 1,
  'src/commands/follow/follow-entry.ts': 1,
  'src/commands/follow/group-part.ts': 2,
  'src/commands/follow/state.ts': 2,
  'src/commands/load/staged-libraries.ts': 1,
  'src/commands/load/state.ts': 1,
  'src/commands/scripting/libraries.ts': 2,
  'src/commands/search/catalog.ts': 1,
  'src/commands/search/expired.ts': 1,
  'src/search/alter.ts': 1,
  'src/search/catalog.ts': 1,
  'src/search/contents/search-index.ts': 1,
  'src/commands/search/replication/changes.ts': 1,
  'src/commands/search/replication/notes.ts': 2,
  'src/commands/slots/carried-keys.ts': 1,
  'src/commands/slots/placement-entry.ts': 2,
  'src/commands/slots/slot-entry.ts': 1,
  'src/keyspace/keyspace.ts': 1,
  'src/features/replication/files/translation.ts': 1,
  'src/slots/commit/ledger.ts': 2,
};
