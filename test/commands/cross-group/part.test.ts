import t from 'tap';
import { LIMITS } from '../../../src/base/limits.ts';
import { encodeHead, PART_READ, PART_WRITE } from '../../../src/commands/cross-group/format.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { slotOfKey } from '../../../src/slots/key-slot.ts';
import { held, slots, stateWith } from '../../slots/fixture.ts';
import { Harness } from '../harness.ts';

const table = wholeTable();

/** A group with the keys a, b and c, and an index at which it has been read. */
function group() {
  const node = new Harness(table);
  node.call('MSET', 'a', '1', 'b', '2', 'c', '3');
  /** Runs a part with these commands, and returns its answer, which begins with its status. */
  const run = (head, lines: string[], terms = {}) => {
    const steps = lines
      .map((line) => line.split(' '))
      .flatMap((words) => ['0', `${words.length}`, ...words]);
    const name = head.call === 'read' ? PART_READ : PART_WRITE;
    return node.call(name, encodeHead({ id: '', ...head }, terms), '', '0', ...steps);
  };
  const part = (...args) => run(...args)[0];
  const read = (since, ...lines) => part({ call: 'read', isShared: true, since }, lines);
  // From its first such read on, a group knows what has changed.
  read(0, 'get a');
  return { node, run, part, read, since: node.keyspace.index };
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

t.test('from level 5 on, a full table of decisions stops only those with writers', async (t) => {
  const { node, part, since } = group();
  node.keyspace.setSlots(stateWith({ ranges: [held('b', 0, 16_383)] }));
  const { decisions } = LIMITS;
  t.teardown(() => Object.assign(LIMITS, { decisions }));
  Object.assign(LIMITS, { decisions: 0 });
  const decide = (writers) => part({ call: 'decide', id: 't', since, writers }, ['incr a']);
  t.same([decide(['a']), decide([])], ['busy', 'ok']);
  node.keyspace.level = 4;
  t.equal(decide([]), 'busy');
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

t.test('the prepare of a batch has the replies that its commit will have', async (t) => {
  const lines = [
    'set a 5',
    'set a 5 NX',
    'set x 5 XX',
    'set a 5 GET',
    'mset a 5 b 6',
    'msetnx a 5',
  ];
  for (const line of lines) {
    const { node, run } = group();
    node.keyspace.setSlots(stateWith({ ranges: [held('b', 0, 16_383)] }));
    const [, , replies] = run({ call: 'prepare', id: '1:1:1', home: 'a', isBatch: true }, [line]);
    t.same(replies, [group().node.call(...line.split(' '))], line);
  }
});

/** The group has released the slot of `key`, and has yet to hear that the target has taken it. */
function release({ keyspace }, key: string) {
  const departure = { target: 'a', slots: [slots(slotOfKey(key), slotOfKey(key))], clock: 0 };
  keyspace.setSlots(stateWith({ ranges: [held('b', 0, 16_383)], departure }));
}

t.test('no part runs on a slot that its group has released', async (t) => {
  const { node, part, since } = group();
  release(node, 'a');
  const heads = [
    { call: 'read', isShared: true },
    { call: 'decide', id: '1:1:1', since },
    { call: 'prepare', id: '1:1:2', home: 'a' },
  ];
  const statuses = (key) => heads.map((head) => part(head, [`get ${key}`]));
  t.same([statuses('a'), statuses('b')], [Array(3).fill('moved'), Array(3).fill('ok')]);
});

t.test('a chained write that has not run stops the rest of its chain', async (t) => {
  for (const status of ['moved', 'busy']) {
    const { node, part, since } = group();
    release(node, status === 'moved' ? 'a' : 'c');
    part({ call: 'prepare', id: '1:1:9', home: 'a' }, ['set a 5']);
    const write = (key) =>
      part({ call: 'decide', id: '1:1:1', since, isChained: true }, [`incr ${key}`]);
    t.same([write('a'), write('b'), node.call('GET', 'b')], [status, 'fenced', '2']);
  }
});

t.test('only the shared lock of a read may end by its timeout', async (t) => {
  const { node, part } = group();
  release(node, 'c');
  const mayEnd = (id, head) => {
    part({ call: 'prepare', id, home: 'a', isShared: true, ...head }, ['get a']);
    return node.keyspace.crossGroup.ledger.locks.get(id).isRead === true;
  };
  t.same([mayEnd('1:1:1', { isRead: true }), mayEnd('1:1:2', {})], [true, false]);
});
