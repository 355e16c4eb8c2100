import t from 'tap';
import { Prng } from '../../src/base/prng.ts';
import type { Fault, Ground } from './faults/fault.ts';
import { partitions } from './faults/partitions.ts';
import { processFaults } from './faults/processes.ts';
import type { Hosts } from './hosts/hosts.ts';
import { LinkTroubles } from './links.ts';
import { Nemesis } from './nemesis.ts';
import type { Node } from './systems/node.ts';

const nothing = async (): Promise<never> => {
  throw new Error('not here');
};

/** Nodes that refuse every order. */
function ground(): Ground {
  const node = { name: 'n1', order: nothing } as unknown as Node;
  return {
    random: new Prng(1, 0),
    nodes: [node],
    links: new LinkTroubles({ shape: () => {} } as unknown as Hosts),
    leader: async () => node,
    loseClients: () => 0,
    promote: nothing,
    recover: async () => {},
    expel: nothing,
    join: nothing,
    wipe: nothing,
    readmit: async () => {},
    folder: '',
  };
}

/** Lets one fault begin and end. */
async function rage(fault: Fault): Promise<Nemesis> {
  let time = 0;
  const nemesis = new Nemesis(ground(), [fault], () => time++, { time: 1, every: null });
  await nemesis.rage(() => time > 0);
  return nemesis;
}

t.test('a fault that happened has a time', async (t) => {
  const { spans, problems } = await rage({
    name: 'flood',
    about: '',
    begin: async () => ({ detail: 'n1', end: () => {} }),
  });
  t.match(spans, [{ name: 'flood', detail: 'n1' }]);
  t.equal(problems.size, 0);
});

t.test('a fault that every node refused has not happened', async (t) => {
  for (const name of ['transfer', 'elections', 'snapshots', 'members']) {
    const fault = processFaults.find((one) => one.name === name);
    if (fault === undefined) throw new Error(`there is no ${name}`);
    const { spans, problems } = await rage(fault);
    t.same(spans, []);
    t.same([...problems], [`${name}: not here`]);
  }
});

t.test('a partition of too few nodes has not happened', async (t) => {
  for (const fault of partitions.filter(({ system }) => system === undefined)) {
    const { spans, problems } = await rage(fault);
    t.same(spans, [], fault.name);
    t.match([...problems], [/too few nodes/]);
  }
});

t.test('a short run has several faults', async (t) => {
  const fault: Fault = {
    name: 'flood',
    about: '',
    begin: async () => ({ detail: '', end: () => {} }),
  };
  const time = 12_000;
  let now = 0;
  // Time passes faster than ours.
  const nemesis = new Nemesis(ground(), [fault], () => (now += 500), { time, every: null });
  await nemesis.rage(() => now > time);
  t.ok(nemesis.spans.length >= 2, `${nemesis.spans.length} faults`);
  for (const { start, end } of nemesis.spans) t.ok(end - start < time / 2);
});

t.test('kinds take turns, and a fault that fails may still have disturbed', async (t) => {
  const names = ['cut-1', 'cut-2', 'cut-3', 'cut-4', 'cut-5', 'flood', 'fire'];
  const faults = names.map((name) => ({ name, about: '', begin: nothing }));
  let now = 0;
  const nemesis = new Nemesis(ground(), faults, () => (now += 5000), { time: 1e6, every: null });
  const rounds = () => new Set(nemesis.disturbances.map(({ start }) => start)).size;
  await nemesis.rage(() => rounds() >= 3);
  t.same(nemesis.spans, []);
  const kinds = new Set(nemesis.disturbances.map(({ name }) => name.split('-')[0]));
  t.same([...kinds].sort(), ['cut', 'fire', 'flood']);
});
