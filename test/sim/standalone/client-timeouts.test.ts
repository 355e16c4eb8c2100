/** Workers like Sidekiq's give up a silent connection after seconds, and open another. */
import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { SEED } from '../../support/seed.ts';
import { Sites } from '../disaster/sites.ts';
import { group } from './plain-client.ts';

const ROUNDS = Number(process.env['ROUNDS'] ?? 6);
const TIMEOUT = 7000;

/** Returns the function that polls a client, which sends one command after the other. */
function impatient({ cluster: { simulation }, connect }, node, next, heard) {
  let client = connect(node);
  let sent = null;
  return () => {
    if (client.heard.length > 0) {
      heard(sent.words, client.heard.shift());
      sent = null;
    }
    if (client.isClosed || (sent !== null && simulation.now - sent.at > TIMEOUT)) {
      client.close();
      client = connect(node);
      sent = null;
    }
    const words = sent === null ? next() : null;
    if (words === null) return;
    client.send(...words);
    sent = { words, at: simulation.now };
  };
}

for (let seed = SEED; seed < SEED + ROUNDS; seed++) {
  t.test(`no job is lost in an outage that outlasts their timeout (${seed})`, async (t) => {
    const random = new Prng(seed, 1);
    const scene = group(seed);
    const { cluster, leader, followers, pass } = scene;
    const node = seed % 3 === 0 ? leader : followers[0];
    const jobs = new Set();
    const taken = new Set();
    let [count, isOver] = [0, false];
    const pop = () => (isOver ? null : ['BRPOP', 'a', 'b', 2]);
    const push = () => (isOver ? null : ['LPUSH', random.chance(0.5) ? 'a' : 'b', ++count]);
    const clients = [
      ...[1, 2, 3].map(() =>
        impatient(scene, node, pop, (_, reply) => taken.add(Number(reply?.[1]))),
      ),
      impatient(scene, node, push, (words) => jobs.add(words[2])),
    ];
    const work = (milliseconds, step) => {
      for (
        const end = cluster.simulation.now + milliseconds;
        cluster.simulation.now < end;
        pass(step)
      )
        for (const poll of clients) poll();
    };
    work(5 + random.below(3000) / 100, 0.1);
    const outage = 17_000 + random.below(7000);
    const others = cluster.nodes.filter((other) => other !== node);
    const killed = others.filter(() => random.chance(0.5));
    for (const other of others)
      if (killed.includes(other)) other.crash('kill');
      else other.machine.pause(outage);
    work(outage, 50);
    for (const other of killed) other.restart();
    work(8000, 50);
    isOver = true;
    work(10_000, 50);
    const client = scene.connect(node);
    for (const key of ['a', 'b'])
      for (const job of client.call('LRANGE', key, 0, -1)) taken.add(Number(job));
    t.ok(jobs.size > 10, `${jobs.size} jobs`);
    t.same(
      [...jobs].filter((job) => !taken.has(job)),
      [],
    );
  });
}

for (const role of ['leader', 'follower']) {
  t.test(`pops at a ${role} take nothing long after their timeouts`, async (t) => {
    const { cluster, leader, followers, pass, connect } = group(SEED);
    const node = role === 'leader' ? leader : followers[0];
    const [producer, parked, patient, idle, ...overdue] = Array.from({ length: 9 }, () =>
      connect(node),
    );
    producer.call('RPUSH', 'a', 1, 2, 3, 4);
    producer.call('PEXPIREAT', 'a', 2 ** 42);
    parked.send('BLPOP', 'empty', 2);
    pass(100);
    const others = cluster.nodes.filter((other) => other !== node);
    for (const other of others) other.crash('kill');
    pass(3000);
    overdue[0].send('BLPOP', 'empty', 'a', 2);
    overdue[1].send('BLMOVE', 'a', 'work', 'LEFT', 'RIGHT', 2);
    overdue[2].send('BLMPOP', 2, 1, 'a', 'LEFT', 'COUNT', 9);
    for (const [i, first] of [
      ['INCR', 'n'],
      ['BLPOP', 'empty', 1],
    ].entries())
      overdue[3 + i].sendAll([first, ['BRPOP', 'a', 2]]);
    idle.send('BLPOP', 'empty', 2);
    patient.send('BLPOP', 'a', 30);
    pass(6000);
    for (const other of others) other.restart();
    t.same([patient.next(), idle.next(), parked.next()], [['a', '1'], null, null]);
    t.same(
      overdue.map((client) => client.next()),
      ['closed', 'closed', 'closed', 1, null],
    );
    t.same([overdue[3].next(), overdue[4].next()], ['closed', 'closed']);
    t.same(
      idle.pipeline([
        ['LRANGE', 'a', 0, -1],
        ['PEXPIRETIME', 'a'],
        ['EXISTS', 'work'],
      ]),
      [['2', '3', '4'], 2 ** 42, 0],
    );
  });
}

t.test('a pop that a pause has held gets its element', async (t) => {
  const { leader, followers, connect } = group(SEED);
  const worker = connect(followers[0]);
  worker.call('RPUSH', 'a', 1);
  connect(leader, leader.address.port).call('CLIENT', 'PAUSE', 25_000, 'WRITE');
  t.same(worker.call('BLPOP', 'a', 1), ['a', '1']);
});

t.test('an overdue pop takes nothing from another group', async (t) => {
  const sites = new Sites(SEED, [1, 3], [1]);
  const { source } = sites;
  sites.write(['RPUSH', 'a', 1]);
  const [idle, overdue] = [1, 2].map(() => sites.connect(source));
  const others = source.groups[1].nodes.filter((node) => !node.leads);
  for (const other of others) other.crash('kill');
  source.pass(3000);
  idle.send('BLPOP', 'foo', 2);
  overdue.send('BLPOP', 'a', 2);
  source.pass(6000);
  for (const other of others) other.restart();
  t.same([idle.next(), overdue.next(), idle.call('LLEN', 'a')], [null, 'closed', 1]);
});
