import t from 'tap';
import { isError } from '../../../src/resp/reply.ts';
import { pipeline, threeGroups } from './three-groups.ts';

const ADD_JOB =
  "return redis.call('hset', 'job:' .. redis.call('incr', KEYS[1]), 'at', redis.call('lpush', KEYS[2], 1))";
/** They all meet on three slots. */
const LOADS = [
  ['BRPOP', '{a}q', '{b}q', '{c}q', '0.2'],
  ['BRPOP', '{c}q', '{a}q', '{b}q', '0.2'],
  ['EVAL', ADD_JOB, '2', '{a}id', '{c}q'],
  ['EVAL', ADD_JOB, '2', '{a}id', '{b}q'],
  ['MSET', 'a', '1', 'b', '1', 'c', '1'],
  ['MGET', 'a', 'b', 'c'],
  ['RPOPLPUSH', '{b}q', '{a}q'],
  ['INCR', 'c'],
  ['FLUSHDB'],
];

/** Returns what measures the longest wait of any client around a disturbance. */
function busy(t, { s, follower }) {
  const address = { ...follower().address, port: 6400 };
  const errors = [];
  const sentAt = [];
  let longest = 0;
  for (const [i, words] of LOADS.entries()) {
    const client = s.client({ address });
    const next = () => {
      sentAt[i] = s.simulation.now;
      client.send(words, (outcome) => {
        longest = Math.max(longest, s.simulation.now - sentAt[i]);
        if (outcome.kind !== 'reply' || isError(outcome.reply)) errors.push([words[0], outcome]);
        next();
      });
    };
    next();
  }
  return (disturb) => {
    longest = 0;
    disturb();
    const end = s.simulation.now;
    do s.pass(100);
    while (Math.min(...sentAt) < end + 100);
    t.same(errors.splice(0), []);
    return longest;
  };
}

t.test('no command starves, at rest or while slots move', async (t) => {
  const cluster = threeGroups(1, [2, 1, 1]);
  const { s } = cluster;
  const longestWait = busy(t, cluster);
  const waits = [
    longestWait(() => s.pass(500)),
    longestWait(() => t.equal(s.move(0, 1, '3000-4000'), 'OK')),
    longestWait(() => t.equal(s.move(2, 0, '10923-16383'), 'OK')),
  ];
  t.ok(Math.max(...waits) < 1000, `longest waits: ${waits}`);
});

t.test('a dead leader costs little more than its election', async (t) => {
  const cluster = threeGroups(2, [3, 3, 3]);
  const { s } = cluster;
  const longestWait = busy(t, cluster);
  s.pass(300);
  for (const group of [2, 1, 0]) {
    let election = 0;
    const wait = longestWait(() => {
      const start = s.simulation.now;
      s.leader(group).crash('kill');
      s.leader(group);
      election = s.simulation.now - start;
    });
    t.ok(wait < election + 1000, `waited ${wait} ms for an election of ${election} ms`);
  }
});

t.test('idle workers do not hold up a producer', async (t) => {
  const { s, connect, until } = threeGroups(3, [1, 1, 1]);
  const jobs = [];
  for (let i = 0; i < 90; i++) {
    const worker = s.client({ address: { ...s.nodes[i % 3].address, port: 6400 } });
    const next = () =>
      worker.send(['BRPOP', 'a', 'b', 'c', '0'], ({ reply }) => {
        jobs.push(Number(reply[1]));
        next();
      });
    next();
  }
  s.pass(500);
  const entries = () => s.nodes.reduce((sum, { server }) => sum + server.node.replica.applied, 0);
  const before = entries();
  const numbers = Array.from({ length: 150 }, (_, i) => i);
  pipeline(
    connect(),
    numbers.map((i) => ['LPUSH', 'abc'[i % 3], i]),
  );
  until(() => jobs.length === numbers.length);
  t.same(
    jobs.sort((a, b) => a - b),
    numbers,
  );
  const perJob = (entries() - before) / numbers.length;
  t.ok(perJob < 20, `${perJob} entries for each job`);
});

t.test('a flush outlasts a series of moves that is longer than its timeout', async (t) => {
  const { s, connect } = threeGroups(1, [1, 1, 1], ['--raft.proxy-response-timeout', '200']);
  const client = connect(s.leader(2));
  const { network } = s.simulation;
  // Its node's slot map is always out of date.
  for (const i of [0, 1]) {
    const latency = { ...network.options.latency, minimum: 10 };
    network.setLatency(s.leader(i).machine.name, s.leader(2).machine.name, latency);
  }
  const start = s.simulation.now;
  for (let slot = 0; s.simulation.now < start + 500; slot++) {
    s.move(0, 1, slot);
    if (slot === 5) client.send('FLUSHDB');
  }
  t.equal(client.next(), 'OK');
});

t.test('the line for a slot that moves away does not take turns to learn of it', async (t) => {
  const { s, connect, ledger, until } = threeGroups(1, [1, 1, 1]);
  const { network } = s.simulation;
  const latency = { ...network.options.latency, minimum: 15 };
  network.setLatency(s.leader(0).machine.name, s.leader(2).machine.name, latency);
  const clients = Array.from({ length: 40 }, () => connect());
  for (const client of clients) client.send('MSET', 'c', 1, 'a', 1);
  until(() => ledger(1).hasLocks);
  s.pass(100);
  const { server } = s.leader(1);
  t.ok(server.status.read().sharding.crossGroup.waiting > 30);
  const before = server.node.replica.applied;
  t.equal(s.move(1, 2, s.call(s.leader(1), 'CLUSTER', 'KEYSLOT', 'c')), 'OK');
  for (const client of clients) t.equal(client.next(), 'OK');
  const entries = server.node.replica.applied - before;
  t.ok(entries < 20, `${entries} entries`);
});
