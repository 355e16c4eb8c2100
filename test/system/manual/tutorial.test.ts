import t from 'tap';
import { skipWithout } from '../../support/redis-tools.ts';
import { codeBlocks } from './pages.ts';
import { Reader } from './reader.ts';

t.setTimeout(120_000);

t.test('the tutorial works as printed', { skip: skipWithout('redis-cli') }, async (t) => {
  const reader = new Reader(t);
  for (const block of codeBlocks('docs/tutorial.md')) await reader.follow(block);
  const [killed, removed, counter] = ['--raft.id 1', '--raft.id 3', 'INCR'].map(
    (part) => reader.terminals.find(({ command }) => command.includes(part))?.child,
  );
  if (!killed || !removed || !counter) throw new Error('The tutorial lacks a node or the counter');
  t.equal((await killed.ended).signal, 'SIGKILL');
  t.equal((await removed.ended).code, 0, 'the removed node exits');

  const before = counter.output;
  await counter.until('the counter to go on', () => counter.output !== before || undefined);
  const lines = counter.output.split('\n').slice(0, -1);
  t.same(
    lines,
    lines.map((_, i) => `(integer) ${i + 1}`),
    'the counter has no error and no gap',
  );
});
