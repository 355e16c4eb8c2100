import t from 'tap';
import { type Launch, launch } from '../../src/config/launch.ts';

type Files = Readonly<Record<string, string>>;

function attempt(text: string, others: Files = {}): Launch {
  const files: Files = { f: text, ...others };
  const list = (dir: string): string[] => [
    ...new Set(
      Object.keys(files)
        .filter((path) => path.startsWith(dir))
        .map((path) => path.slice(dir.length).split('/')[0] ?? ''),
    ),
  ];
  return launch(['f'], (path) => files[path] ?? 'missing file', list);
}

function start(text: string, others: Files = {}): Extract<Launch, { kind: 'run' }> {
  const launched = attempt(text, others);
  if (launched.kind !== 'run') throw new Error(JSON.stringify(launched));
  return launched;
}

function errors(text: string): string {
  const launched = attempt(text);
  return launched.kind === 'fatal' ? launched.lines.join('\n') : '';
}

t.test('directives of Redis 5 to 8 and Valkey are accepted without a warning', async (t) => {
  for (const line of [
    'array-slice-size 4096',
    'array-sparse-kmax 10',
    'dual-channel-replication-enabled no',
    'active-defrag-cycle-min 5',
    'gopher-enabled no',
    'lua-replicate-commands yes',
    'list-max-ziplist-size -2',
    'slave-read-only yes',
    'daemonize yes',
    'supervised auto',
    'maxmemory-clients 5%',
    'databases 1024',
    'rename-command FLUSHALL ""',
    'rename-command SLAVEOF ""',
    'rename-command FLUSHDB ""\nrename-command FLUSHDB ""',
    'oom-score-adj-values 0 200 800',
    'locale-collate ""',
    'repl-backlog-size 64mb',
    'unixsocketperm 0770',
  ]) {
    t.strictSame(start(line).warnings, [], line);
  }
});

t.test('aliases set the same parameter', async (t) => {
  const { settings } = start(
    'slave-serve-stale-data no\nmin-slaves-to-write 2\nprimaryauth p',
  ).config;
  t.strictSame(
    [settings.replicaServeStaleData, settings.minReplicasToWrite, settings.masterauth],
    [false, 2, 'p'],
  );
});

t.test('a feature that balsa lacks is named in a warning', async (t) => {
  for (const line of ['oom-score-adj yes', 'loadmodule redistimeseries.so']) {
    t.match(start(line).warnings, [new RegExp(`^${line} has no effect: `)]);
  }
});

t.test('a setting that would change replies is refused, unless the node has data', async (t) => {
  for (const line of [
    'replica-read-only no',
    'replica-announced no',
    'replica-ignore-maxmemory no',
    'cluster-replica-no-failover yes',
    'cluster-allow-reads-when-down yes',
    'cluster-preferred-endpoint-type unknown-endpoint',
    'cluster-preferred-endpoint-type ip\ncluster-announce-hostname a.example',
    'cluster-databases 32',
    'locale-collate de_DE.UTF-8',
    'key-memory-histograms yes',
  ]) {
    const [name] = line.split(' ');
    t.match(errors(line), new RegExp(`${name} .*is not supported`));
    const upgraded = start(`${line}\ndir d\nraft.log-filename log`, { 'd/log': '' });
    t.match(upgraded.warnings, [new RegExp(`^${name} .*one without data refuses to start$`)]);
  }
  t.match(start('locale-collate C').config.assign('locale-collate', 'sv_SE'), /not supported/);
  t.same(start('cluster-databases 16\ncluster-preferred-endpoint-type hostname').warnings, []);
});

t.test('one start reports every bad line', async (t) => {
  const bad: Files = {
    'appendonly banana': "argument must be 'yes' or 'no'",
    'bind "a': 'Unbalanced quotes',
    'sentinel monitor m 127.0.0.1 6379 2': 'raft.sentinel-port',
    'save 900': 'Invalid save parameters',
    'log-format json': 'log-format is not supported: convert',
    'unixsocketperm 778': 'octal',
    'dir caf\xe9': 'not valid UTF-8',
    'rename-command NOPE secret': 'No such command in rename-command',
    'rename-command GET SET': 'Target command name already exists',
    'user a on +@reed': 'reed',
  };
  const report = errors(Object.keys(bad).join('\n'));
  for (const [i, reason] of Object.values(bad).entries())
    t.match(report, new RegExp(`at line ${i + 1}\n>>> .*\n.*${reason}`));
  t.notMatch(report, /secret/);
  t.match(errors('databases 257\nraft.max-feature-level 1'), /needs feature level 2/);
});

t.test('save lines add up until an empty one', async (t) => {
  t.equal(
    start('save 1 1\nsave ""\nsave 900 1\nsave 60 5 900 1').config.settings.save,
    '900 1 60 5',
  );
});

t.test('include reads matching files in sorted order', async (t) => {
  const files = {
    '/e/d/b.conf': 'save 2 2',
    '/e/d/a.conf': 'save 1 1',
    '/e/d/.a.conf': 'bad',
    '/e/d/a.conf~': 'bad',
  };
  const rules = (text: string): string => start(text, files).config.settings.save;
  t.equal(rules('include /e/d/*.conf'), '1 1 2 2');
  t.equal(rules('include /e/?/[!a].conf'), '2 2');
  t.equal(rules('dir /e\ninclude d/a.conf'), '1 1');
  t.equal(rules('include /none/*.conf'), '');
});

t.test('encodings and line ends do not change a value', async (t) => {
  const text = '\ufeff# note\r\nrequirepass voilà\r\n';
  const forms = [
    Buffer.from(text),
    Buffer.from(text.replaceAll('\n', '')),
    Buffer.from(text, 'utf16le'),
    Buffer.from(text, 'utf16le').swap16(),
  ];
  for (const form of forms)
    t.equal(start(form.latin1Slice()).config.settings.requirepass, 'voil\xc3\xa0');
  t.equal(start('requirepass caf\xe9').config.settings.requirepass, 'caf\xe9');
  t.match(
    launch(['--requirepass', Buffer.from([0xe9])], () => ''),
    { config: { settings: { requirepass: '\xe9' } } },
  );
});

t.test("the lines for Redis 8's JSON, search and Bloom modules cause no warning", async (t) => {
  const lines = ['redisbloom', 'redisearch', 'rejson'].map(
    (name) => `loadmodule ./modules/${name}/${name}.so`,
  );
  t.same(start([...lines, 'search-workers 4', 'search-timeout 500'].join('\n')).warnings, []);
});

t.test('search settings that would change replies are named in a warning', async (t) => {
  t.match(start('search-timeout 1').warnings, [/^search-timeout 1 has no effect/]);
});

t.test('the arguments of a built-in module set its parameters', async (t) => {
  const { config, warnings } = start(
    'loadmodule redisearch.so MAXSEARCHRESULTS 10000 NOGC default_dialect 2 SAFEMODE\n' +
      'loadmodule redisbloom.so ERROR_RATE 0.001 bf-initial-size 500',
  );
  t.match(config.settings, {
    searchMaxSearchResults: 10_000,
    searchDefaultDialect: 2,
    bfErrorRate: 0.001,
    bfInitialSize: 500,
  });
  t.match(warnings, [/no parameter for the module's arguments 'SAFEMODE'/]);
  t.match(errors('loadmodule redisearch.so MINSTEMLEN 2'), /search-min-stem-len is not supported/);
});

t.test('a comment behind a directive is told to take its own line', async (t) => {
  const hint = /A comment needs its own line/;
  for (const line of [
    'port 6379  # comment',
    "port 6379 #don't",
    'save 900 1 # often',
    'replicaof a 1 # b',
    'user a on # b',
    'include a # b',
  ])
    t.match(errors(line), hint, line);
  t.match(start('loadmodule json.so # b').warnings.join(), hint);
  t.notMatch(errors('port "1 # 2"'), hint);
  t.same(start(`requirepass #secret\nuser a on #${'a'.repeat(64)}`).warnings, []);
});
