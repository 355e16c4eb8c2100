import type { SimNode } from '../sim-cluster.ts';
import { BY_HAND, CHANGE, compact, FILL, steps } from './crash-dataset.ts';
import type { Scenario } from './crash-points.ts';
import { putLog } from './disk-fixture.ts';
import type { Trial } from './trial.ts';

/** Snapshots are sent in chunks, with only a few under way. */
const OPTIONS = [
  ...BY_HAND,
  ...['--raft.snapshot-req-max-size', '60000', '--raft.snapshot-req-max-count', '2'],
];
const OWN_CLUSTER = 'd'.repeat(32);

function others(trial: Trial): SimNode[] {
  return trial.cluster.nodes.filter((node) => node !== trial.subject);
}

/** Bytes of a snapshot that a node has received so far. */
function received(node: SimNode): number {
  return node.server?.node.replica?.snapshots.receiver.progress?.bytes ?? 0;
}

/** Whether a leader has lost its link to some node. */
function missesOne(leader: SimNode): boolean {
  const others = leader.server?.node.replica?.raft.progress() ?? [];
  return [...others].some(({ connected }) => !connected);
}

/** Makes another node the leader, with the subject's vote. */
function elect(trial: Trial, node: SimNode): void {
  const id = node.server?.node.replica?.self ?? 0;
  const isLinked = () =>
    node.server.node.replica.peers.link(trial.subject.server.node.replica.self)?.connected === true;
  trial.until('the subject can be asked', isLinked);
  trial.ask(trial.cluster.node(0), ['RAFT.TRANSFER_LEADER', String(id)]);
  const vote = (): number => trial.subject.server?.node.replica?.raft.vote ?? 0;
  trial.until('the subject has voted', () => node.leads && vote() === id);
}

function followerTakes(title: string, breaks: readonly number[]): Scenario {
  return {
    title,
    nodes: 3,
    options: OPTIONS,
    subject: 1,
    prepare: (trial) => {
      trial.form();
      elect(trial, trial.cluster.node(2));
      trial.step(['SET', 'before', '1']);
      trial.converge();
      trial.stop(trial.subject);
      steps(trial, FILL);
      for (const node of others(trial)) compact(trial, node);
      trial.step(['SET', 'behind', 'the snapshot']);
    },
    run: (trial) => {
      const { subject, cluster, simulation } = trial;
      trial.start(subject);
      for (const bytes of breaks) {
        trial.until('some of it is there', () => received(subject) > bytes || cluster.isConverged);
        for (const node of others(trial)) {
          simulation.network.breakConnections(node.machine.name, subject.machine.name, 'both');
        }
      }
      trial.converge();
      steps(trial, [[['SET', 'after', '1']], [['HDEL', 'hash', 'field 1']]]);
      trial.converge();
      compact(trial);
    },
  };
}

const conflict: Scenario = {
  title: 'a deposed leader takes a snapshot in the place of its tail',
  nodes: 3,
  options: OPTIONS,
  prepare: (trial) => {
    trial.form();
    const { subject, cluster, simulation } = trial;
    trial.step(['SET', 'before', '1']);
    const rest = others(trial);
    simulation.network.partition([[subject.machine.name], rest.map((n) => n.machine.name)]);
    const client = cluster.client([subject.address], 0, false);
    for (let i = 0; i < 20; i++) client.send(['RPUSH', 'list', `lost ${i}`], () => {});
    trial.until('another leads', () => rest.some((node) => node.leads));
    client.close();
    steps(trial, FILL.slice(0, 2));
    // The log is kept for nodes that are connected.
    trial.until('the subject is missed', () => rest.some((node) => node.leads && missesOne(node)));
    for (const node of rest) compact(trial, node);
  },
  run: (trial) => {
    trial.simulation.network.healAll();
    trial.converge();
    trial.step(['SET', 'after', '1']);
    trial.converge();
  },
};

const sender: Scenario = {
  title: 'a leader makes a snapshot and sends it, and the next one meanwhile',
  nodes: 3,
  options: OPTIONS,
  prepare: (trial) => {
    trial.form();
    trial.step(['SET', 'before', '1']);
    trial.stop(trial.cluster.node(1));
    steps(trial, FILL);
  },
  run: (trial) => {
    const receiver = trial.cluster.node(1);
    for (const node of [trial.cluster.node(2), trial.subject]) compact(trial, node);
    trial.start(receiver);
    trial.until('some of it is there', () => received(receiver) > 0 || trial.cluster.isConverged);
    steps(trial, CHANGE);
    compact(trial);
    trial.converge();
  },
};

/** Removes members that the subject became in earlier lives and has forgotten. */
function removeForgotten(trial: Trial): void {
  const first = trial.cluster.node(0);
  const { subject } = trial;
  const self = subject.server?.node.replica?.self ?? 0;
  const members = first.server?.node.replica?.raft.configuration.members ?? [];
  for (const { id, host } of members) {
    if (host !== subject.address.host || id === self) continue;
    trial.askUntil(first, ['RAFT.NODE', 'REMOVE', String(id)], /^OK|not/);
  }
}

const joining: Scenario = {
  title: 'a new node joins by a snapshot, with a leftover one of another cluster beside it',
  nodes: 2,
  options: OPTIONS,
  subject: 1,
  prepare: (trial) => {
    const { cluster, subject } = trial;
    trial.init(cluster.node(0));
    steps(trial, FILL);
    compact(trial, cluster.node(0));
    leaveSnapshot(trial, OWN_CLUSTER);
    trial.until('it has looked', () => subject.server?.node.state === 'uninitialized');
  },
  run: (trial) => {
    trial.join(trial.subject);
    removeForgotten(trial);
    trial.until('both vote', () => trial.voters === 2);
    steps(trial, CHANGE);
    trial.converge();
  },
};

/** The subject has a snapshot of a cluster of its own, and has lost its log. */
function leaveSnapshot(trial: Trial, clusterId: string): void {
  const { subject } = trial;
  trial.init(subject, clusterId);
  trial.until('it leads', () => subject.leads);
  trial.ask(subject, ['HSET', 'leftover', 'a', '1']);
  trial.ask(subject, ['SET', 'leftover:2', 'x']);
  compact(trial);
  trial.stop(subject);
  putLog(subject, new Map());
  trial.start(subject);
}

const leftover: Scenario = {
  title: 'INIT beside a snapshot whose log is lost',
  nodes: 1,
  options: OPTIONS,
  prepare: (trial) => leaveSnapshot(trial, OWN_CLUSTER),
  run: (trial) => {
    trial.form();
    steps(trial, [[['SET', 'new', '1']], [['HSET', 'hash', 'a', '1']]]);
    compact(trial);
    trial.step(['SET', 'behind', '1']);
  },
};

const removal: Scenario = {
  title: 'a node is removed, puts its files aside, and begins a cluster of its own',
  nodes: 3,
  options: OPTIONS,
  subject: 2,
  prepare: (trial) => {
    trial.form();
    steps(trial, FILL);
    trial.converge();
    compact(trial);
    trial.step(['SET', 'behind', 'the snapshot']);
  },
  run: (trial) => {
    const { subject, cluster } = trial;
    const id = subject.server?.node.replica?.self ?? 0;
    trial.askUntil(cluster.node(0), ['RAFT.NODE', 'REMOVE', String(id)], /^OK|not/);
    const isUp = (): boolean => subject.server?.node.state === 'uninitialized';
    trial.until('it has left', () => subject.exitCode !== null || isUp());
    if (subject.exitCode !== null) trial.start(subject);
    trial.init(subject, OWN_CLUSTER);
    trial.until('it leads', () => subject.leads);
    trial.askUntil(subject, ['SET', 'own', '1'], /^OK$/);
    compact(trial);
  },
  check: (trial) => {
    const { subject } = trial;
    for (let i = 0; i < 2; i++) {
      trial.until('it leads', () => subject.leads);
      const found = ['own', 'hash', 'behind'].map((key) => trial.ask(subject, ['TYPE', key]));
      if (found.join() !== 'string,none,none') throw new Error(found.join());
      trial.stop(subject, 'power');
      trial.start(subject);
    }
    trial.until('it leads', () => subject.leads);
  },
};

export const SNAPSHOTS: readonly Scenario[] = [
  followerTakes('a follower takes a snapshot', []),
  followerTakes('a follower takes a snapshot over links that break', [1, 90_000, 200_000]),
  conflict,
  sender,
  joining,
  leftover,
  removal,
];
