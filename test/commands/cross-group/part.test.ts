import t from 'tap';
import { encodeHead, PART_READ, PART_WRITE } from '../../../src/commands/cross-group/format.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Harness } from '../harness.ts';

const table = wholeTable();

/** A group with the keys a, b and c, and an index at which it has been read. */
function group() {
  const node = new Harness(table);
  node.call('MSET', 'a', '1', 'b', '2', 'c', '3');
  /** Runs a part with these commands, and returns its status. */
  const part = (head, lines: string[], terms = {}) => {
    const steps = lines
      .map((line) => line.split(' '))
      .flatMap((words) => ['0', `${words.length}`, ...words]);
    const name = head.call === 'read' ? PART_READ : PART_WRITE;
    return node.call(name, encodeHead({ id: '', ...head }, terms), '', '0', ...steps)[0];
  };
  const read = (since, ...lines) => part({ call: 'read', isShared: true, since }, lines);
  // From its first such read on, a group knows what has changed.
  read(0, 'get a');
  return { node, part, read, since: node.keyspace.index };
}

for (const change of ['SET a 9', 'SET b 9', 'DEL b', 'APPEND c x', 'SET missing 1', 'FLUSHALL']) {
  t.test(`a read across groups notices ${change}, although other keys are as before`, async (t) => {
    const { node, read, since } = group();
    const readAll = (index) => [
      read(index, 'mget a b c missing'),
      read(index, 'get a', 'get b', 'get c', 'get missing'),
    ];
    t.same(readAll(since), ['ok', 'ok']);
    node.call(...change.split(' '));
    t.same(readAll(since), ['changed', 'changed']);
    t.same(readAll(node.keyspace.index), ['ok', 'ok']);
  });
}

t.test('a change to another key does not disturb a read, but an unknown index does', async (t) => {
  const { node, read, since } = group();
  node.call('SET', 'c', '9');
  t.same([read(since, 'mget a b'), read(since + 2, 'mget a b')], ['ok', 'changed']);
});

t.test('one failing check refuses the whole part', async (t) => {
  const { node, part, since } = group();
  const decide = (...checks) =>
    part({ call: 'decide', id: '1:1:1', since }, [...checks, 'set new 1'], {
      checks: checks.length,
    });
  t.same([decide('exists x', 'exists a'), decide('exists x', 'llen a')], ['refused', 'refused']);
  t.equal(node.call('EXISTS', 'new'), 0);
  t.same([decide('exists x', 'exists y'), node.call('EXISTS', 'new')], ['ok', 1]);
});
