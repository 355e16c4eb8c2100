import t from 'tap';
import { skipWithout } from '../../support/redis-tools.ts';
import { codeBlocks } from './pages.ts';
import { isProgram, Reader } from './reader.ts';

t.setTimeout(120_000);

const blocks = codeBlocks('README.md');

t.test(
  "the README's commands print what it shows",
  { skip: skipWithout('redis-cli') },
  async (t) => {
    const reader = new Reader(t);
    for (const block of blocks.filter((one) => !isProgram(one))) await reader.follow(block);
    t.same(
      reader.terminals.map(({ command }) => command),
      ['make cluster', 'bin/balsa-server --port 6379 --gateway 127.0.0.1:5001'],
    );
  },
);

t.test("the README's program prints what it shows", async (t) => {
  const reader = new Reader(t);
  t.ok(blocks.some(isProgram));
  for (const block of blocks.filter(isProgram)) await reader.follow(block);
});
