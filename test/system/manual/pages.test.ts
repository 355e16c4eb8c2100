import { existsSync, readdirSync } from 'node:fs';
import { posix } from 'node:path';
import t from 'tap';
import { inCheckout } from '../../checkout.ts';
import { codeBlocks, outputPattern, readPage, shellSteps, withoutCodeBlocks } from './pages.ts';

const files = ['docs', 'src', 'raftlog'].flatMap((folder) =>
  readdirSync(inCheckout(folder), { recursive: true, encoding: 'utf8' }).map(
    (file) => `${folder}/${file}`,
  ),
);
const pages = [
  ...[...readdirSync(inCheckout('.')), ...files].filter((file) => file.endsWith('.md')),
  ...['bench', 'test', 'test/sim/swarm', 'test/system/releases', 'tools'].map(
    (folder) => `${folder}/README.md`,
  ),
];

function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replace(/[^\w -]/g, '')
    .replaceAll(' ', '-');
}

function exists(file: string, anchor: string | undefined): boolean {
  if (!existsSync(inCheckout(file))) return false;
  if (anchor === undefined) return true;
  const headings = withoutCodeBlocks(readPage(file)).match(/(?<=^#+ ).*/gm) ?? [];
  return headings.map(anchorOf).includes(anchor);
}

function linksOf(page: string): { file: string; anchor: string | undefined }[] {
  const links = withoutCodeBlocks(readPage(page)).matchAll(/\]\(([\w./-]*)(?:#([^)]+))?\)/g);
  return [...links].map(([, file, anchor]) => ({
    file: file ? posix.join(page, '..', file) : page,
    anchor,
  }));
}

t.test('every link leads to a file and a heading', async (t) => {
  const broken = pages.flatMap((page) =>
    linksOf(page)
      .filter(({ file, anchor }) => !exists(file, anchor))
      .map(({ file, anchor = '' }) => `${page}: ${file}#${anchor}`),
  );
  t.same(broken, []);
});

t.test('every page can be reached from the README', async (t) => {
  const reached = new Set(['README.md']);
  for (const page of reached)
    for (const { file } of linksOf(page)) if (pages.includes(file)) reached.add(file);
  t.same(
    pages.filter((page) => page.includes('/') && !reached.has(page)),
    [],
  );
});

t.test('the pages and sections that messages name exist', async (t) => {
  const broken = files
    .filter((file) => file.endsWith('.ts'))
    .flatMap((file) => [...readPage(file).matchAll(/(?:"([^"\n]+)" in )?(docs\/[\w-]+\.md)/g)])
    .filter(([, heading, page = '']) => !exists(page, heading && anchorOf(heading)));
  t.same(
    broken.map(([mention]) => mention),
    [],
  );
});

t.test('a code block that cannot be run is an error', async (t) => {
  const blocks = codeBlocks(
    'page',
    'a\n\n    ls\n\n```\nls\n```\n```py\n1\n```\n```console\nOK\n```\n',
  );
  t.equal(blocks.length, 4);
  for (const block of blocks)
    t.throws(() => shellSteps(block), /No test can run the block at page:/);
});

t.test('only an ellipsis allows other output than a page shows', async (t) => {
  const outputs = ['(a) 17', '(a) ', 'a 17', '(a) 17\nmore'];
  t.same(
    outputs.filter((output) => outputPattern('(a) ...').test(output)),
    ['(a) 17'],
  );
});
