import t from 'tap';
import { FakeContext } from '../../support/fake-local-context.ts';

t.test('PROBE and REPLACE check their arguments', async (t) => {
  const context = new FakeContext();
  const run = (words: string) => context.wire(`RAFT.NODE ${words}`);
  const replace = 'ADD 7 a:1 SECRET REPLACE';
  for (const words of [
    'PROBE',
    'PROBE 1 X',
    'PROBE 1 CONFIRM X',
    replace,
    'ADD 7 a:1 X REPLACE 1',
  ]) {
    t.equal(run(words), "-ERR wrong number of arguments for 'raft.node' command\r\n", words);
  }
  for (const id of ['-1', 'x', '1.5', '2147483648']) {
    t.equal(run(`PROBE ${id}`), '-ERR invalid node id\r\n', id);
    t.equal(run(`${replace} ${id}`), '-ERR invalid node id\r\n', id);
  }
  t.equal(run('PROBE 0'), '-ERR invalid node id\r\n');
  run('probe 1 confirm');
  t.same(context.node.admin.calls, ['probe 1 confirm']);
});
