import t from 'tap';
import { codeBlocks } from './pages.ts';
import { Reader } from './reader.ts';

t.setTimeout(180_000);

for (const block of codeBlocks('docs/library.md'))
  t.test(`the example at ${block.place} prints what it shows`, (t) => new Reader(t).follow(block));
