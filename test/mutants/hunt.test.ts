import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import t from 'tap';
import { Hunt } from './hunt.ts';
import { instrument } from './instrument.ts';
import { Player } from './player.ts';

const SOURCE = `
export const START = process.pid ? 0 : 9;
export function countTo(end) {
  if (Number.isNaN(end)) process.exit(1);
  for (let i = START; ; i++) if (i >= end) return i;
}
export function untested(a) {
  return !a;
}`;

/** A source and a test file with this body, in a folder that lasts as long as the test. */
function project(t, body: string) {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'balsa-mutants-')));
  const [file, path] = ['source.mjs', 'test.mjs'].map((name) => join(folder, name));
  writeFileSync(file, SOURCE);
  writeFileSync(
    path,
    `import t from '${import.meta.resolve('tap')}'; import { countTo } from './source.mjs'; ${body}`,
  );
  const { mutants, code } = instrument('source.ts', SOURCE, 0);
  const player = new Player({ [pathToFileURL(file).href]: code });
  t.teardown(() => {
    player.end();
    rmSync(folder, { recursive: true });
  });
  return { path, player, mutants: mutants.map((mutant) => ({ ...mutant, file })) };
}

t.test(
  'wrong results, endless loops, crashes and wrong constants kill, and are remembered',
  async (t) => {
    const { path, player, mutants } = project(
      t,
      `t.test('one', async (t) => t.equal(countTo(3), 3));`,
    );
    const hunt = new Hunt(player, {});
    await hunt.play(path, mutants);
    t.same(
      mutants.filter((mutant) => !hunt.isKilled(mutant, [path])).map(({ name }) => name),
      [
        'START: process.pid -> true',
        'countTo: Number.isNaN(end) -> false',
        'countTo: process.exit(1) -> removed',
        'untested: !a -> true',
        'untested: !a -> false',
      ],
    );
    const surveys = t.capture(player, 'survey');
    await hunt.play(path, mutants);
    t.same(surveys(), []);
  },
);

t.test('a test that fails by itself kills nothing', async (t) => {
  const { path, player, mutants } = project(
    t,
    `t.test('one', async (t) => t.equal(countTo(3), 4));`,
  );
  await t.rejects(new Hunt(player, {}).play(path, mutants), /fails without a mutant/);
});
