import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import {
  addLarge,
  deleteLarge,
  deleteLargeSpan,
  type Large,
  LargeBuilding,
  newLarge,
  setLarge,
} from '../../../src/keyspace/sorted-set/large.ts';
import { KeyHash } from '../../../src/keyspace/tables/key-hash.ts';
import { SEED } from '../../support/seed.ts';

const hash = new KeyHash({ high: 1, low: 2 });

function inOrder({ tree }: Large): [string, number][] {
  const pairs: [string, number][] = [];
  tree.ascend(0, tree.size, (member, score) => pairs.push([member, score]));
  return pairs;
}

function numbered({ table }: Large): string[] {
  return Array.from({ length: table.entries.count }, (_, id) => table.entries.key(id));
}

t.test('an element is in the table and in the tree', async (t) => {
  const large = newLarge(hash);
  t.ok(setLarge(large, 'a', 2));
  t.ok(setLarge(large, 'b', 1));
  t.notOk(setLarge(large, 'a', 0));
  t.same(inOrder(large), [
    ['a', 0],
    ['b', 1],
  ]);
  t.notOk(deleteLarge(large, 'c'));
  t.ok(deleteLarge(large, 'a'));
  t.same(inOrder(large), [['b', 1]]);
  t.same(numbered(large), ['b']);
});

t.test('a set built at once is like one that elements were added to', async (t) => {
  const random = new Prng(5, 5);
  const added = newLarge(hash);
  const building = new LargeBuilding(hash);
  const scores = [0, -0, 1, 2.5, -3, Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY];
  for (let i = 0; i < 3000; i++) {
    const member = `${random.below(10)}-${i}`;
    const score = random.chance(0.5) ? random.float() : (scores[random.below(7)] as number);
    addLarge(added, member, score);
    building.table.add(member, score);
  }
  const built = building.finish();
  t.equal(built.parts, undefined);
  t.same(numbered(built), numbered(added));
  t.same(
    inOrder(built).map(([member, score]) => [member, String(score), Object.is(score, -0)]),
    inOrder(added).map(([member, score]) => [member, String(score), Object.is(score, -0)]),
  );
});

t.test('nothing is built of nothing', async (t) => {
  const built = new LargeBuilding(hash).finish();
  t.same(inOrder(built), []);
  addLarge(built, 'a', 1);
  t.same(inOrder(built), [['a', 1]]);
});

function ranked({ tree }: Large, first = 0, count: number = tree.size): string[] {
  const members: string[] = [];
  tree.ascend(first, count, (member) => members.push(member));
  return members;
}

function listened(heard: number[]): Large {
  const large = newLarge(hash);
  const { entries } = large.table;
  large.listener = { beforeChange() {}, beforeRemoval: (at) => heard.push(at, entries.count) };
  return large;
}

t.test('removing a span leaves the order, numbers and reports of single removals', async (t) => {
  const random = new Prng(SEED, 1);
  const heard: [number[], number[]] = [[], []];
  const [whole, singly] = [listened(heard[0]), listened(heard[1])];
  const view = (large: Large): string => {
    const { table, tree } = large;
    const facts = ranked(large).map((member) => {
      const id = table.find(member);
      return `${member} ${id} ${tree.rank(table.entries.value(id), member)}`;
    });
    return `${tree.size} ${table.entries.count} ${table.stringBytes} ${facts}`;
  };
  for (let round = 0; round < 40; round++) {
    for (let i = round % 8 === 0 ? 8000 : random.below(200); i >= 0; i--) {
      const score = random.below(500);
      for (const large of [whole, singly]) addLarge(large, `${round}:${i}`, score);
    }
    const { size } = whole.tree;
    const first = random.chance(0.3) ? 0 : random.below(size);
    const most = random.chance(0.3) ? Math.min(3, size - first) : size - first;
    const count = random.chance(0.3) ? most : 1 + random.below(most);
    deleteLargeSpan(whole, { first, count });
    for (const member of ranked(singly, first, count)) deleteLarge(singly, member);
    t.ok(view(whole) === view(singly), `${count} of ${size} from ${first}`);
  }
  t.ok(heard[0].length > 0 && heard[0].join() === heard[1].join());
});
