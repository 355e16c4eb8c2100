/** A rolling upgrade of a sharded cluster from the previous release (`make upgrade`). */

import { setTimeout as sleep } from 'node:timers/promises';
import t from 'tap';
import { NEWEST_LEVEL } from '../../../src/base/feature-level.ts';
import {
  eventually,
  OWN_STANDALONE_PORT,
  RealCluster,
  type RealNode,
  SERVER,
} from '../../support/real-cluster.ts';
import { RespClient } from '../../support/resp-client.ts';
import { RealGroups } from '../sharding/real-groups.ts';
import { crossesGroups, levelOf, OLD, restart, skipUnlessSharding as skip } from './previous.ts';

const KEYS = Array.from({ length: 64 }, (_, i) => `list:${i}`);
const PATIENCE = 60_000;
/** A group of three, which needs nobody's help to rise, and two with hosted witnesses. */
const GROUPS = [
  { size: 3, slots: '0:5460' },
  { size: 2, slots: '5461:10922' },
  { size: 2, slots: '10923:16383' },
];

function until(what: string, node: RealNode, field: string, value: string): Promise<true> {
  const holds = async () => (await node.info('raft'))[field] === value || undefined;
  return eventually(what, holds, PATIENCE);
}

/** Returns the feature level. */
async function formOld(all: RealGroups): Promise<number> {
  for (const { size, slots } of GROUPS) {
    const group = await RealCluster.unformed(0);
    all.groups.push(group);
    for (let i = 0; i < size; i++) {
      const node = await group.newcomer([
        ...(crossesGroups ? [OWN_STANDALONE_PORT] : []),
        '--raft.follower-proxy',
        'yes',
        '--raft.slot-config',
        slots,
      ]);
      node.program = OLD;
      await node.start();
      await node.call(
        'RAFT.CLUSTER',
        ...(i === 0 ? ['INIT'] : ['JOIN', `127.0.0.1:${group.ports[0]}`]),
      );
    }
    await group.voting(size);
  }
  for (const { nodes } of all.groups.slice(1))
    await nodes[0].call('CLUSTER', 'MEET', '127.0.0.1', `${all.ports[0]}`);
  await witnessed(all);
  return levelOf(all.nodes[0]);
}

async function witnessed({ groups }: RealGroups): Promise<void> {
  for (const group of groups.slice(1))
    await until('a witness', await group.leader(), 'raft_witness_status', 'ok');
}

/** Appends to a list and to its twin in another slot, with a time to live, in a transaction or a script. */
async function appendTwice(node: RealNode, key: string, element: string, kind: number) {
  const keys = [key, `twin:${key}`];
  const steps = keys.flatMap((one) => [
    ['RPUSH', one, element],
    ['EXPIRE', one, '3600'],
  ]);
  const commands = [
    [['MULTI'], ...steps, ['EXEC']],
    [['MULTI'], ...steps, ['TTL', key], ['EXEC']],
    [['EVAL', "for i = 1, 2 do redis.call('RPUSH', KEYS[i], ARGV[1]) end", '2', ...keys, element]],
  ][kind % 3];
  const client = await RespClient.connect(node.standalonePort);
  await Promise.all(commands.map((words) => client.ok(...words))).finally(() => client.close());
}

/** Appends unique elements through every node until the returned function is called. */
function write(nodes: readonly RealNode[], restarting: ReadonlySet<RealNode>) {
  const acknowledged: string[] = [];
  const errors = new Set<string>();
  let isOver = false;
  const loops = nodes.map(async (node) => {
    for (let i = 0; !isOver; i++) {
      const hasTwin = crossesGroups && i % 5 === 0;
      const element = `${node.port}:${i}${hasTwin ? ':twin' : ''}`;
      const { process } = node;
      try {
        if (hasTwin) await appendTwice(node, KEYS[i % KEYS.length], element, i);
        else await node.call('RPUSH', KEYS[i % KEYS.length], element);
        acknowledged.push(element);
      } catch (error) {
        // Only the clients of a node that restarts may notice.
        if (!restarting.has(node) && node.process === process)
          errors.add(`${node.port}: ${error.message}`);
      }
      await sleep(20);
    }
  });
  return async () => {
    isOver = true;
    await Promise.all(loops);
    return { acknowledged, errors: [...errors] };
  };
}

t.test(
  'three groups are upgraded under writes and moves',
  { skip, timeout: 600_000 },
  async (t) => {
    const all = new RealGroups();
    t.teardown(() => all.stop());
    const oldLevel = await formOld(all);
    const restarting = new Set<RealNode>();
    const finish = write(all.nodes, restarting);
    t.teardown(finish);
    const upgrade = async (node: RealNode): Promise<void> => {
      restarting.add(node);
      await restart(node, SERVER);
      await witnessed(all);
      restarting.delete(node);
    };
    let first = 0;
    /** Slots go from each group to the next, and back the other way. */
    const moveAround = async (): Promise<void> => {
      for (const step of [1, 2]) {
        for (const from of [0, 1, 2]) {
          const base = 5461 * from + first;
          await all.move(from, (from + step) % 3, base, base + 599);
        }
        first += 600;
      }
    };
    const [three, pair, last] = all.groups;

    await upgrade(await three.follower());
    await moveAround();
    for (const node of three.nodes) if (node.program === OLD) await upgrade(node);
    await until('the rise', await three.leader(), 'raft_feature_level', `${NEWEST_LEVEL}`);
    t.equal(await levelOf(pair.nodes[0]), oldLevel, 'the other groups stay at their level');
    await moveAround();
    for (const node of [...pair.nodes, last.nodes[0]]) await upgrade(node);
    t.equal(await levelOf(last.nodes[0]), oldLevel, 'an old member holds its group back');
    await moveAround();
    await upgrade(last.nodes[1]);
    for (const node of all.nodes)
      await until('the rise', node, 'raft_feature_level', `${NEWEST_LEVEL}`);
    await moveAround();

    const { acknowledged, errors } = await finish();
    const read = (prefix) =>
      Promise.all(KEYS.map((key) => all.nodes[0].call('LRANGE', prefix + key, '0', '-1')));
    const lists = await read('');
    const twins = lists.map((list) => list.filter((element) => element.endsWith(':twin')));
    t.same(await read('twin:'), twins, 'transactions are whole, and in one order');
    const found = new Set(lists.flat());
    t.comment(`${acknowledged.length} acknowledged writes`);
    t.ok(acknowledged.length > 10 * KEYS.length);
    t.same(
      acknowledged.filter((element) => !found.has(element)),
      [],
      'nothing is lost',
    );
    t.equal(found.size, lists.flat().length, 'nothing ran twice');
    t.same(errors, [], 'clients of running nodes get no error');
    for (const group of all.groups) t.match(await group.digest(), /^[0-9a-f]{40}$/);
    for (const node of all.nodes)
      t.notMatch(node.log, /diverged|mismatch|makes no sense|invalid message/);
  },
);
