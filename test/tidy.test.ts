import { existsSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { readSourceTree, type SourceFile } from './support/source-tree.ts';
import {
  CLOCK_READERS,
  JSON_PARSERS,
  LARGE_FOLDERS,
  LONG_FILES,
  LONG_FUNCTIONS,
  TESTS_WITHOUT_A_SOURCE,
} from './support/tidy-exceptions.ts';

/**
 * The project rules that a program can check. Violations are listed by file and line; the
 * exceptions are in `support/tidy-exceptions.ts`, each with its reason.
 */
const MAX_FILE_LINES = 500;
const MAX_FOLDER_FILES = 30;
const MAX_FUNCTION_LINES = 60;
const MAX_LINE = 110;

const SERVER_IMPORTS: readonly string[] = [
  ...['base', 'raft', 'resp', 'slots', 'keyspace', 'commands', 'world', 'raftlog'],
  ...['client', 'config', 'replica', 'redis-files', 'status'],
];

/** What each room may import besides itself. */
const ROOMS: Readonly<Record<string, readonly string[]>> = {
  base: [],
  raft: ['base'],
  resp: ['base'],
  slots: ['base'],
  status: ['base'],
  keyspace: ['base', 'slots'],
  lua: ['base', 'resp'],
  budget: ['resp'],
  geo: ['base', 'resp'],
  search: ['base', 'resp', 'slots', 'keyspace', 'lua', 'budget', 'geo'],
  commands: ['base', 'resp', 'slots', 'keyspace', 'lua', 'budget', 'geo', 'search'],
  world: ['base', 'raftlog', 'lua'],
  client: ['base', 'resp', 'world'],
  config: ['base', 'resp', 'slots', 'keyspace', 'commands'],
  'redis-files': ['base', 'resp', 'slots', 'keyspace', 'lua', 'commands', 'world', 'raftlog'],
  replica: ['base', 'raft', 'resp', 'slots', 'keyspace', 'commands', 'world', 'raftlog'],
  server: SERVER_IMPORTS,
  features: [...SERVER_IMPORTS, 'server'],
  admin: SERVER_IMPORTS,
  released: [
    'base',
    'resp',
    'slots',
    'keyspace',
    'commands',
    'world',
    'replica',
    'redis-files',
    'server',
    'features',
  ],
  library: ['base', 'world', 'config'],
  'threads.ts': ['replica'],
  'server-thread.ts': ['base', 'world', 'config', 'replica', 'server', 'features', 'threads.ts'],
  'server-loader.ts': ['world', 'threads.ts'],
  'keepalive.ts': ['world', 'replica'],
  'main.ts': ['base', 'world', 'replica', 'threads.ts', 'keepalive.ts'],
};

/** A room that may import `commands` may also import these, which commands are built on. */
const WITH_COMMANDS: readonly string[] = ['budget', 'geo', 'search'];

/** The folders and files of `src/server`: each imports only those before it. Unlisted files come last. */
const SERVER_LAYERS: readonly string[] = [
  'schemas',
  ...['errors.ts', 'session', 'observe', 'statistics.ts', 'node', 'eviction', 'memory-guard.ts'],
  ...['access', 'pubsub', 'policy', 'scripts', 'proxy', 'dispatch'],
  ...['witness', 'status', 'local', 'standalone', 'owner'],
];

const FEATURE_LIST = 'src/features/all.ts';

/** Every node must apply the entries of features, so these parts of them lie outside `src/features`. */
const OF_FEATURES = new RegExp(
  '^src/(search/|redis-files/|slots/(?!key-slot)|replica/feed/|keyspace/(transfer/|cross-group|feed)|' +
    'commands/(search|sentinel|slots|cross-group|definitions|external|migrate|feed|follow|load)/)',
);

/** Entry points of a process or thread: they know its arguments and end it. */
const MAINS: readonly string[] = [
  'src/main.ts',
  'src/server-loader.ts',
  'src/server-thread.ts',
  'src/admin/main.ts',
  'src/library/balancer.ts',
];

/** Rooms that use Node.js directly. */
const UNSIMULATED: readonly string[] = ['raftlog', 'world', 'library'];

/** A tool does one thing after another, and may wait for it; and it formats dates for people. */
const ADMIN_MAY: readonly string[] = ['Promise', 'await', 'Date'];

const PURE = ['base', 'raft', 'resp', 'slots', 'status', 'keyspace', 'lua', 'commands'].concat(
  WITH_COMMANDS,
);

/** Files that wrap a deterministic library function, and what each may use to load it. */
const DETERMINISTIC: Readonly<Record<string, readonly string[]>> = {
  'src/admin/options.ts': ['node:util'],
  'src/base/paths.ts': ['node:path'],
  'src/base/sha1.ts': ['node:crypto'],
  'src/search/text/stemmers.ts': ['node:module'],
  'src/base/xxh3.ts': ['hash-wasm', 'node:module', 'await'],
};

/** For LDAP, the snapshot store and metrics; of `classic-level`, only its types. */
const WORLD_PACKAGES: readonly string[] = ['ldapts', 'level', 'classic-level', 'prom-client'];

/** Rooms that use `world` for all of this. */
const WORLDLY: readonly string[] = [
  ...['Date', 'performance', 'Math.random', 'crypto', 'process', 'console', 'fetch', 'globalThis'],
  ...['setTimeout', 'setInterval', 'setImmediate', 'queueMicrotask', 'Promise', 'await'],
];

/** Started by name: by files in bin, by make, on demand, or as a process of its own. */
const ENTRY_POINTS: readonly string[] = [
  ...MAINS,
  'src/admin/describe-entry.ts',
  'src/commands/docs.ts',
  'src/config/docs.ts',
  'src/keepalive.ts',
  'src/library/start.ts',
  'src/released/retired.ts',
  'src/base/peer-json/validators.d.ts',
  'src/replica/msgpackr.d.ts',
  'src/world/http/real-http.ts',
  'src/world/service/malloc.ts',
  'raftlog/cli.ts',
  'raftlog/index.ts',
  'tools/generate.ts',
  'test/engines/main.ts',
  'test/jepsen/hosts/routes.ts',
  'test/jepsen/main.ts',
  'test/mutants/child.ts',
  'test/mutants/hooks.ts',
  'test/mutants/main.ts',
  'test/soak/main.ts',
  'test/sim/shipped/rewrite.ts',
  'test/sim/swarm/covering/main.ts',
  'test/sim/swarm/main.ts',
  'test/conformance/json/main.ts',
  'test/conformance/search/main.ts',
  'test/jepsen/matrix.ts',
  'test/jepsen/planted/applied-twice.ts',
  'test/jepsen/planted/dead-client.ts',
  'test/jepsen/planted/early-answer.ts',
  'test/jepsen/planted/early-unlock.ts',
  'test/jepsen/planted/forgotten-vote.ts',
  'test/jepsen/planted/half-commit.ts',
  'test/jepsen/planted/lock-timeout.ts',
  'test/jepsen/planted/no-barrier.ts',
  'test/jepsen/planted/resent-twice.ts',
  'test/jepsen/planted/stale-follower.ts',
  'test/sim/call-reports.ts',
  'test/support/suite.ts',
  'test/support/suite-child.ts',
  'test/system/applications/queues/aedes-messages.ts',
  'test/system/applications/queues/bullmq-jobs.ts',
  'test/system/releases/generate.ts',
  'test/system/releases/generate-clusters.ts',
  'test/support/coverage/report.ts',
];

const UNFINISHED = new RegExp(`\\b(${['TO' + 'DO', 'FIX' + 'ME', 'XX' + 'X'].join('|')})\\b`);

const files = readSourceTree(['src', 'raftlog', 'test', 'bench', 'examples', 'tools']);
const productive = files.filter((file) => /^(src|raftlog)\//.test(file.path));

/** `base` for `src/base/ids.ts`, `main.ts` for `src/main.ts`, `raftlog`, `test` … for the others. */
function roomOf(file: string): string {
  const [top = '', second = ''] = file.split('/');
  return top === 'src' ? second : top;
}

/** One test for each rule: `find` must find nothing. */
function rule(title: string, find: () => readonly string[]): void {
  t.test(title, (t) => {
    const found = find();
    for (const problem of found) t.fail(problem);
    if (found.length === 0) t.pass(title);
    t.end();
  });
}

rule('rooms import only what is below them', () =>
  productive.flatMap((file) => {
    const room = roomOf(file.path);
    const allowed = room === 'raftlog' ? [] : (ROOMS[room] ?? []);
    return file.importedFiles
      .filter((other) => roomOf(other) !== room && !allowed.includes(roomOf(other)))
      .filter((other) => !(allowed.includes('commands') && WITH_COMMANDS.includes(roomOf(other))))
      .map((other) => `${file.path} imports ${other}`);
  }),
);

rule('the folders of the server import one way', () => {
  const layerOf = (file: string): number => {
    const name = file.split('/')[2] ?? '';
    const layer = SERVER_LAYERS.indexOf(name);
    return layer < 0 && name.endsWith('.ts') ? SERVER_LAYERS.length : layer;
  };
  return productive
    .filter((file) => roomOf(file.path) === 'server')
    .flatMap((file) =>
      file.importedFiles
        .filter((other) => roomOf(other) === 'server')
        .filter((other) => layerOf(other) < 0 || layerOf(other) > layerOf(file.path))
        .map((other) => `${file.path} imports ${other}`),
    );
});

rule('a feature is one folder with one entry, and builds on no other feature than sharding', () => {
  const featureOf = (file: string): string => /^src\/features\/([^/]+)\//.exec(file)?.[1] ?? '';
  const listed = productive.find(({ path }) => path === FEATURE_LIST).importedFiles;
  return productive.flatMap(({ path, importedFiles }) => {
    const own = featureOf(path);
    if (own === '') return [];
    const isForeign = (other: string): boolean =>
      other.endsWith('/feature.ts')
        ? featureOf(other) !== ''
        : !['', own, 'sharding'].includes(featureOf(other));
    return [
      ...(listed.includes(`src/features/${own}/feature.ts`)
        ? []
        : [`${FEATURE_LIST} lacks ${own}`]),
      ...importedFiles.filter(isForeign).map((other) => `${path} imports ${other}`),
    ];
  });
});

rule("the path of a command imports nothing of a feature's part of the state machine", () =>
  productive
    .filter(({ path }) => /^src\/server\/(dispatch\/|session\/|proxy\/|server\.ts)/.test(path))
    .flatMap(({ path, importedFiles }) =>
      importedFiles
        .filter((other) => OF_FEATURES.test(other))
        .map((other) => `${path} imports ${other}`),
    ),
);

rule('every room of src has its place among the others', () =>
  [...new Set(productive.map((file) => roomOf(file.path)))]
    .filter((room) => room !== 'raftlog' && ROOMS[room] === undefined)
    .map((room) => `src/${room} is not in the list of rooms`),
);

rule('neither rooms nor files import each other in a circle', () => {
  const files = new Map(productive.map((file) => [file.path, file.importedFiles]));
  const rooms = new Map<string, string[]>();
  for (const [file, imports] of files) {
    const others = imports.map(roomOf).filter((room) => room !== roomOf(file));
    rooms.set(roomOf(file), [...(rooms.get(roomOf(file)) ?? []), ...others]);
  }
  return [...circles(rooms), ...circles(files)];
});

rule('node modules are imported by the log, the world and main only', () =>
  productive
    .filter((file) => !UNSIMULATED.includes(roomOf(file.path)))
    .filter((file) => !MAINS.includes(file.path))
    .flatMap((file) =>
      file.imports
        .filter((module) => module.startsWith('node:'))
        .filter((module) => !DETERMINISTIC[file.path]?.includes(module))
        .map((module) => `${file.path} imports ${module}`),
    ),
);

rule('pure rooms, the log and the world need no package, but for snapshots and the directory', () =>
  productive
    .filter((file) => [...PURE, 'raftlog', 'world'].includes(roomOf(file.path)))
    .flatMap((file) =>
      file.imports
        .filter((module) => !module.startsWith('.') && !module.startsWith('node:'))
        .filter((module) => !DETERMINISTIC[file.path]?.includes(module))
        .filter((module) => roomOf(file.path) !== 'world' || !WORLD_PACKAGES.includes(module))
        .map((module) => `${file.path} imports ${module}`),
    ),
);

rule('clock, chance, timers, promises, console and process are left to the world and main', () =>
  productive
    .filter((file) => !UNSIMULATED.includes(roomOf(file.path)))
    .filter((file) => !MAINS.includes(file.path))
    .flatMap((file) =>
      file.uses
        .filter(({ name }) => WORLDLY.includes(name))
        .filter(({ name }) => !DETERMINISTIC[file.path]?.includes(name))
        .filter(({ name }) => roomOf(file.path) !== 'admin' || !ADMIN_MAY.includes(name))
        .map(({ name, line }) => `${file.path}:${line} uses ${name}`),
    ),
);

rule('only a main ends its process', () =>
  productive
    .filter((file) => !MAINS.includes(file.path))
    .flatMap((file) =>
      file.uses
        .filter(({ name }) => /^process\.(exit|exitCode|abort|kill)$/.test(name))
        .map(({ name, line }) => `${file.path}:${line} uses ${name}`),
    ),
);

rule(`folders have at most ${MAX_FOLDER_FILES} files, or a listed reason`, () => {
  const counts = new Map<string, number>();
  for (const { path: file } of files) {
    const folder = path.dirname(file);
    counts.set(folder, (counts.get(folder) ?? 0) + 1);
  }
  return oversized([...counts], MAX_FOLDER_FILES, LARGE_FOLDERS);
});

rule('files have names in kebab case', () =>
  files
    .map((file) => file.path)
    .filter(
      (file) => !/^([a-z0-9]+(-[a-z0-9]+)*\/)*[a-z0-9]+(-[a-z0-9]+)*(\.test|\.d)?\.ts$/.test(file),
    ),
);

rule('tests stand where their sources stand', () =>
  files
    .map((file) => file.path)
    .filter((file) => file.endsWith('.test.ts') && !/^test\/(sim|system)\/|^test\/tidy/.test(file))
    .filter((file) => !TESTS_WITHOUT_A_SOURCE.includes(file))
    .filter((file) => {
      const source = file.replace(/^test\//, '').replace(/\.test\.ts$/, '.ts');
      // Checkers and the like are tested where they stand.
      const beside = file.replace(/\.test\.ts$/, '.ts');
      return ![path.join('src', source), source, beside].some((place) => existsSync(place));
    })
    .map((file) => `${file} has no source of its name`),
);

rule('tests without a source of their name are listed once, and exist', () =>
  TESTS_WITHOUT_A_SOURCE.filter((file) => !existsSync(file)),
);

rule(`files have at most ${MAX_FILE_LINES} lines, or a listed reason`, () =>
  oversized(
    files.map(({ path, lines }) => [path, lines.length - 1]),
    MAX_FILE_LINES,
    LONG_FILES,
  ),
);

rule(`functions have at most ${MAX_FUNCTION_LINES} lines, or a listed reason`, () => {
  const sizes = files.flatMap(({ path, functions }) =>
    functions.map(({ name, lines, ownLines }) => [
      `${path} ${name}`,
      // A test that groups others does not count their lines.
      path.endsWith('.test.ts') ? ownLines : lines,
    ]),
  );
  return oversized(sizes, MAX_FUNCTION_LINES, LONG_FUNCTIONS);
});

/** Finds what exceeds the limit without a reason, and the reasons that nothing needs any more. */
function oversized(sizes, limit, reasons): string[] {
  const above = new Map(sizes.filter(([, size]) => size > limit));
  return [
    ...[...above]
      .filter(([name]) => !reasons[name])
      .map(([name, size]) => `${name} has ${size}: split it by responsibility, or list a reason`),
    ...Object.keys(reasons)
      .filter((name) => !above.has(name))
      .map((name) => `${name} needs no exception any more`),
  ];
}

rule(`lines have at most ${MAX_LINE} characters, but for texts that cannot be broken`, () =>
  files.flatMap((file) =>
    file.lines.flatMap((line, i) =>
      line.length > MAX_LINE && !file.textLines.has(i + 1)
        ? [`${file.path}:${i + 1} has ${line.length} characters`]
        : [],
    ),
  ),
);

// Such an object is copied property by property each time, which costs microseconds on the hot path.
rule('no object literal is spread into another', () =>
  files.flatMap((file) =>
    file.lines.flatMap((line, i) =>
      /\.\.\.\{/.test(line) ? [`${file.path}:${i + 1} ${line}`] : [],
    ),
  ),
);

rule('exports have names', () =>
  files.filter((file) => file.hasDefaultExport).map((file) => file.path),
);

rule('only the log has a file that re-exports others', () =>
  productive
    .filter((file) => file.isBarrel && file.path !== 'raftlog/index.ts')
    .map((file) => file.path),
);

rule('nothing is marked as unfinished', () =>
  files.flatMap((file) =>
    file.lines.flatMap((line, i) =>
      UNFINISHED.test(line) ? [`${file.path}:${i + 1} ${line}`] : [],
    ),
  ),
);

rule('every source is used by something that is not a test', () =>
  unused(productive, (user) => !user.path.startsWith('test/')),
);

rule('only client/, the links between members and the PSYNC links open connections', () =>
  productive
    .filter(({ path }) => !/^src\/client\/|\/(peer|source|feed)-link\.ts$/.test(path))
    .filter(({ lines }) => /\bnetwork\s*\.connect\b/.test(lines.join('\n')))
    .map(({ path }) => path),
);

rule('only the waiting list holds commands', () =>
  productive
    .filter(({ path }) => path !== 'src/server/dispatch/waiting.ts')
    .filter(({ lines }) => lines.some((line) => /\btransport\.(hold|release)\(/.test(line)))
    .map(({ path }) => path),
);

// Tests use virtual time, counted work or an order of events. Claims about speed belong in bench/.
rule('no test reads a real clock, unless it is listed with its reason', () => {
  const clock = /^(Date\.now|performance\.now|process\.(hrtime|cpuUsage|resourceUsage|uptime))$/;
  const readers = files
    .filter(
      ({ path, uses }) => path.endsWith('.test.ts') && uses.some(({ name }) => clock.test(name)),
    )
    .map(({ path }) => path);
  return [
    ...readers.filter((file) => !(file in CLOCK_READERS)).map((file) => `${file} reads a clock`),
    ...Object.keys(CLOCK_READERS)
      .filter((file) => !readers.includes(file))
      .map((file) => `${file} needs no exception any more`),
  ];
});

rule('JSON from other nodes is read by readPeerJson, and never by a bare JSON.parse', () =>
  productive.flatMap(({ path, uses }) => {
    const count = uses.filter(({ name }) => name === 'JSON.parse').length;
    const listed = JSON_PARSERS[path] ?? 0;
    return count === listed
      ? []
      : [`${path} has ${count} of JSON.parse, and JSON_PARSERS lists ${listed}`];
  }),
);

rule('every helper of the tests is used', () =>
  unused(
    files.filter(({ path }) => path.startsWith('test/') && !path.endsWith('.test.ts')),
    () => true,
  ),
);

rule('every exported function, class and constant is used by another file', () => {
  const used = new Set(files.flatMap((file) => file.importedNames));
  return files
    .filter((file) => !ENTRY_POINTS.includes(file.path) && !used.has(`${file.path} *`))
    .flatMap((file) => file.exports.map((name) => `${file.path} ${name}`))
    .filter((name) => !used.has(name));
});

function unused(of: readonly SourceFile[], counts: (user: SourceFile) => boolean): string[] {
  const used = new Set(files.filter(counts).flatMap((file) => file.importedFiles));
  return of
    .map((file) => file.path)
    .filter((file) => !file.endsWith('.d.ts') && !used.has(file) && !ENTRY_POINTS.includes(file));
}

/** One path for each cycle found by following the arrows. */
function circles(arrows: ReadonlyMap<string, readonly string[]>): string[] {
  const found: string[] = [];
  const done = new Set<string>();
  const walk = (from: string, way: readonly string[]): void => {
    if (way.includes(from)) found.push([...way.slice(way.indexOf(from)), from].join(' -> '));
    else if (!done.has(from)) {
      for (const next of arrows.get(from) ?? []) walk(next, [...way, from]);
      done.add(from);
    }
  };
  for (const from of arrows.keys()) walk(from, []);
  return found;
}
