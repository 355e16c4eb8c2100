import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import t, { type Test } from 'tap';
import { compiled, inCheckout } from '../checkout.ts';
import { readCoverage } from './coverage/lines.ts';

// Ten processes are started, and some are only given up after twice their two seconds.
t.setTimeout(120_000);

const SUITE = compiled('test/support/suite.ts');

/** Runs files that consist of these lines, behind the import of `t`, with two seconds for each. */
function suite(
  t: Test,
  files: Readonly<Record<string, string>>,
  environment: Readonly<Record<string, string>> = {},
  modules: Readonly<Record<string, string>> = {},
): { code: number | null; output: string } {
  const sources = Object.entries(files).map(([name, text]) => [
    name,
    `import t from 'tap';\n${text}`,
  ]);
  const cwd = t.testdir();
  for (const [name, source] of [...sources, ...Object.entries(modules)]) {
    mkdirSync(path.dirname(path.join(cwd, name)), { recursive: true });
    writeFileSync(path.join(cwd, name), source);
  }
  const words = [SUITE, '-t', '2', '--jobs', '2', ...Object.keys(files)];
  const env = { ...process.env, NO_SKIPS: '', COVERAGE: '', ...environment };
  const { status, stdout } = spawnSync(process.execPath, words, { cwd, env, encoding: 'utf8' });
  t.equal(readFileSync(path.join(cwd, '.tap/summary'), 'utf8'), `${stdout.split('\n').at(-2)}\n`);
  const failed = (text: string): string[] => text.match(/^FAILED .*/gm) ?? [];
  t.same(failed(readFileSync(path.join(cwd, '.tap/failures'), 'utf8')), failed(stdout));
  return { code: status, output: stdout };
}

const PASSES = "t.test('passes', async (t) => t.ok(true));";

t.test('tests of all files are counted', async (t) => {
  const { code, output } = suite(t, {
    'a.js': `${PASSES} ${PASSES}`,
    'b.js':
      "t.test('outer', async (t) => { t.ok(1); await t.test('inner', async (t) => t.ok(1)); });",
    'c.js': "t.test('skipped', { skip: 'no Redis' }, async (t) => t.ok(false));",
  });
  t.equal(code, 0);
  t.match(output, /^4 passed, 0 failed, 1 skipped$/m);
  t.match(output, /^ .* CPU +2 tests {2}a\.js$/m);
});

t.test('a test counts once, and a group or a file only for what it asserts itself', async (t) => {
  const { output } = suite(t, {
    'many.js': "t.test('many', async (t) => { for (let i = 0; i < 50; i++) t.ok(true); });",
    'group.js': `t.test('group', async (t) => { ${PASSES} ${PASSES} });`,
    'top-level.js': `t.ok(1); t.ok(2); ${PASSES} t.ok(3);`,
    'empty.js': "t.test('does not throw', async () => {});",
    'same-name.js':
      "t.test('a', async (t) => { await t.test('b', async () => {}); t.pass('b'); });",
    'odd-name.js':
      "t.test('group', async (t) => { t.test(' a # b \\\\ c\\n', async (t) => t.ok(1)); });",
  });
  t.match(output, /^9 passed, 0 failed, 0 skipped$/m);
});

t.test('a test fails once, and its parent does not fail with it', async (t) => {
  const { output } = suite(t, {
    'twice.js': "t.test('twice', async (t) => { t.ok(true); t.fail('one'); t.fail('two'); });",
    'inner.js': `t.test('group', async (t) => { t.test('fails', async (t) => t.fail()); ${PASSES} });`,
    'parent.js': `t.test('parent', async (t) => { await ${PASSES} throw new Error('own'); });`,
    'top-level.js': "t.ok(true); t.fail('one'); t.fail('two');",
  });
  t.match(output, /^2 passed, 4 failed, 0 skipped$/m);
  t.equal(output.match(/^FAILED /gm)?.length, 6);
});

t.test('a skipped test counts once, however it is skipped', async (t) => {
  const { output } = suite(t, {
    'group.js': "t.test('group', async (t) => { t.test('inner', { skip: 'why' }, () => {}); });",
    'plan.js': "t.test('plans nothing', (t) => t.plan(0, 'why'));",
    'assertion.js': "t.test('gives up', async (t) => t.pass('compares', { skip: 'why' }));",
    'later.js': "t.test('later', { todo: true }, () => {});",
  });
  t.match(output, /^0 passed, 0 failed, 4 skipped$/m);
});

t.test('a failure names file, test and assertion, and shows the difference', async (t) => {
  const { code, output } = suite(t, {
    'fails.js': "t.test('sums', async (t) => t.equal(1 + 1, 3, 'one and one'));",
    'passes.js': PASSES,
  });
  t.equal(code, 1);
  t.match(output, /^FAILED fails\.js > sums > one and one$/m);
  t.match(output, /^ +-3\n +\+2$/m);
  t.match(output, /^1 passed, 1 failed, 0 skipped$/m);
});

t.test('t.same tells types apart at any depth, in every file', async (t) => {
  const { output } = suite(t, {
    'types.js': `t.test('differ', async (t) => {
        t.same(1, '1');
        t.same([[0]], [['']]);
        t.same([1], [1, 2]);
        t.same({ a: 1 }, { a: 1, b: 2 });
        t.strictSame([Buffer.of(1)], [Buffer.of(2)]);
        t.same({ a: null }, { a: undefined });
        t.same(new Map([['a', true]]), new Map([['a', 1]]));
      });
      t.same([1, NaN, new (class { a = 'b' })()], [1, NaN, { a: 'b' }]);`,
  });
  t.equal(output.match(/^FAILED types\.js > differ/gm)?.length, 7);
  t.match(output, /^1 passed, 1 failed, 0 skipped$/m);
});

t.test('a file has a teardown and a time of its own', async (t) => {
  const { output } = suite(t, {
    'a.js': `t.before(() => { globalThis.open = true; });
      t.teardown(() => { globalThis.open = false; });
      t.test('is open', async (t) => t.equal(globalThis.open, true));`,
    'b.js': "t.test('is closed', async (t) => t.not(globalThis.open, true));",
    'c.js': "t.test('is closed', async (t) => t.not(globalThis.open, true));",
  });
  t.match(output, /^3 passed, 0 failed, 0 skipped$/m);
});

t.test('whatever a file does, it is named, and those behind it are run', async (t) => {
  const broken = {
    'throws.js': "throw new Error('early');",
    'throws-later.js':
      "setTimeout(() => { throw new Error('late'); }); await new Promise(() => {});",
    'throws-at-last.js': `${PASSES} setTimeout(() => { throw new Error('last'); }, 100);`,
    'rejects.js':
      "t.test('rejects', () => { Promise.reject(null); return new Promise((r) => setTimeout(r)); });",
    'bails-out.js': "t.bailout('enough');",
    'bails-out-inside.js': "t.test('bails out', async (t) => t.bailout('enough'));",
    'exits.js': "t.test('exits', () => process.exit(0));",
    'dies.js': "t.test('dies', () => process.kill(process.pid, 'SIGKILL'));",
    'plans.js': "t.test('plans', (t) => { t.plan(2); t.ok(true); });",
    'never-ends.js': "t.test('never ends', () => new Promise(() => {}));",
    'waits.js': "t.test('waits', () => new Promise(() => setInterval(() => {}, 100)));",
    'loops.js': "t.test('loops', () => { for (;;); });",
    'never-closes.js': `${PASSES} t.teardown(() => new Promise(() => {}));`,
    'stays.js': `${PASSES} setInterval(() => {}, 100);`,
  };
  const files = Object.entries(broken).flatMap(([name, text]) => [
    [name, text],
    [`behind-${name}`, PASSES],
  ]);
  const { code, output } = suite(t, Object.fromEntries(files));
  t.equal(code, 1);
  for (const name of Object.keys(broken)) t.match(output, new RegExp(`^FAILED ${name}`, 'm'), name);
  t.notMatch(output, /FAILED behind/);
  const [, failed] = /^\d+ passed, (\d+) failed, 0 skipped$/m.exec(output) ?? [];
  t.ok(Number(failed) >= Object.keys(broken).length, 'each counts as failed');
  t.match(output, /^The slowest, in seconds:\n +\d/m);
});

t.test('what a library leaves behind is ended, after the teardown', async (t) => {
  const { code, output } = suite(t, {
    'system/libraries/stays.test.js': `${PASSES} setInterval(() => {}, 100);
      t.teardown(() => new Promise((done) => setTimeout(() => done(console.log('torn down')), 200)));`,
  });
  t.equal(code, 0);
  t.match(output, /^torn down$/m);
});

t.test('other waiting files start only after an exclusive one has ended', async (t) => {
  const { code, output } = suite(t, {
    'system/other.test.js': `console.log('other began'); ${PASSES}`,
    'system/applications/queues/queues.test.js': `${PASSES}
      t.teardown(() => new Promise((done) => setTimeout(() => done(console.log('queues ended')), 500)));`,
  });
  t.equal(code, 0);
  t.same(output.match(/^\w+ (began|ended)$/gm), ['queues ended', 'other began']);
});

t.test(
  'a skipped test is named with its reason, and fails where none may be skipped',
  async (t) => {
    const files = { 'a.js': `${PASSES} t.test('compares', { skip: 'no Redis' }, async () => {});` };
    t.match(suite(t, files), { code: 0, output: /^SKIPPED a\.js > compares: no Redis$/m });
    const strict = suite(t, files, { NO_SKIPS: 'yes' });
    t.match(strict, { code: 1, output: /^FAILED a\.js > compares: no Redis \(skipped\)$/m });
    t.match(strict.output, /^1 passed, 1 failed, 0 skipped$/m);
  },
);

t.test("CI's last line sums the summaries, and a target that fails without one", async (t) => {
  const script = `set -eu; source "$1"; mkdir .tap
    says() { echo "$1" >.tap/summary; return "$2"; }
    check a says '3 passed, 0 failed, 1 skipped' 0
    check b says '4 passed, 2 failed, 2 skipped' 1
    check c false
    conclude`;
  const words = ['-c', script, 'bash', inCheckout('.ci/common.sh')];
  const { status, stdout } = spawnSync('bash', words, { cwd: t.testdir(), encoding: 'utf8' });
  t.same([status, stdout.split('\n').at(-2)], [1, '7 passed, 3 failed, 3 skipped']);
});

t.test('coverage counts the lines of sources that any file has run', async (t) => {
  const source = 'export function sign(n) {\n  if (n < 0) {\n    return -1;\n  }\n  return 1;\n}\n';
  const calls = (n: number) => `import { sign } from './dist/src/sign.js'; t.ok(sign(${n}));`;
  const missed = (files: Record<string, string>): string[] => {
    const folder = mkdtempSync(path.join(tmpdir(), 'balsa-coverage-'));
    t.teardown(() => rmSync(folder, { recursive: true }));
    suite(t, files, { COVERAGE: folder }, { 'dist/src/sign.js': source });
    const lines = source.split('\n');
    const run = readCoverage(folder).get('src/sign.js');
    return lines.filter((line, i) => line.includes('return') && !run.has(i));
  };
  t.same(missed({ 'a.js': calls(5) }), ['    return -1;']);
  t.same(missed({ 'a.js': calls(5), 'b.js': calls(-5) }), []);
});
