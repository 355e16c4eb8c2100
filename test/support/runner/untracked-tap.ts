/**
 * tap follows every promise with an async hook, to learn which test an uncaught error belongs to. That
 * makes each `await` several times slower. The runner has one file at a time in a process, so it loads
 * tap without the hook, and gives such errors to the test that is running.
 */
import asyncHooks from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import type { TestBase } from 'tap';

export async function importUntrackedTap(): Promise<typeof import('tap')> {
  const { createHook } = asyncHooks;
  const unused = { enable: () => unused, disable: () => unused };
  asyncHooks.createHook = () => unused;
  syncBuiltinESMExports();
  const tap = await import('tap');
  asyncHooks.createHook = createHook;
  syncBuiltinESMExports();
  return tap;
}

/** The innermost test that runs now. */
export function runningTest(test: TestBase): TestBase {
  const [inner] = test.activeSubtests;
  return inner === undefined ? test : runningTest(inner as TestBase);
}
