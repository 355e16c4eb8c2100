import { isDeepStrictEqual } from 'node:util';
import { Prng } from '../../../src/base/prng.ts';
import { copyVolume } from '../disks/repair/harm.ts';
import { contentOf } from '../feed/sim-replica.ts';
import { ShardedCluster } from '../groups/sharded-cluster.ts';
import { Simulation } from '../machine/sim-world.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

export const ACCOUNTS = Array.from({ length: 30 }, (_, i) => `account:${i}`);

export const sumOf = (values) => values.reduce((sum, value) => sum + Number(value ?? 0), 0);

export const keys = (prefix, count) =>
  Array.from({ length: count }, (_, i) => ['SET', `${prefix}:${i}`, 'v']);

export function restart(nodes, whileDown = () => {}) {
  for (const node of nodes) node.crash('kill');
  whileDown();
  for (const node of nodes) node.restart();
}

/** Copies the volumes of a group, and returns the function that restarts it on those copies. */
export function snapshotOf({ nodes }) {
  const copies = nodes.map(({ machine }) => copyVolume(machine.disk));
  return () =>
    restart(nodes, () => {
      for (const putBack of copies) putBack();
    });
}

/** A single group is not sharded. */
export function site(simulation, sizes, first, options = []) {
  const cluster = new ShardedCluster(simulation, [...STANDALONE, ...options], first);
  if (sizes.length > 1) return cluster.form(sizes);
  cluster.start(sizes[0]).form(`${first}`.padEnd(32, 'c'));
  return cluster;
}

/** The keys and definitions of all groups. */
export function contentOfAll({ groups }) {
  const leaders = groups.flatMap((group) => group.leader() ?? []);
  return Object.assign({}, ...leaders.map(({ server }) => contentOf(server.node.replica.keyspace)));
}

/** A source, and a standby that has yet to follow it. */
export class Sites {
  /** What all nodes have logged. */
  lines = [];
  transfers = 0;
  isBanking = false;

  constructor(seed, sourceSizes, standbySizes, options = [], standbyOptions = options) {
    const log = (...line): void => {
      this.lines.push(line.join(' '));
      if (process.env['LOG']) console.log(...line);
    };
    this.simulation = new Simulation({ seed, log });
    this.random = new Prng(seed, 1);
    this.source = site(this.simulation, sourceSizes, 0, options);
    this.standby = site(this.simulation, standbySizes, 100, standbyOptions);
  }

  connect(cluster, group = 0) {
    cluster.groups[group].until('a leader', () => cluster.groups[group].leader() != null);
    return new PlainClient(this.simulation, cluster.groups[group].leader());
  }

  /** Sends the commands to the standalone port. */
  write(...commands) {
    const client = this.connect(this.source);
    const replies = client.pipeline(commands);
    client.close();
    return replies;
  }

  follow(group = 0, { host, port } = this.source.nodes[0].address) {
    return this.connect(this.standby, group).call('REPLICAOF', host, port);
  }

  info(group = 0) {
    return this.connect(this.standby, group).info('replication');
  }

  /** Waits for the standby to have what the source has. Returns both contents. */
  compared() {
    for (let tries = 0; ; tries++) {
      this.source.pass(250);
      const both = [contentOfAll(this.standby), contentOfAll(this.source)];
      if (tries === 160 || isDeepStrictEqual(both[0], both[1])) return both;
    }
  }

  addGroup(size) {
    const group = this.source.start(size);
    this.source.link(group);
    this.source.settle();
  }

  /** Starts clients that transfer between the accounts, whose sum stays 0, while `isBanking` holds. */
  startBank(clients = 3, pause = 40) {
    const script =
      "redis.call('DECRBY', KEYS[1], ARGV[1]) return redis.call('INCRBY', KEYS[2], ARGV[1])";
    const below = (count) => this.random.uint32() % count;
    this.isBanking = true;
    for (let i = 0; i < clients; i++) {
      const addresses = this.source.nodes.map(({ address }) => ({ ...address, port: 6400 }));
      const client = this.source.groups[0].client([...addresses.slice(i), ...addresses], 3000);
      const transfer = () => {
        const pair = [ACCOUNTS[below(30)], ACCOUNTS[below(30)]];
        if (!this.isBanking) return client.close();
        client.send(['EVAL', script, '2', ...pair, `${1 + below(99)}`], ({ reply }) => {
          if (typeof reply === 'number') this.transfers++;
          this.simulation.after(below(pause), transfer);
        });
      };
      transfer();
    }
  }

  /** Reads the accounts on the standby while the bank runs. Returns the sums, which grow. */
  startAudits() {
    const sums = [];
    const addresses = this.standby.nodes.map(({ address }) => ({ ...address, port: 6400 }));
    const client = this.standby.groups[0].client(addresses.reverse(), 3000);
    const audit = () =>
      client.send(['MGET', ...ACCOUNTS], ({ reply }) => {
        if (Array.isArray(reply)) sums.push(sumOf(reply));
        if (this.isBanking) this.simulation.after(37, audit);
      });
    audit();
    return sums;
  }
}
