/**
 * How the runner (`support/suite.ts`) treats test files. An entry is a path below test/ without
 * `.test.ts`, or a directory with a trailing slash. A leading `!` makes an exception; the last
 * matching entry decides.
 */

/** The seconds of CPU time that each file takes, by name. `make test-costs` writes them to costs.json. */
export type Costs = Readonly<Record<string, number>>;

/** A file that costs more is run by `make test-long` instead of `make test`. */
export const MAX_QUICK_SECONDS = 0.5;
/** The cheapest file of an area may cost this much. */
const MAX_AREA_SECONDS = 6;

/**
 * These are in `make test` whatever they cost: one real cluster of three nodes, one run of the swarm, and
 * the project's rules.
 */
export const ALWAYS_QUICK: readonly string[] = [
  'system/pubsub',
  'sim/swarm/quick',
  'sim/swarm/covering/set',
  'tidy',
];

/**
 * These mostly wait for real processes, so they run beside the files that compute. Those have a lower
 * priority, which a server inherits, so a file that starts balsa belongs here.
 */
export const WAITING: readonly string[] = [
  'admin/recover',
  'conformance/script-library-cases',
  'conformance/scripts',
  'examples/local-cluster',
  'jepsen/main',
  'jepsen/systems/balsa',
  'support/suite',
  'system/',
  '!system/install/',
];

/**
 * These waiting files keep two cores busy with their processes. Beside the servers of another file, their
 * nodes would catch up slowly and their clients would time out, so they run first, one at a time.
 */
export const EXCLUSIVE: readonly string[] = ['system/applications/queues/'];

/**
 * These run libraries that leave timers or connections behind when their server dies. Their process is
 * ended once the results are in; any other file fails if it keeps its process busy.
 */
export const LINGERING: readonly string[] = ['system/applications/', 'system/libraries/'];

/** These call npm's registry. Only they get NODE_EXTRA_CA_CERTS, which every start of Node.js would parse. */
export const ONLINE: readonly string[] = ['system/install/'];

/** These measure or change their process (memory, environment, module loader), so each gets its own. */
export const ISOLATED: readonly string[] = [
  ...LINGERING,
  ...ONLINE,
  'jepsen/preparation',
  'keyspace/undo/journal',
  'keyspace/weight',
  'raftlog/bytes',
  'resp/command-parser',
  'resp/fuzz',
  'server/hostile-input',
  'sim/scenes/walks',
  'system/deploy/',
  'system/library/',
  'system/memory',
  'system/service/compiled-code',
  'system/sharding/never-half',
  'world/level-mirror',
  'world/native-crc',
  'world/real-snapshot-store',
];

/** These run the product's classes as the bundle has them: that is the code that ships, and it is faster. */
export const REWRITTEN: readonly string[] = ['sim/', '!sim/scenes/walks'];

/** `file` is the path of a test file, as source or compiled. */
export function nameOf(file: string): string {
  return file.replace(/^(.*\/)?test\//, '').replace(/\.test\.[jt]s$/, '');
}

/** An area is a directory of test/, or one directly below that. */
function areaOf(file: string): string {
  return nameOf(file).split('/').slice(0, -1).slice(0, 2).join('/');
}

/**
 * The files of `make test`: the cheap ones, and the cheapest of every area. A file that has not been
 * measured counts as cheap, unless it starts real servers.
 */
export function quickSet(files: readonly string[], costs: Costs): Set<string> {
  const cost = (file: string): number => costs[nameOf(file)] ?? 0;
  const quick = new Set(files.filter((file) => isListed(ALWAYS_QUICK, file)));
  const candidates = files.filter((file) => !isListed([...WAITING, 'system/'], file));
  const areas = new Set<string>();
  for (const file of candidates.sort((a, b) => cost(a) - cost(b))) {
    const limit = areas.has(areaOf(file)) ? MAX_QUICK_SECONDS : MAX_AREA_SECONDS;
    if (cost(file) <= limit) quick.add(file);
    areas.add(areaOf(file));
  }
  return quick;
}

export function isListed(list: readonly string[], file: string): boolean {
  const name = nameOf(file);
  const match = list.findLast((entry) => {
    const place = entry.replace(/^!/, '');
    return place.endsWith('/') ? name.startsWith(place) : name === place;
  });
  return match !== undefined && !match.startsWith('!');
}
