import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { stat } from 'node:fs/promises';
import * as path from 'node:path';
import t from 'tap';
import { openRealWorld } from '../../src/world/real.ts';
import { compiledUrl } from '../checkout.ts';

const world = openRealWorld();

t.test('the monotone clock never goes back and counts milliseconds', async (t) => {
  let last: number = world.clock.monotonic();
  let backwards = 0;
  for (let i = 0; i < 10_000; i++) {
    const now = world.clock.monotonic();
    if (now < last) backwards += 1;
    last = now;
  }
  t.equal(backwards, 0);
  t.capture(performance, 'now', () => 20);
  t.same([world.clock.monotonic(), world.clock.microseconds()], [20, 20_000]);
  t.ok(Number.isInteger(world.clock.wall()));
});

t.test('a timer never fires before its delay is over', async (t) => {
  let now = 0;
  t.capture(performance, 'now', () => now);
  for (const delay of [0, 0.4, 1, 1.5, 2, 3, 7, 10]) {
    now = 0;
    const fired = new Promise((resolve) => world.timers.after(delay, () => resolve(now)));
    // Node's own timer fires meanwhile, which is too early by this clock.
    now = 0.99 * delay;
    await new Promise((resolve) => setTimeout(resolve, delay + 2));
    now = delay;
    t.equal(await fired, delay);
  }
});

t.test('a cancelled timer never calls back', async (t) => {
  let called = 0;
  const timer = world.timers.after(1, () => {
    called += 1;
  });
  timer.cancel();
  timer.cancel();
  world.timers.after(2 ** 40, () => t.fail('too early')).cancel();
  await new Promise((resolve) => setTimeout(resolve, 10));
  t.equal(called, 0);
});

t.test('a delay longer than Node knows does not fire at once', async (t) => {
  let called = 0;
  const timer = world.timers.after(2 ** 40, () => {
    called += 1;
  });
  await new Promise((resolve) => setTimeout(resolve, 10));
  timer.cancel();
  t.equal(called, 0);
});

t.test('turnEnd calls back in order, before timers that come later', async (t) => {
  const order: string[] = [];
  // After I/O, the end of the turn comes before any timer, however slow the machine is.
  await stat('.');
  await new Promise<void>((resolve) => {
    world.timers.after(5, () => {
      order.push('timer');
      resolve();
    });
    world.timers.turnEnd(() => order.push('first'));
    world.timers.turnEnd(() => order.push('second'));
    order.push('now');
  });
  t.same(order, ['now', 'first', 'second', 'timer']);
});

t.test('random numbers are 32 bits wide and differ', async (t) => {
  const seen = new Set<number>();
  let or = 0;
  for (let i = 0; i < 1000; i++) {
    const value = world.random.uint32();
    seen.add(value);
    or |= value;
    if (!Number.isInteger(value) || value < 0 || value > 0xffffffff) t.fail(`${value}`);
  }
  t.ok(seen.size > 990);
  t.equal(or >>> 0, 0xffffffff);
});

t.test('the process tells its memory, CPU time and name', async (t) => {
  const { heap, total } = world.process.memory();
  const resident = world.process.resident();
  // Pages of the heap need not be resident.
  t.ok(resident > 1e7 && total > heap && heap > 1e6);
  const { user, system } = world.process.cpu();
  t.ok(user > 0 && user < 1000 && system >= 0);
  t.equal(world.process.pid, process.pid);
  t.match(world.process.runtime, /^node \d+/);
});

t.test('the log file gets one line per call, also after it was moved away', async (t) => {
  const folder = t.testdir();
  const logFile = path.join(folder, 'log');
  const { files, process: facts } = openRealWorld({ logFile });
  facts.log('one');
  files.rename(logFile, `${logFile}.1`);
  facts.log('two');
  facts.log('three');
  t.equal(readFileSync(`${logFile}.1`, 'latin1'), 'one\n');
  t.equal(readFileSync(logFile, 'latin1'), 'two\nthree\n');
});

t.test('a log file that cannot be written is no error', async (t) => {
  t.doesNotThrow(() => openRealWorld({ logFile: '/nonexistent/folder/log' }).process.log('lost'));
});

t.test('a process whose output nobody reads any more goes on', async (t) => {
  const module = compiledUrl('src/world/real.ts');
  const script = `
    import { openRealWorld } from ${JSON.stringify(module)};
    const world = openRealWorld();
    let left = 20;
    const say = () => {
      world.process.log('x'.repeat(10000));
      if (--left > 0) world.timers.after(5, say);
      else process.stderr.write('survived');
    };
    say();
  `;
  const command = `"${process.execPath}" --input-type=module -e '${script.replaceAll("'", "'\\''")}' | true`;
  const { stderr } = spawnSync('sh', ['-c', command], { encoding: 'utf8', timeout: 20_000 });
  t.equal(stderr, 'survived');
});
