/** What MONITOR, the slow log, INFO and the server's log show of commands. */
import t from 'tap';
import { Simulation } from '../machine/sim-world.ts';
import { pass, scene } from '../scene.ts';
import { SimCluster } from '../sim-cluster.ts';
import { Listener } from './listener.ts';

/** The commands in a node's slow log with their clients' names, oldest first; empties it. */
function slowLog(operator: Listener): string[] {
  const [rows] = operator.send('SLOWLOG GET -1', 'SLOWLOG RESET') as [unknown[][]];
  const lines = rows.map((row) => `${row[5]}: ${(row[3] as string[]).join(' ')}`);
  return lines.filter((line) => !/SLOWLOG|RAFT\.PEER/.test(line)).reverse();
}

for (const where of ['leader', 'follower']) {
  t.test(`MONITOR at a ${where} shows scripts and transactions as they run`, async (t) => {
    const { cluster, leader, followers } = scene(1);
    const node = where === 'leader' ? leader : followers[0];
    const [monitor, client] = [new Listener(cluster, node), new Listener(cluster, node)];
    t.strictSame([...monitor.send('MONITOR'), ...monitor.send('RESET')], ['OK', 'RESET']);
    const pinging = new Listener(cluster, node);
    const [, pong] = pinging.send('MONITOR', 'PING', 'CLIENT REPLY OFF', 'QUIT');
    t.equal(pong, 'PONG', 'the reply comes before the line');
    pinging.close();
    // It waits from here on, so each line is taken for the reply to one of these.
    monitor.send('MONITOR', ...Array.from({ length: 20 }, () => 'BLPOP nothing 0'));
    client.send("EVAL redis.call('set','k','v') 0");
    client.send('SELECT 2', "EVAL_RO redis.call('get','auth') 0");
    client.send('MULTI', 'DEL a', 'DISCARD', 'MULTI', 'DEL b', 'EXEC');
    t.strictSame(
      monitor.send().map((line) => String(line).replace(/^\S+ | \S+:\d+|"/g, '')),
      [
        "[0] EVAL redis.call('set','k','v') 0",
        '[0 lua] set k v',
        '[2] SELECT 2',
        "[2] EVAL_RO redis.call('get','auth') 0",
        '[2 lua] get auth',
        '[2] MULTI',
        '[2] DISCARD',
        '[2] MULTI',
        '[2] DEL b',
        '[2] EXEC',
      ],
    );
  });

  t.test(`the slow log of a ${where} has each command once, as it was sent`, async (t) => {
    const { cluster, leader, followers } = scene(2);
    const node = where === 'leader' ? leader : followers[0];
    const [operator, client] = [new Listener(cluster, node), new Listener(cluster, node)];
    client.send('ACL SETUSER ann on nopass ~? +@all', 'AUTH ann x', 'CLIENT SETNAME me');
    operator.send('CONFIG SET slowlog-log-slower-than 0', 'SLOWLOG RESET');
    client.send('GeT k', 'sEt k v', 'ZRANGE z (1 +inf byscore');
    client.send('MULTI', 'Incr n', "EVAL redis.call('Get','n') 0", 'EXEC');
    t.strictSame(slowLog(operator), [
      'me: GeT k',
      'me: sEt k v',
      'me: ZRANGE z (1 +inf byscore',
      'me: MULTI',
      'me: Incr n',
      'me: Get n',
      "me: EVAL redis.call('Get','n') 0",
    ]);
    client.send('BLPOP q 0');
    t.strictSame(slowLog(operator), []);
    operator.send('RPUSH q a');
    t.strictSame(slowLog(operator).sort(), [': RPUSH q a', 'me: BLPOP q 0']);
    client.send('BLPOP q 0.01');
    pass(cluster, 500);
    t.strictSame(slowLog(operator), ['me: BLPOP q 0.01']);
    t.match(operator.info('cmdstat_blpop'), [/^calls=2,.*failed_calls=0$/]);
  });
}

t.test('redis.log writes one clean line, not again on replay, and not without end', async (t) => {
  const lines: string[] = [];
  const simulation = new Simulation({ seed: 3, log: (_machine, line) => lines.push(line) });
  const cluster = new SimCluster(simulation, 1);
  cluster.form();
  const client = cluster.client();
  cluster.ask(client, [
    'EVAL',
    'redis.log(3, ARGV[1]) redis.log(0, "hello")',
    '0',
    'hello\n\x1b[2J',
  ]);
  cluster.node(0).crash('kill');
  cluster.node(0).restart();
  pass(cluster, 3000);
  for (let i = 0; i < 30; i++)
    cluster.ask(client, ['EVAL', 'for i=1,50 do redis.log(2,"flood") end', '0']);
  const having = (text: string): string[] => lines.filter((line) => line.includes(text));
  t.strictSame(
    having('hello').map((line) => line.split(' # ')[1]),
    ['hello ?[2J'],
  );
  t.strictSame([having('flood').length, having('Dropping redis.log').length], [1000, 1]);
});

t.test('the error of a script adds no structure to INFO', async (t) => {
  const { cluster, leader, followers } = scene(4);
  for (const node of [leader, followers[0]]) {
    const client = new Listener(cluster, node);
    client.send('CONFIG RESETSTAT');
    for (const text of ['A\r\nrole:evil\r\nB x', 'a:b#c x', `${'L'.repeat(99)} x`]) {
      client.send(['EVAL', 'return {err=ARGV[1]}', '0', text]);
    }
    t.strictSame(client.send('INFO errorstats'), [
      '# Errorstats\r\nerrorstat_A:count=1\r\nerrorstat_a_b_c:count=1\r\nerrorstat_ERR:count=1\r\n',
    ]);
  }
});

t.test('INFO has the figures that exporters read, and RESETSTAT resets its counters', async (t) => {
  const { cluster, leader } = scene(5);
  const client = new Listener(cluster, leader);
  client.send(
    ['SCRIPT', 'LOAD', 'return 1'],
    ['FUNCTION', 'LOAD', "#!lua name=l\nredis.register_function('f', function() end)"],
    ['SADD', 's', ...Array.from({ length: 200 }, (_, i) => `m${i}`)],
    'SETRANGE big 100000 x',
    'SET small 1',
    'UNLINK s small',
    'GET nothing',
    'WATCH a b',
    'AUTH nobody x',
  );
  t.strictSame(
    client.info(
      'number_of_cached_scripts',
      'number_of_functions',
      'number_of_libraries',
      'total_watched_keys',
    ),
    ['1', '1', '1', '2'],
  );
  const sizes = client.info('used_memory_dataset', 'used_memory_lua', 'used_memory_vm_functions');
  for (const size of sizes) t.ok(Number(size) > 10_000 && Number(size) < 250_000, `${size}`);
  const counters = ['lazyfreed_objects', 'keyspace_misses', 'acl_access_denied_auth'];
  t.strictSame(client.info(...counters), ['1', '1', '1']);
  client.send('CONFIG RESETSTAT');
  t.strictSame(client.info(...counters), ['0', '0', '0']);
});

t.test('INFO sees the writes before it in a pipeline, and not those after it', async (t) => {
  const { cluster, leader } = scene(6);
  const [, info, last] = new Listener(cluster, leader).send('SET a 1', 'INFO keyspace', 'SET b 1');
  t.match(info, /db0:keys=1,/);
  t.equal(last, 'OK');
});
