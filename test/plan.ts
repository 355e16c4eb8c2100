/**
 * How the runner (`support/suite.ts`) treats test files. An entry is a path below test/ without
 * `.test.ts`, or a directory with a trailing slash. A leading `!` makes an exception; the last
 * matching entry decides.
 */

/** Run by `make test-long` instead of `make test`. `.tap/times.json` has the cost of each file. */
export const LONG: readonly string[] = [
  'admin/backup-reader',
  'admin/recover',
  'commands/search/contents/limits',
  'commands/stream/node-limits',
  'conformance/changes',
  'conformance/script-library-cases',
  'examples/local-cluster',
  'jepsen/main',
  'jepsen/preparation',
  'jepsen/systems/',
  'keyspace/list/snapshot-form',
  'keyspace/sorted-set/snapshot-form',
  'keyspace/stream/snapshot-form',
  'keyspace/transfer/large-value',
  'keyspace/undo/journal',
  'keyspace/weight',
  'lua/level-1/patterns',
  'raft/planted-bugs',
  'raft/random',
  'replica/log-space',
  'resp/fuzz',
  'server/hostile-input',
  'sim/bootstrap/explicit-founding',
  'sim/bootstrap/first-starts',
  'sim/bootstrap/peers',
  'sim/copies/clones',
  'sim/cross-group/busy',
  'sim/cross-group/outage',
  'sim/search/search',
  'sim/data/consumers',
  'sim/data/limits',
  'sim/disks/',
  '!sim/disks/damaged-log',
  'sim/failover/frozen-waiters',
  'sim/failover/planted',
  'sim/failover/subscribers',
  'sim/failover/seamless',
  'sim/feed/effects',
  'sim/http/data',
  'sim/http/faults',
  'sim/http/probes',
  'sim/groups/new-addresses',
  'sim/groups/plain-clients',
  'sim/groups/planted',
  'sim/groups/power-cuts',
  'sim/groups/repair',
  'sim/groups/unsharding',
  'sim/runs/',
  '!sim/runs/queue',
  'sim/scenes/busy',
  'sim/scenes/clients-gone',
  'sim/scenes/eviction',
  'sim/scenes/hostile-scripts',
  'sim/scenes/links',
  'sim/scenes/newcomers',
  'sim/scenes/passing-states',
  'sim/scenes/tracking',
  'sim/scenes/walks',
  'sim/scripts/determinism',
  'sim/shipped/',
  'sim/swarm/',
  'sim/upgrades/skipped-entries',
  'sim/witness/placement-runs',
  'support/suite',
  'system/',
  '!system/pubsub',
  'world/level-mirror',
  'world/real-snapshot-store',
];

/**
 * These mostly wait for real processes, so they run beside the files that compute. Those have a lower
 * priority, which a server inherits, so a file that starts balsa belongs here.
 */
export const WAITING: readonly string[] = [
  'admin/recover',
  'conformance/script-library-cases',
  'conformance/scripts',
  'examples/',
  'jepsen/main',
  'jepsen/systems/balsa',
  'support/suite',
  'system/',
  '!system/install/',
];

/** These measure or change their process (memory, environment, module loader), so each gets its own. */
export const ISOLATED: readonly string[] = [
  ...WAITING,
  'jepsen/preparation',
  'keyspace/undo/journal',
  'keyspace/weight',
  'resp/command-parser',
  'resp/fuzz',
  'server/hostile-input',
  'sim/scenes/walks',
  'world/level-mirror',
  'world/real-snapshot-store',
];

/**
 * These run libraries that leave timers or connections behind when their server dies. Their process is
 * ended once the results are in; any other file fails if it keeps its process busy. All are isolated.
 */
export const LINGERING: readonly string[] = ['system/applications/', 'system/libraries/'];

/** Without the times of an earlier run these start first. They are long, and would end up running alone. */
export const EARLY: readonly string[] = ['sim/swarm/', 'system/install/'];

/** `file` is the path of a test file, as source or compiled. */
export function isListed(list: readonly string[], file: string): boolean {
  const name = file.replace(/^(.*\/)?test\//, '').replace(/\.test\.[jt]s$/, '');
  const match = list.findLast((entry) => {
    const place = entry.replace(/^!/, '');
    return place.endsWith('/') ? name.startsWith(place) : name === place;
  });
  return match !== undefined && !match.startsWith('!');
}
