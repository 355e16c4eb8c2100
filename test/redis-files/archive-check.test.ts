import t from 'tap';
import { crc32c } from '../../raftlog/index.ts';
import { checkBase, finished, type Integrity } from '../../src/redis-files/archive-check.ts';
import {
  BASE,
  blockOf,
  CHECKSUM_NOTE,
  MANIFEST,
  MANIFEST_TEXT,
  MARK,
  markText,
  WRITES,
} from '../../src/redis-files/archive-format.ts';
import { FileProblem } from '../../src/redis-files/problem.ts';
import { MemoryFiles } from '../../src/world/memory-files.ts';
import { aof, Dataset, put } from './fixture.ts';

type Folder = Record<string, string | undefined>;

/** A base with a block for each value, all of them synced. */
function baseWith(...values: string[]): { folder: Folder; blocks: string[]; next: string } {
  const rdb = new Dataset([['SET', 'old', '1']]).rdb();
  const ofBase = crc32c(rdb, 0, rdb.length, 0);
  let ofWrites = ofBase;
  const blocks = values.map((value) => {
    const { bytes, checksum } = blockOf([aof(['SET', 'k', value])], ofWrites);
    ofWrites = checksum;
    return bytes.toString('latin1');
  });
  const writes = blocks.join('');
  const checksums = { firstBlock: 0, ofBase, ofWrites };
  const mark = { position: 'id:7:0', size: writes.length, time: 9, usesOwnClock: false, checksums };
  const folder = {
    [MANIFEST]: MANIFEST_TEXT,
    [BASE]: rdb.toString('latin1'),
    [WRITES]: writes,
    [MARK]: markText(mark),
  };
  return { folder, blocks, next: blockOf([aof(['DEL', 'k'])], ofWrites).bytes.toString('latin1') };
}

const { folder: GOOD, blocks: BLOCKS, next: UNSYNCED } = baseWith('1000', '2000', '3000');
const SYNCED = BLOCKS.join('');

function checked(changes: Folder, isResumed = false): Partial<Integrity> | null {
  const files = new MemoryFiles();
  for (const [name, text] of Object.entries({ ...GOOD, ...changes }))
    if (text !== undefined) put(files, `base/${name}`, Buffer.from(text, 'latin1'));
  try {
    return finished(checkBase(files, 'base', isResumed));
  } catch (error) {
    if (!(error instanceof FileProblem)) throw error;
    return { size: 0, problem: error.message };
  }
}

const flipped = (text: string, at: number, bit: number): string =>
  text.slice(0, at) + String.fromCharCode(text.charCodeAt(at) ^ (1 << bit)) + text.slice(at + 1);

t.test('an intact base passes, whatever its values are', async (t) => {
  const { folder } = baseWith(`\r\n${BLOCKS[0]}`, 'v'.repeat(3_000_000), '');
  for (const one of [GOOD, folder])
    t.same(checked(one), { size: one[WRITES].length, problem: null, warning: null });
});

t.test('every flipped bit is found, with the name of its file', async (t) => {
  const missed: string[] = [];
  for (const name of [BASE, WRITES, MARK])
    for (let at = 0; at < GOOD[name].length; at++)
      for (let bit = 0; bit < 8; bit++)
        if (!checked({ [name]: flipped(GOOD[name], at, bit) })?.problem?.includes(`base/${name}`))
          missed.push(`${name} ${at} ${bit}`);
  t.same(missed, []);
});

t.test('the intact part ends before a block that is removed, moved or doubled', async (t) => {
  const [a, b, c] = BLOCKS;
  for (const writes of [a + c, a + c + b, a + a + b + c, a + b.slice(0, -5) + c, a]) {
    const problem = new RegExp(`^base/${WRITES}, offset ${a.length}: `);
    t.match(checked({ [WRITES]: writes }), { size: a.length, problem });
  }
});

t.test('a base passes for one of release 0.4 only if nothing shows its checksums', async (t) => {
  const writes = SYNCED.replace(/#CRC:.*\r\n/g, '');
  const old = {
    [WRITES]: writes,
    [MARK]: `id:7:0 ${writes.length} 9 source\n`,
    [MANIFEST]: MANIFEST_TEXT.replace(CHECKSUM_NOTE, ''),
  };
  t.equal(checked(old), null);
  for (const name of Object.keys(old)) {
    t.ok(checked({ ...old, [name]: GOOD[name] })?.problem, `only ${name} shows them`);
    if (name !== MANIFEST) t.ok(checked({ [name]: old[name] })?.problem, `only ${name} lacks them`);
  }
});

t.test('a manifest must list both files, until a Redis has rewritten the folder', async (t) => {
  t.match(checked({ [MANIFEST]: MANIFEST_TEXT.replace(/.*type i\n/, '') }), {
    problem: /manifest/,
  });
  const rewritten = { [BASE]: undefined, [WRITES]: undefined };
  t.equal(checked({ ...rewritten, [MANIFEST]: 'file new.rdb seq 2 type b\n' }), null);
});

t.test('behind the synced writes, a torn block is left out', async (t) => {
  const size = SYNCED.length;
  for (let length = 1; length < UNSYNCED.length; length++) {
    const found = checked({ [WRITES]: SYNCED + UNSYNCED.slice(0, length) });
    t.match(found, { size, problem: null, warning: /left out/ });
  }
  t.match(checked({ [WRITES]: SYNCED + UNSYNCED }), {
    size: size + UNSYNCED.length,
    problem: null,
  });
  for (const tail of [UNSYNCED.replace('DEL', '\0\0\0'), '\0'.repeat(4096)]) {
    const torn = { [WRITES]: SYNCED + tail };
    t.match(checked(torn), { size, problem: null, warning: /left out/ });
    t.match(checked(torn, true), { size, problem: null, warning: null }, 'follow cuts it off');
  }
});

t.test('what a Redis has appended is loaded with a warning', async (t) => {
  const writes = SYNCED + aof(['DEL', 'k']).toString('latin1');
  const expected = { size: writes.length, problem: null, warning: /no checksums/ };
  t.match(checked({ [WRITES]: writes }), expected);
});
