import t from 'tap';
import { formed, send } from '../../support/sent.ts';

const ALL = ['--slowlog-log-slower-than', '0'];

t.test('the slow log has the words and the client of each command', async (t) => {
  const { simulation, cluster, leader } = formed(11, 1, ALL);
  const client = cluster.client([leader.address]);
  for (const words of [
    ['SLOWLOG', 'RESET'],
    ['CLIENT', 'SETNAME', 'me'],
    ['RPUSH', 'l', 'a', 'b'],
    ['LRANGE', 'l', '0', '-1'],
  ]) {
    cluster.ask(client, words);
  }
  const log = send(client, 'SLOWLOG', 'GET', '2');
  const length = send(client, 'SLOWLOG', 'LEN');
  simulation.run(simulation.now + 50);
  t.match(
    log.text,
    /^\d+,\d+,\d+,LRANGE,l,0,-1,[^,]+:\d+,me,\d+,\d+,\d+,RPUSH,l,a,b,[^,]+:\d+,me$/,
  );
  t.equal(Number(length.text), 5);
});

t.test('a follower has its own', async (t) => {
  const { simulation, cluster, leader, followers } = formed(12, 3, ALL);
  cluster.ask(cluster.client([leader.address]), ['SET', 'k', 'v']);
  simulation.run(simulation.now + 1000);
  const commands = followers[0]?.server?.statistics.observer.slowLog.commands ?? [];
  t.match(
    commands.find(({ words }) => words[0] === 'SET'),
    { words: ['SET', 'k', 'v'], address: '?:0', clientName: '' },
  );
});

t.test(
  'INFO commandstats counts calls, failures and refusals, and RESETSTAT ends that',
  async (t) => {
    const { simulation, cluster, leader } = formed(13, 1);
    const client = cluster.client([leader.address]);
    const sent = [
      send(client, 'SET', 'k', 'v'),
      send(client, 'SET', 'k', 'v', 'NONSENSE'),
      send(client, 'SET', 'k'),
      send(client, 'LPUSH', 'k', 'v'),
      send(client, 'MULTI'),
      send(client, 'INCR', 'n'),
      send(client, 'EXEC'),
    ];
    simulation.run(simulation.now + 100);
    t.equal(sent.at(-1)?.text, '1');
    const before = send(client, 'INFO', 'commandstats');
    send(client, 'CONFIG', 'RESETSTAT');
    const after = send(client, 'INFO', 'commandstats');
    simulation.run(simulation.now + 100);
    t.match(
      before.text,
      /cmdstat_set:calls=2,usec=\d+,usec_per_call=[\d.]+,rejected_calls=1,failed_calls=1\r/,
    );
    t.match(before.text, /cmdstat_lpush:calls=1,.*failed_calls=1\r/);
    t.match(before.text, /cmdstat_incr:calls=1,/);
    t.notMatch(after.text, /cmdstat_set/);
  },
);

t.test('MONITOR shows what clients send, but no passwords and no administration', async (t) => {
  const { simulation, cluster, leader } = formed(14, 1);
  const [monitor, client] = [cluster.client([leader.address]), cluster.client([leader.address])];
  cluster.ask(monitor, ['MONITOR']);
  // It waits from here on, so each line is taken for the reply to the next command.
  const lines = ['1', '2', '3', '4'].map((key) => send(monitor, 'BLPOP', key, '0'));
  simulation.run(simulation.now + 50);
  for (const words of [
    ['CONFIG', 'GET', 'port'],
    ['SET', 'k', 'a "b"\n'],
    ['HELLO', '2', 'AUTH', 'default', 'secret'],
    ['GET', 'k'],
  ]) {
    cluster.ask(client, words);
  }
  const shown = lines.map(({ text }) => text?.replace(/^\d+\.\d{6} \[0 [^ ]+:\d+\] /, ''));
  t.same(shown, [
    '"BLPOP" "1" "0"',
    '"SET" "k" "a \\"b\\"\\n"',
    '"HELLO" "2" "AUTH" "(redacted)" "(redacted)"',
    '"GET" "k"',
  ]);
  monitor.close();
  simulation.run(simulation.now + 50);
  cluster.ask(client, ['GET', 'k']);
  t.equal(leader.server?.statistics.observer.monitors.isOn, false);
});
