import { setTimeout as sleep } from 'node:timers/promises';
import type { Node } from '../systems/node.ts';
import { type Fault, type Ground, majority, namesOf, type Ongoing, pick, some } from './fault.ts';

async function kill(nodes: readonly Node[]): Promise<Ongoing> {
  await Promise.all(nodes.map((node) => node.stop('SIGKILL')));
  return {
    detail: namesOf(nodes),
    end: async () => {
      await Promise.all(nodes.map((node) => node.start()));
    },
  };
}

function pause(nodes: readonly Node[]): Ongoing {
  for (const node of nodes) node.pause();
  if (!nodes.some(({ isPaused }) => isPaused)) throw new Error('they were down already');
  return {
    detail: namesOf(nodes),
    end: () => {
      for (const node of nodes) node.proceed();
    },
  };
}

/** Until the next command of this kind is of use. */
const BETWEEN = 300;

/** Repeats something until the fault ends. What has never worked has not happened. */
function again(act: () => Promise<unknown>): Ongoing {
  let isOver = false;
  let hasWorked = false;
  let problem: unknown;
  const done = (async () => {
    while (!isOver) {
      try {
        await act();
        hasWorked = true;
      } catch (error) {
        problem = error;
      }
      await sleep(BETWEEN);
    }
  })();
  return {
    detail: '',
    end: async () => {
      isOver = true;
      await done;
      if (!hasWorked) throw problem;
    },
  };
}

/** Rejects if no node obeys. */
async function orderAll(nodes: readonly Node[], ...words: readonly string[]): Promise<void> {
  const results = await Promise.allSettled(nodes.map((node) => node.order(...words)));
  const refusals = results.flatMap((one) => (one.status === 'rejected' ? [one.reason] : []));
  if (refusals.length === nodes.length) throw refusals[0];
}

async function restartAll(nodes: readonly Node[]): Promise<void> {
  for (const node of nodes) {
    await node.stop('SIGTERM');
    await node.start();
  }
}

async function renew(ground: Ground, node: Node): Promise<void> {
  await ground.expel(node);
  await node.start();
  await ground.join(node);
}

export const processFaults: readonly Fault[] = [
  {
    name: 'kill-one',
    about: 'kill -9 of a node',
    begin: ({ random, nodes }) => kill([pick(random, nodes)]),
  },
  {
    name: 'kill-leader',
    about: 'kill -9 of the leader',
    begin: async ({ leader }) => kill([await leader()]),
  },
  {
    name: 'kill-coordinator',
    about: 'kill -9 of a node or gateway that has clients (GROUPS=2 or more)',
    isSharded: true,
    begin: async ({ random, coordinators }) => kill([pick(random, coordinators())]),
  },
  {
    name: 'kill-majority',
    about: 'kill -9 of a majority at the same moment',
    begin: ({ random, nodes }) => kill(some(random, nodes, majority(nodes))),
  },
  {
    name: 'kill-all',
    about: 'kill -9 of all nodes at the same moment',
    begin: ({ nodes }) => kill(nodes),
  },
  {
    name: 'pause-leader',
    about: 'the leader stands still (SIGSTOP) and goes on later as if nothing had been',
    begin: async ({ leader }) => pause([await leader()]),
  },
  {
    name: 'pause-majority',
    about: 'a majority stands still',
    begin: async ({ random, nodes }) => pause(some(random, nodes, majority(nodes))),
  },
  {
    name: 'restart',
    about: 'one node after the other is stopped and started (SIGTERM), as for an update',
    async begin({ nodes }) {
      const done = restartAll(nodes);
      return { detail: 'all, in turn', end: () => done };
    },
  },
  {
    name: 'transfer',
    about: 'leadership is handed over again and again',
    system: 'balsa',
    begin: async ({ leader }) => again(async () => (await leader()).order('RAFT.TRANSFER_LEADER')),
  },
  {
    name: 'elections',
    about: 'several nodes stand for election at the same moment, again and again',
    system: 'balsa',
    begin: async ({ nodes }) => again(() => orderAll(nodes, 'RAFT.TIMEOUT_NOW')),
  },
  {
    name: 'snapshots',
    about: 'all nodes write snapshots and cut their logs again and again',
    system: 'balsa',
    begin: async ({ nodes }) => again(() => orderAll(nodes, 'RAFT.DEBUG', 'COMPACT')),
  },
  {
    name: 'members',
    about: 'nodes are taken out, lose their data and join again, one after the other',
    system: 'balsa',
    begin: async (ground) => again(() => renew(ground, pick(ground.random, ground.nodes))),
  },
  {
    name: 'members-wipe',
    about: 'a node dies with its disk, and an empty one replaces it at its address',
    system: 'balsa',
    async begin({ random, nodes, wipe }) {
      const node = pick(random, nodes);
      await wipe(node);
      return { detail: node.name, end: () => node.start() };
    },
  },
  {
    name: 'moves',
    about: 'slots move between groups again and again (GROUPS=2 or more)',
    system: 'balsa',
    isSharded: true,
    begin: async ({ move }) => again(move),
  },
  {
    name: 'moves-kill',
    about: 'the same, and kill -9 of a leader in the middle',
    system: 'balsa',
    isSharded: true,
    async begin({ move, leader, random }) {
      const moving = again(move);
      await sleep(BETWEEN + random.below(BETWEEN));
      const killed = await kill([await leader()]);
      return { detail: killed.detail, end: () => Promise.resolve(killed.end()).then(moving.end) };
    },
  },
  {
    name: 'clients',
    about: 'clients die, whatever they were waiting for',
    begin: async ({ loseClients }) => again(async () => loseClients()),
  },
];
