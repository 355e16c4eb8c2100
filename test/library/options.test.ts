import t from 'tap';
import { launch } from '../../src/config/launch.ts';
import type { StartOptions } from '../../src/library/api.ts';
import { addressesByGroup, choosePorts, commandLine } from '../../src/library/command-line.ts';
import { readOptions } from '../../src/library/options.ts';

/** The configuration that each node reads from its command line. Free ports count up from 7001. */
async function configsOf(options: StartOptions, included = '') {
  const plan = readOptions(options);
  let free = 7000;
  const all = await choosePorts(plan, { take: async () => ++free });
  const server = {
    dir: '/data',
    groups: addressesByGroup(plan, all),
    isTemporary: !plan.dir,
    isNew: true,
    options: [...plan.parameters.keys()],
  };
  return all.map((own, i) => {
    const owner = { ...server, group: Math.floor(i / plan.nodes) };
    const started = launch(
      commandLine(plan, '/data', own, owner),
      () => included,
      () => [],
      owner,
    );
    if (started.kind !== 'run') throw new Error(started.lines.join('\n'));
    return started.config;
  });
}

t.test('values reach the server as they are given', async (t) => {
  const requirepass = '--port "1" \\ \n\'';
  const [{ settings, userLines }] = await configsOf({
    requirepass,
    maxmemory: 1_000_000,
    'raft.log-fsync': false,
    bind: ['127.0.0.1', '-::1'],
    user: ['alice on >a ~* +@all', 'bob on >b'],
    timeout: undefined,
  });
  t.has(settings, { requirepass, maxmemory: 1_000_000, raftLogFsync: false, port: 7001 });
  t.same(settings.bind, ['127.0.0.1', '-::1']);
  t.equal(userLines.length, 2);
});

t.test('several nodes get ports of their own, and each other as peers', async (t) => {
  const configs = await configsOf({
    nodes: 2,
    port: 6000,
    'raft.standalone-port': 6000,
    'http-port': 8000,
  });
  const raftPeers = '127.0.0.1:7001,127.0.0.1:7002';
  t.has(configs[0].settings, { port: 7001, raftStandalonePort: 7001, httpPort: 8000, raftPeers });
  t.has(configs[1].settings, { port: 7002, raftStandalonePort: 7002, httpPort: 8001, raftPeers });
});

t.test('several nodes with ACL users share a password, unless one is given', async (t) => {
  const passwordsOf = async (options: StartOptions) =>
    (await configsOf({ nodes: 2, user: 'default off', ...options })).map(
      ({ settings }) => settings.raftClusterPassword,
    );
  const [first, second] = await passwordsOf({});
  t.match(first, /^.{32,}$/);
  t.equal(second, first);
  t.same(await passwordsOf({ 'raft.cluster-password': 'own' }), ['own', 'own']);
});

t.test('only a node that other machines may know waits for their calls', async (t) => {
  const delayOf = async (options: StartOptions) =>
    (await configsOf(options))[0].settings.raftFoundingDelay;
  t.equal(await delayOf({}), 0);
  t.equal(await delayOf({ dir: '/data', port: 6000 }), 0);
  t.equal(await delayOf({ dir: '/data', port: 6000, bind: '10.0.0.1' }), 1000);
});

t.test('each group has its own peers, and each node a main and a standalone port', async (t) => {
  const configs = await configsOf({ groups: 2, nodes: 2, port: 6000 });
  t.has(configs[3].settings, {
    port: 7007,
    raftStandalonePort: 7008,
    raftPeers: '127.0.0.1:7005,127.0.0.1:7007',
  });
});

t.test('temporary data is synced only if the caller asks', async (t) => {
  const syncs = async (options: StartOptions) =>
    (await configsOf(options, 'raft.log-fsync yes'))[0].settings.raftLogFsync;
  t.equal(await syncs({}), false);
  for (const options of [
    { dir: '/data' },
    { 'raft.log-fsync': true },
    { appendfsync: 'always' },
    { include: 'f' },
    { 'raft.log-filename': '/data/log' },
  ])
    t.equal(await syncs(options), true);
});

t.test('what an included file says of one server does not apply to several', async (t) => {
  const [{ settings }] = await configsOf(
    { nodes: 2, include: 'f', log: () => {} },
    'pidfile p\nraft.id 7\nlogfile l',
  );
  t.has(settings, { pidfile: '', raftId: 0, logfile: '' });
});

t.test('a node refuses parameters in the terms of the caller', async (t) => {
  const cases: [StartOptions, RegExp][] = [
    [{ maxmemory: 'lots' }, /^Bad option maxmemory "lots": .*64mb/],
    [{ zzzzzzzz: 1 }, /no such parameter. Correct or remove it/],
    [{ maxmemroy: 1 }, /^Bad option maxmemroy "1": there is no such parameter. Did you mean/],
    [{ nodes: 3, unixsocket: '/run/s' }, /cannot share the unixsocket/],
    [{ nodes: 3, include: 'f' }, /cannot share the raft.log-filename/],
    [{ nodes: 3, bind: '::1' }, /Add it to bind/],
    [{ loadmodule: 'timeseries.so' }, /loads no modules/],
    [{ 'raft.auto-init': false }, /never starts/],
    [{ 'raft.witness': true }, /raft.witness.*Set raft.peers/],
    [{ groups: 2, replicaof: '127.0.0.1 1' }, /replicaof cannot be set/],
    [{ 'enable-advance-time': true, 'raft.max-feature-level': 3 }, /needs feature level 4/],
  ];
  for (const [options, message] of cases)
    await t.rejects(configsOf(options, 'raft.log-filename ../log'), { message });
});

t.test('options that cannot work are refused by name', async (t) => {
  const cases: [unknown, RegExp][] = [
    ['/data', /takes an object/],
    [{ nodes: 0 }, /nodes must be/],
    [{ nodes: '3' }, /nodes must be/],
    [{ dir: '' }, /dir must be a path/],
    [{ port: 65_536 }, /port must be an integer/],
    [{ maxMemory: 1 }, /Unknown option 'maxMemory'/],
    [{ requirepass: null }, /requirepass must be a string/],
    [{ instance: { port: 1 } }, /instance cannot be an object. Options are not nested/],
    [{ daemonize: true }, /daemonize cannot/],
    [{ standalone: false }, /standalone cannot/],
    [{ 'raft.standalone-port': 0 }, /standalone-port cannot be 0/],
    [{ nodes: 3, 'raft.id': 1 }, /raft.id cannot be set for several/],
    [{ user: 'a >"secret' }, /^user has unbalanced quotes/],
    [{ password: 'x' }, /Unknown option 'password'. Use requirepass/],
    [{ groups: 0 }, /groups must be/],
    [{ groups: 2, pidfile: 'pid' }, /cannot share the pidfile/],
    [{ groups: 2, 'raft.slot-config': '0:9' }, /slot-config cannot be set/],
    [{ supervised: 'systemd' }, /supervised cannot/],
    [{ nodes: 3, 'http-port': 65_534 }, /http-port 65534 is too high/],
    [{ nodes: 3, port: 6002, 'http-port': 6000 }, /port and http-port both need port 6002/],
  ];
  for (const [options, message] of cases)
    t.throws(() => readOptions(options as StartOptions), { code: 'BAD_CONFIG', message });
});
