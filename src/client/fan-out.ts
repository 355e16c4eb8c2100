import { assert } from '../base/assert.ts';

/**
 * Asks all `targets` at once. `done` gets their answers in the order of the targets, when the last has come.
 * `ask` must answer exactly once, so it owns the timeout.
 */
export function fanOut<Target, Result>(
  targets: readonly Target[],
  ask: (target: Target, answer: (result: Result) => void) => void,
  done: (results: ReadonlyMap<Target, Result>) => void,
): void {
  const results = new Map<Target, Result>();
  if (targets.length === 0) done(results);
  for (const target of targets) {
    ask(target, (result) => {
      assert(!results.has(target), 'each target answers once');
      if (results.set(target, result).size < targets.length) return;
      done(new Map(targets.map((each) => [each, results.get(each) as Result])));
    });
  }
}
