/** The inside of a `Player`: runs one top-level test of a file at a time, with one mutant or none. */
import { register } from 'node:module';
import { pathToFileURL } from 'node:url';
import { importUntrackedTap, runningTest } from '../support/runner/untracked-tap.ts';
import '../support/runner/strict-same.ts';
import type { Order, Result } from './player.ts';
import { Probe } from './probe.ts';

const { default: t, Test } = await importUntrackedTap();
let order: Order;
let file: InstanceType<typeof Test>;
let tests = 0;
let runs = 0;

// All files import the same `t`, the root of tap. Here it stands for the present file.
const forward = {
  get(_: object, name: string | symbol): unknown {
    if (name === 'setTimeout') return () => {};
    if (name === 'test')
      return (...args) =>
        [tests++, 'all'].includes(order.test) ? file.test(...args) : Promise.resolve();
    const value: unknown = Reflect.get(file, name);
    return typeof value === 'function' ? value.bind(file) : value;
  },
};
Object.setPrototypeOf(t, new Proxy({}, forward));

process.once('message', (sources: Record<string, string>) => {
  register('./hooks.js', import.meta.url, { data: sources });
  process.on('message', run);
});

function run(next: Order): void {
  order = next;
  tests = 0;
  globalThis.mutantProbe = new Probe(order.mutant, order.maxSteps);
  // The query makes Node.js evaluate the test file again. What that imports stays loaded and optimized.
  const load = (): Promise<unknown> => import(`${pathToFileURL(order.path)}?${runs++}`);
  file = new Test({ name: order.path, cb: load, timeout: 0, diagnostic: false });
  file.resume();
  file.runMain(() => {});
  process.channel?.unref();
}

// The result is given only when nothing of the test runs any more.
process.on('beforeExit', () => {
  if (file.results === undefined) file.endAll();
  const { reached, steps } = globalThis.mutantProbe;
  const result: Result = {
    hasPassed: file.results !== undefined && file.passing() && steps <= order.maxSteps,
    tests,
    steps,
    reached: [...reached],
    heapBytes: process.memoryUsage().heapUsed,
  };
  process.channel?.ref();
  process.send?.(result);
});

process.on('uncaughtException', (error) => {
  if (file.results !== undefined) process.exit(1);
  runningTest(file).threw(error);
});

process.on('disconnect', () => process.exit());
