/** An idle node does little, and notices everything as soon as a busy one (src/server/node/SPEC.md). */
import t from 'tap';
import { formed, send } from '../support/sent.ts';
import { pass } from './scene.ts';
import type { SimCluster, SimNode } from './sim-cluster.ts';

/** Longer than a node needs to become idle. */
const QUIET = 5000;
/** One interval of the pulse, and a little for the network and the disk. */
const PULSE = 120;
const HEARTBEAT = 200;

const replicaOf = (node: SimNode) => node.server.node.replica;
const isIdle = (node: SimNode): boolean => replicaOf(node).idleness.isIdle;

function idle(seed: number, options: string[] = []) {
  const scene = formed(seed, 3, options);
  pass(scene.cluster, QUIET);
  scene.cluster.until('all nodes are idle', () => scene.cluster.nodes.every(isIdle), QUIET);
  return scene;
}

function timeUntil(cluster: SimCluster, isDone: () => boolean): number {
  const since = cluster.simulation.now;
  cluster.until('the awaited event', isDone);
  return cluster.simulation.now - since;
}

/** Returns the times of the node's ticks from now on. */
function recordTicks({ simulation }: SimCluster, node: SimNode): number[] {
  const times: number[] = [];
  node.server.events.tick.add(() => times.push(simulation.now));
  return times;
}

t.test(
  'an idle node runs its periodic tasks with each heartbeat, and ticks in each second',
  async (t) => {
    const { cluster, leader } = formed(1, 3);
    const client = cluster.client([leader.address]);
    cluster.ask(client, ['SET', 'k', 'v', 'EX', '3600']);
    // A read moves the heartbeats away from the checks of the quorum.
    pass(cluster, 50);
    cluster.ask(client, ['GET', 'k']);
    pass(cluster, QUIET);
    const connects = () =>
      cluster.nodes.map((node) => [...replicaOf(node).peers.all()].map((link) => link.connects));
    const before = { connects: connects(), term: replicaOf(leader).raft.term };
    const watched = cluster.nodes.map((node) => ({
      polls: t.capture(replicaOf(node).space, 'poll', replicaOf(node).space.poll),
      ticks: recordTicks(cluster, node),
    }));
    pass(cluster, 30_000);
    for (const { polls, ticks } of watched) {
      const perSecond = polls().length / 30;
      t.ok(perSecond > 4.5 && perSecond < 5.5, `periodic tasks ${perSecond} times a second`);
      t.ok(ticks.length <= 38, `${ticks.length} ticks`);
      t.ok(ticks.every((at, i) => i === 0 || at - ticks[i - 1] < 1000));
    }
    t.same({ connects: connects(), term: replicaOf(leader).raft.term }, before);
  },
);

t.test('a command brings back the ticks of its node and of the leader', async (t) => {
  const { cluster, leader, followers } = idle(2, ['--raft.follower-proxy', 'yes']);
  const client = cluster.client([followers[0].address]);
  pass(cluster, QUIET);
  const ticks = [leader, followers[0]].map((node) => recordTicks(cluster, node));
  cluster.ask(client, ['GET', 'k']);
  pass(cluster, 1000 + PULSE);
  for (const { length } of ticks) t.ok(length >= 10, `${length} ticks`);
});

t.test('a key expires in time, also if the nodes were idle before', async (t) => {
  for (const ttl of [10, 10_000, 10_050]) {
    const { cluster, leader } = idle(3);
    const { keyspace, clock } = replicaOf(leader);
    cluster.ask(cluster.client([leader.address]), ['SET', 'k', 'v', 'PX', `${ttl}`]);
    const deadline = keyspace.nextDeadline();
    if (ttl > QUIET) cluster.until('the leader is idle again', () => isIdle(leader), QUIET);
    cluster.until('the key is gone', () => keyspace.size === 0);
    t.ok(clock.read() - deadline < PULSE, `${clock.read() - deadline} ms late`);
  }
});

for (const silent of ['leader', 'follower']) {
  t.test(`the others wake one pulse after a silent ${silent} is overdue`, async (t) => {
    const { cluster, leader, followers } = idle(4);
    const [frozen, watcher] = silent === 'leader' ? [leader, followers[0]] : [followers[0], leader];
    frozen.machine.stopClock();
    cluster.simulation.network.isolate(frozen.machine.name);
    const took = timeUntil(cluster, () => !isIdle(watcher));
    t.ok(took < 2 * (HEARTBEAT + PULSE), `${took} ms`);
    pass(cluster, 3000);
    t.ok([leader, ...followers].some((node) => node !== frozen && node.leads));
    t.notOk(isIdle(watcher));
  });
}

t.test('an idle follower that has stood still does not blame its leader', async (t) => {
  const { cluster, leader, followers } = idle(5);
  const { term } = replicaOf(leader).raft;
  for (const { machine } of followers) machine.pause(1500);
  pass(cluster, QUIET);
  t.equal(cluster.leader(), leader);
  t.equal(replicaOf(leader).raft.term, term);
});

t.test('an idle follower counts raft.election-hold from the loss of its leader', async (t) => {
  const { cluster, leader, followers } = idle(6, ['--raft.election-hold', '400']);
  const { facts } = followers[0].server;
  const ticks = recordTicks(cluster, followers[0]);
  cluster.until('a tick', () => ticks.length > 0);
  pass(cluster, 600);
  for (const node of [leader, followers[1]]) node.crash('kill');
  cluster.until('the leader is missed', () => replicaOf(followers[0]).leader === 0);
  const took = timeUntil(cluster, () => !facts.clusterIsHealthy);
  t.ok(took >= 390 && took < 400 + PULSE, `${took} ms`);
});

const INDEX = 'FT.CREATE i SCHEMA n NUMERIC';
/** What keeps a leader awake: options of the nodes, and the commands of a client that stays connected. */
const WAKEFUL: Record<string, { options?: string[]; commands?: string[] }> = {
  'a blocked command': { commands: ['BLPOP list 0'] },
  'a subscriber': { commands: ['SUBSCRIBE news'] },
  'a cursor': {
    commands: [INDEX, 'HSET a n 1', 'HSET b n 2', 'FT.AGGREGATE i * LOAD 1 n WITHCURSOR COUNT 1'],
  },
  'a temporary index': { commands: ['FT.CREATE i TEMPORARY 60 SCHEMA n NUMERIC'] },
  'a save rule with changes': { options: ['--save', '3600 1'], commands: ['SET k v'] },
  'a bound on staleness': { options: ['--raft.max-staleness', '1000'] },
  'a short periodic interval': { options: ['--raft.periodic-interval', '50'] },
  'a long heartbeat interval': { options: ['--raft.request-timeout', '300'] },
};

for (const [name, { options = [], commands = [] }] of Object.entries(WAKEFUL)) {
  t.test(`with ${name} no tick is left out`, async (t) => {
    const { cluster, leader } = formed(7, 3, options);
    const client = cluster.client([leader.address]);
    for (const command of commands) send(client, ...command.split(' '));
    pass(cluster, QUIET);
    const ticks = recordTicks(cluster, leader);
    pass(cluster, 5000);
    t.ok(ticks.length >= 49, `${ticks.length} ticks`);
  });
}
