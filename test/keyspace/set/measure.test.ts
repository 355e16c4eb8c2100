import t from 'tap';
import { feedMembers, memoryOfTable } from '../../../src/keyspace/set/measure.ts';
import { SetTable } from '../../../src/keyspace/set/table.ts';
import { KeyHash } from '../../../src/keyspace/tables/key-hash.ts';

function sumsOf(members: readonly string[]): number[] {
  const sums: number[] = [];
  const sink = {
    text: () => {},
    bytes: () => {},
    number: (value: number) => {
      sums.push(value);
    },
  };
  feedMembers(sink, {
    size: members.length,
    forEach: (visit) => {
      for (const member of members) visit(member);
    },
  });
  return sums;
}

t.test('members are fed as sums that do not depend on their order', async (t) => {
  t.same(sumsOf(['a', 'b', 'c']), sumsOf(['c', 'a', 'b']));
  t.notSame(sumsOf(['a', 'b']), sumsOf(['a', 'c']));
  t.notSame(sumsOf(['ab', 'c']), sumsOf(['a', 'bc']));
  t.same(sumsOf([]), [0, 0, 0]);
});

t.test('the memory of a table follows its members', async (t) => {
  const table = new SetTable(new KeyHash({ high: 1, low: 2 }));
  table.add('short');
  const before = memoryOfTable(table);
  const id = table.add('x'.repeat(1000));
  t.equal(memoryOfTable(table) - before, 1048);
  table.remove(id);
  t.equal(memoryOfTable(table), before);
});
