/** A bank on real processes, with two standbys and an archive that were each given one address. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Redis } from 'ioredis';
import { inCheckout } from '../../checkout.ts';
import { admin } from '../../support/admin-fixture.ts';
import { launch } from '../../support/launch.ts';
import { eventually, OWN_STANDALONE_PORT, RealCluster } from '../../support/real-cluster.ts';
import { RealGroups } from '../sharding/real-groups.ts';

export const STANDALONE = [OWN_STANDALONE_PORT];
export const TOTAL = 30_000;
const ACCOUNTS = Array.from({ length: 30 }, (_, i) => `account:${i}`);
const PATIENCE = 90_000;

export const addressOf = ({ port }) => `127.0.0.1:${port}`;
const anyOf = (items) => items[Math.floor(Math.random() * items.length)];
const sumOf = (values) => values.reduce((sum, value) => sum + Number(value), 0);

export function startArchive(node, folder, ...options) {
  const words = ['follow', '--from', addressOf(node), '--archive', folder, ...options];
  return launch([process.execPath, inCheckout('bin/balsa-admin'), ...words]);
}

/** Waits until the node has a cut that is later than now. */
export function caughtUp(node) {
  const since = Date.now();
  const isLater = async () => {
    const now = Date.now();
    const age = Number((await node.info('replication'))['source_cut_age_seconds']);
    return now - 1000 * age > since + 100 || undefined;
  };
  return eventually('the standby has caught up', isLater, PATIENCE);
}

async function must(...words) {
  const { status, out, error } = await admin(words);
  if (status !== 0) throw new Error(`balsa-admin ${words.join(' ')}: ${out}${error}`);
}

export class Drill {
  transfers = 0;
  /** The sums that reads of the standbys have found. */
  reads = [];
  #clients = [];
  #owned = [];
  #loops = [];
  #isRunning = true;

  /** `size`: the members of each group of the source. */
  async start(size) {
    const starts = [
      RealCluster.start(size, STANDALONE),
      RealCluster.unformed(2 * size, [...STANDALONE, '--cluster-enabled', 'yes']),
      RealCluster.start(1, STANDALONE),
      RealGroups.start(2, 1, STANDALONE),
    ];
    this.#owned = await Promise.all(starts);
    [this.first, this.added, ...this.standbys] = this.#owned;
    this.source = [...this.first.nodes, ...this.added.nodes];
    this.folder = `${this.first.folder}/archive`;
    await this.#connect(this.source[0]).mset(
      ACCOUNTS.flatMap((key) => [key, TOTAL / ACCOUNTS.length]),
    );
    this.#owned.unshift(startArchive(this.source[0], this.folder));
    await this.follow();
    for (let i = 0; i < 4; i++)
      this.#repeat(this.first.nodes[i % size], (client) => this.#transfer(client));
    for (const { nodes } of this.standbys)
      this.#repeat(nodes.at(-1), async (client) =>
        this.reads.push(sumOf(await client.mget(ACCOUNTS))),
      );
  }

  async follow() {
    for (const { nodes } of this.standbys)
      await this.#connect(nodes[0]).replicaof('127.0.0.1', this.source[0].port);
    await this.catchUp();
  }

  catchUp() {
    return Promise.all(this.standbys.map(({ nodes }) => caughtUp(nodes[0])));
  }

  grow() {
    return must(
      'cluster',
      'balance',
      addressOf(this.source[0]),
      ...this.added.nodes.map(addressOf),
    );
  }

  async shrink() {
    const { state } = JSON.parse(String(await this.source.at(-1).call('RAFT.SLOTS', 'STATE')));
    await must('cluster', 'remove', addressOf(this.source[0]), state.self);
  }

  async restart(node) {
    await node.stop('SIGKILL');
    await sleep(1500);
    await node.start();
    await this.catchUp();
  }

  /** Kills all nodes of the source at once. Returns the sums of the promoted standbys. */
  async loseSource() {
    await Promise.all(this.source.map((node) => node.stop('SIGKILL')));
    const sums = [];
    for (const { nodes } of this.standbys) {
      const client = this.#connect(nodes.at(-1));
      await client.replicaof('NO', 'ONE');
      await client.multi().incr(ACCOUNTS[0]).decr(ACCOUNTS[2]).exec();
      sums.push(sumOf(await client.mget(ACCOUNTS)));
    }
    return sums;
  }

  /** Restores the archive into a promoted standby. `until`: in ms since the epoch. */
  async restoredSum(until) {
    const [node] = anyOf(this.standbys).nodes;
    await must(
      'import',
      '--to',
      addressOf(node),
      '--replace',
      '--until',
      `${Math.floor(until / 1000)}`,
      this.folder,
    );
    return sumOf(await this.#connect(node).mget(ACCOUNTS));
  }

  async stopClients() {
    this.#isRunning = false;
    await Promise.all(this.#loops);
  }

  async stop() {
    await this.stopClients();
    for (const client of this.#clients) client.disconnect();
    for (const one of this.#owned) await one.stop();
  }

  async #transfer(client) {
    await client.multi().decrby(anyOf(ACCOUNTS), 7).incrby(anyOf(ACCOUNTS), 7).exec();
    this.transfers++;
  }

  #connect({ standalonePort }) {
    const options = { maxRetriesPerRequest: 0, enableReadyCheck: false, retryStrategy: () => 100 };
    const client = new Redis(standalonePort, '127.0.0.1', options).on('error', () => {});
    this.#clients.push(client);
    return client;
  }

  /** Errors are expected while nodes are down or load. */
  #repeat(node, work) {
    const client = this.#connect(node);
    const loop = async () => {
      for (; this.#isRunning; await sleep(20)) await work(client).catch(() => {});
    };
    this.#loops.push(loop());
  }
}
