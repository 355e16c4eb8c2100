import t from 'tap';
import { launch } from '../../src/config/launch.ts';
import type { StartOptions } from '../../src/library/api.ts';
import { choosePorts, commandLine, readOptions } from '../../src/library/options.ts';

/** The configuration that each node reads from its command line. Free ports count up from 7001. */
async function configsOf(options: StartOptions) {
  const plan = readOptions(options);
  let free = 7000;
  const all = await choosePorts(plan, { take: async () => ++free });
  return all.map((own) => {
    const started = launch(commandLine(plan, '/data', own, all), () => '');
    if (started.kind !== 'run') throw new Error(JSON.stringify(started));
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

t.test('options that cannot work are refused by name', async (t) => {
  const cases: [unknown, RegExp][] = [
    ['/data', /takes an object/],
    [{ nodes: 0 }, /nodes must be/],
    [{ nodes: '3' }, /nodes must be/],
    [{ dir: '' }, /dir must be a path/],
    [{ port: 65_536 }, /port must be an integer/],
    [{ maxMemory: 1 }, /Unknown option 'maxMemory'/],
    [{ requirepass: null }, /requirepass must be a string/],
    [{ daemonize: true }, /daemonize cannot/],
    [{ standalone: false }, /standalone cannot/],
    [{ 'raft.standalone-port': 0 }, /standalone-port cannot be 0/],
    [{ nodes: 3, 'raft.id': 1 }, /raft.id cannot be set for several/],
    [{ nodes: 3, unixsocket: '/run/s' }, /cannot share the unixsocket/],
  ];
  for (const [options, message] of cases)
    t.throws(() => readOptions(options as StartOptions), { code: 'BAD_CONFIG', message });
});
