/** Clusters that a release leaves behind, killed in the middle of their work. */
import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { formatRanges } from '../../../src/slots/ranges.ts';
import { heldBy } from '../../../src/slots/state.ts';
import { everyType } from '../../redis-files/fixture.ts';
import { eventually, type RealNode } from '../../support/real-cluster.ts';
import { REDIS_7 } from '../migration/redis-process.ts';
import { CHANGES, DATA, PROGRAM_CHANGES, PROGRAMS } from './dataset.ts';
import { SETTLE_MS, send } from './release.ts';
import { at, type Site, slotFacts } from './site.ts';
import type { Values } from './values.ts';

export interface Shape {
  /** The options of each node. */
  readonly nodes: readonly (readonly string[])[];
  readonly groups: number;
  readonly skip?: string | false;
  /** Fills running, empty nodes, and returns what they hold. They are killed right afterwards. */
  write(site: Site): Promise<Values>;
  /** Starts nodes on the files of the archive. Default: all. */
  open?(site: Site): Promise<void>;
  /** Shows that the cluster works on, once its values are checked. Throws if not. */
  goOn(site: Site): Promise<void>;
}

const PATIENCE = 60_000;
const PROXY = ['--raft.follower-proxy', 'yes'];
const SMALL_LOG = ['--raft.log-max-file-size', '100kb'];

function until(what: string, holds: () => Promise<boolean>): Promise<true> {
  return eventually(what, async () => (await holds()) || undefined, PATIENCE);
}

async function hasField(
  node: RealNode,
  section: string,
  name: string,
  value: string,
): Promise<true> {
  return until(`${name} to be ${value}`, async () => (await node.info(section))[name] === value);
}

/** Two groups of two with hosted witnesses. One is moving all its slots when `isFarEnough`. */
function sharded(isFarEnough: (source: Facts, target: Facts) => boolean): Shape {
  return {
    nodes: new Array(4).fill(['--cluster-enabled', 'yes', ...PROXY]),
    groups: 2,
    async write(site) {
      const { nodes, release } = site;
      release.admin('cluster', 'create', ...nodes.slice(0, 2).map(at), '--copies', '2');
      await send(nodes[0], [...DATA, ...PROGRAMS]);
      release.admin('cluster', 'balance', ...nodes.map(at));
      for (const node of nodes) await node.call('RAFT.DEBUG', 'COMPACT');
      // Those with keys of several slots fail.
      await send(nodes[0], CHANGES, true);
      await send(nodes[0], PROGRAM_CHANGES);
      await sleep(SETTLE_MS);
      const values = await site.values(2);
      const [source, target] = await site.leaders(2);
      const [from, to] = [(await slotFacts(source)).state, (await slotFacts(target)).state];
      await target.call('CONFIG', 'SET', 'raft.log-delay-apply', '300000');
      const slots = formatRanges(heldBy(from, from.self)).split(' ');
      source.call('RAFT.SLOTS', 'MOVE', to.self, ...slots).catch(() => {});
      await until('the move', async () =>
        isFarEnough(await slotFacts(source), await slotFacts(target)),
      );
      return values;
    },
    async goOn(site) {
      for (const node of site.nodes) await hasField(node, 'raft', 'raft_witness_status', 'ok');
      const before = Object.keys((await site.values(2)).keys).sort();
      const [source, target] = await site.leaders(2);
      const [from, to] = [(await slotFacts(source)).state, (await slotFacts(target)).state];
      const [{ first, last }] = heldBy(to, to.self);
      await target.call('RAFT.SLOTS', 'MOVE', from.self, `${first}-${last}`);
      assert.deepEqual(Object.keys((await site.values(2)).keys).sort(), before);
    },
  };
}

type Facts = Awaited<ReturnType<typeof slotFacts>>;

/** The second data member has missed writes, which the witness has: some in its snapshot, some in its log. */
const witness: Shape = {
  nodes: [SMALL_LOG, SMALL_LOG, [...SMALL_LOG, '--raft.witness', 'yes']],
  groups: 1,
  async write(site) {
    const [leader, behind, third] = site.nodes;
    await leader.call('RAFT.CLUSTER', 'INIT');
    for (const node of [behind, third]) await node.call('RAFT.CLUSTER', 'JOIN', at(leader));
    await hasField(leader, 'raft', 'raft_num_voting_nodes', '3');
    await send(leader, PROGRAMS);
    await behind.stop('SIGKILL');
    await send(leader, DATA);
    await until("the witness's snapshot", async () => /Installed the snapshot/.test(third.log));
    await send(leader, [...CHANGES, ...PROGRAM_CHANGES]);
    await sleep(SETTLE_MS);
    return site.values(1);
  },
  open: (site) => site.start(site.nodes.slice(1)),
  async goOn(site) {
    await site.start(site.nodes.slice(0, 1));
    await until(
      'a write',
      async () => (await (await site.leaders(1))[0].call('SET', 'new', 'v')) !== null,
    );
  },
};

/** One node in the middle of a Redis's stream. The Redis has saved its data and its offset. */
const following: Shape = {
  nodes: [[]],
  groups: 1,
  skip: REDIS_7.skip,
  async write(site) {
    const [node] = site.nodes;
    mkdirSync(path.join(site.folder, 'source'));
    const source = await site.startSource();
    await source.run(everyType(600));
    await node.call('RAFT.CLUSTER', 'INIT');
    await node.call('REPLICAOF', '127.0.0.1', `${source.port}`);
    await hasField(node, 'replication', 'master_link_status', 'up');
    await source.run([
      ['SELECT', '3'],
      ['INCR', 'streamed'],
      ['WAIT', '1', '10000'],
    ]);
    await node.call('RAFT.DEBUG', 'COMPACT');
    await source.run([
      ['INCR', 'streamed'],
      ['WAIT', '1', '10000'],
    ]);
    await source.client.call('SHUTDOWN', 'SAVE').catch(() => {});
    return site.values(1);
  },
  async goOn(site) {
    const [node] = site.nodes;
    assert.match(String(await node.say('SET', 'k', 'v')), /READONLY/);
    const source = await site.startSource();
    await hasField(node, 'replication', 'master_link_status', 'up');
    const replies = await source.run([
      ['SELECT', '3'],
      ['INCR', 'streamed'],
      ['WAIT', '1', '10000'],
    ]);
    assert.deepEqual(replies.slice(1), ['3', '1']);
    assert.equal((await source.client.info('stats'))['sync_full'], '0', 'it goes on where it was');
    await node.call('REPLICAOF', 'NO', 'ONE');
    const client = await node.client();
    await client.ok('SELECT', '3');
    assert.equal(await client.ok('INCR', 'streamed').finally(() => client.close()), 4);
  },
};

export const SHAPES: Readonly<Record<string, Shape>> = {
  'slots-arriving': sharded((_, target) => target.state.arrivals.some(({ next }) => next > 0)),
  'slots-released': sharded((source) => source.state.departure !== null),
  witness,
  following,
};
