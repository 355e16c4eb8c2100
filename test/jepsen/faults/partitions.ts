import { regionOf } from '../regions.ts';
import type { Node } from '../systems/node.ts';
import { type Fault, type Ground, majority, namesOf, type Ongoing, pick, some } from './fault.ts';

const CUT = { kind: 'cut' } as const;

function without(nodes: readonly Node[], some: readonly Node[]): Node[] {
  return nodes.filter((node) => !some.includes(node));
}

function separate({ links }: Ground, one: readonly Node[], other: readonly Node[]): Ongoing {
  const ends = [links.trouble(one, other, CUT), links.trouble(other, one, CUT)];
  return {
    detail: `${namesOf(one)} | ${namesOf(other)}`,
    end: () => {
      for (const end of ends) end();
    },
  };
}

/** Cuts between nodes. Clients go on reaching all of them. */
export const partitions: readonly Fault[] = [
  {
    name: 'partition-one',
    about: 'a node is cut off from all others',
    async begin(ground) {
      const alone = [pick(ground.random, ground.nodes)];
      return separate(ground, alone, without(ground.nodes, alone));
    },
  },
  {
    name: 'partition-leader',
    about: 'the leader is cut off from all others, and its clients stay with it',
    async begin(ground) {
      const alone = [await ground.leader()];
      return separate(ground, alone, without(ground.nodes, alone));
    },
  },
  {
    name: 'partition-region',
    about: 'every third node, which is a region with REGIONS=yes, is cut off from the others',
    async begin(ground) {
      const region = regionOf(pick(ground.random, ground.nodes));
      const inside = ground.nodes.filter((node) => regionOf(node) === region);
      return separate(ground, inside, without(ground.nodes, inside));
    },
  },
  {
    name: 'partition-halves',
    about: 'a majority and a minority cannot reach each other',
    async begin(ground) {
      const many = some(ground.random, ground.nodes, majority(ground.nodes));
      return separate(ground, many, without(ground.nodes, many));
    },
  },
  {
    name: 'partition-ring',
    about: 'each node reaches a majority, and no two nodes the same one',
    async begin({ random, nodes, links }) {
      const ring = some(random, nodes, nodes.length);
      const reach = Math.floor(majority(nodes) / 2);
      const ends = ring.map((node, i) => {
        const far = ring.filter((_, k) => {
          const distance = Math.abs(i - k);
          return Math.min(distance, ring.length - distance) > reach;
        });
        return links.trouble([node], far, CUT);
      });
      return {
        detail: ring.map(({ name }) => name).join(' - '),
        end: () => {
          for (const end of ends) end();
        },
      };
    },
  },
  {
    name: 'partition-bridge',
    about: 'two halves that only one node can reach',
    async begin(ground) {
      const [bridge, ...rest] = some(ground.random, ground.nodes, ground.nodes.length);
      const half = Math.floor(rest.length / 2);
      const cut = separate(ground, rest.slice(0, half), rest.slice(half));
      return { ...cut, detail: `${cut.detail}, all reach ${bridge?.name}` };
    },
  },
  {
    name: 'partition-one-way',
    about: 'the leader is heard and does not hear, or the other way round',
    async begin({ random, nodes, links, leader }) {
      const one = [await leader()];
      const others = without(nodes, one);
      const isDeaf = random.below(2) === 0;
      const end = isDeaf ? links.trouble(others, one, CUT) : links.trouble(one, others, CUT);
      return { detail: `${namesOf(one)} is ${isDeaf ? 'deaf' : 'mute'}`, end };
    },
  },
  {
    name: 'promotion',
    about: 'the primary of a Redis is cut off, and a replica takes its place (SYSTEM=redis)',
    system: 'redis',
    async begin(ground) {
      const alone = [await ground.leader()];
      const cut = separate(ground, alone, without(ground.nodes, alone));
      const detail = await ground.promote();
      return {
        detail,
        end: async () => {
          await cut.end();
          // Clients that stayed with the old primary have written there until now.
          await ground.recover();
        },
      };
    },
  },
  {
    name: 'links-lossy',
    about: 'between all nodes a part of the packets is lost',
    async begin({ random, nodes, links }) {
      const percent = 5 + random.below(25);
      const end = links.trouble(nodes, nodes, { kind: 'lossy', percent });
      return { detail: `${percent} %`, end };
    },
  },
  {
    name: 'links-slow',
    about: 'what one node sends and gets takes long',
    async begin({ random, nodes, links }) {
      const milliseconds = 20 + random.below(300);
      const slow = [pick(random, nodes)];
      const others = without(nodes, slow);
      const trouble = { kind: 'slow', milliseconds } as const;
      const ends = [links.trouble(slow, others, trouble), links.trouble(others, slow, trouble)];
      return {
        detail: namesOf(slow),
        end: () => {
          for (const end of ends) end();
        },
      };
    },
  },
];
