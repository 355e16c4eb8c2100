import t from 'tap';
import { internalCommands } from '../../../src/commands/internal-commands.ts';
import { loadingRefusal } from '../../../src/commands/loading.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Harness } from '../harness.ts';

/** A piece with one string. */
const piece = (key: string, value: string): string => `\x00\x01${key}\x01${value}`;

function loader(harness: Harness): (...words: string[]) => unknown {
  return (...words) => harness.call('raft.load-step', ...words);
}

t.test('only REPLACE deletes what is there', async (t) => {
  const harness = new Harness();
  const load = loader(harness);
  harness.call('SET', 'old', '1');
  t.match(load('BEGIN', 'x'), { error: /^NOTEMPTY/ });
  t.match(load('BEGIN', 'x', 'FOUNDER', '7'), { error: /^NOLOAD/ });
  t.equal(load('ABORT'), 0);
  t.same([harness.call('GET', 'old'), harness.keyspace.isImporting], ['1', false]);
  t.equal(load('BEGIN', 'x', 'REPLACE'), 'OK');
  t.same([harness.keyspace.size, harness.keyspace.isImporting], [0, true]);
});

t.test('a step that is repeated does nothing, even after the end', async (t) => {
  const harness = new Harness();
  const load = loader(harness);
  const steps = [
    ['BEGIN', 'x', 'REPLACE'],
    ['PIECE', 'x', '0', '10', piece('a', 'p')],
    ['PIECE', 'x', '1', '10', piece('a', 'q')],
  ];
  for (const step of [...steps, ...steps.slice(0, 2)]) t.equal(load(...step), 'OK');
  t.match(load('PIECE', 'x', '3', '10', piece('b', 'p')), {
    error: 'TRYAGAIN piece 2 is the next one',
  });
  t.match(load('END', 'x', '3'), { error: /^TRYAGAIN/ });
  t.same([load('END', 'x', '2'), harness.call('MGET', 'a', 'b')], [1, ['q', null]]);
  harness.call('SET', 'a', 'later');
  for (const step of [...steps, ['END', 'x', '2'], ['ABORT', 'x']]) load(...step);
  t.same([harness.call('GET', 'a'), harness.keyspace.isImporting], ['later', false]);
});

t.test('a load that was replaced, or had a bad piece, cannot go on', async (t) => {
  const harness = new Harness();
  const load = loader(harness);
  load('BEGIN', 'x');
  t.match(load('BEGIN', 'y'), { error: /another import/ });
  load('BEGIN', 'y', 'REPLACE');
  t.match(load('PIECE', 'x', '0', '10', piece('a', 'p')), { error: /^NOLOAD/ });
  t.match(load('PIECE', 'y', '0', '10', `${piece('a', 'p')}\x63`), { error: /^ERR piece 0 holds/ });
  t.match(load('END', 'y', '0'), { error: /^NOLOAD/ });
  t.same([load('ABORT'), harness.keyspace.size, harness.keyspace.isImporting], [1, 0, false]);
});

t.test('while loading, all commands that see or change keys are refused', async (t) => {
  const table = wholeTable();
  const listed = table
    .list()
    .flatMap((one) => (one.kind === 'container' ? one.subcommands : [one]));
  const allowed = [...listed, ...internalCommands(table)].filter(
    (one) => one.kind !== 'local' && loadingRefusal(one) === null && !one.name.startsWith('raft.'),
  );
  t.same(allowed.map(({ name }) => name).sort(), [
    ...['function|dump', 'function|list', 'function|stats', 'publish'],
    ...['script|exists', 'script|flush', 'script|load', 'script|show', 'spublish'],
  ]);
  for (const name of [
    'raft.exec',
    'raft.exec.read',
    'raft.version',
    'raft.answers',
    'raft.unmove',
  ]) {
    t.ok(loadingRefusal(table.internal(name)), name);
  }
});

t.test('ABORT brings back what REPLACE has replaced, from level 4 on', async (t) => {
  for (const [level, how, left] of [
    [3, 'REPLACE', null],
    [4, 'REPLACE', 'old'],
    [4, 'DISCARD', null],
  ]) {
    const harness = new Harness();
    const load = loader(harness);
    harness.keyspace.level = level;
    harness.call('SET', 'a', 'old');
    load('BEGIN', 'x', how);
    load('PIECE', 'x', '0', '10', piece('a', 'p') + piece('b', 'q'));
    t.same([load('ABORT'), harness.call('MGET', 'a', 'b')], [1, [left, null]]);
  }
});
