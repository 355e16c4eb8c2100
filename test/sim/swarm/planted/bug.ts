import type { World } from '../../../../src/world/world.ts';
import type { SimNode } from '../../sim-cluster.ts';
import { type Outline, scenarioOf } from '../outline.ts';
import { play } from '../play.ts';

/** A change to the servers shifts the timing of a run, so a bug that needs a race gets a few more seeds. */
const ATTEMPTS = 4;

/** Yields the problems of pinned runs. It passes their servers to `plant`. */
export type Runs = (plant: Bug['node']) => Iterable<string> | AsyncIterable<string>;

/** A mistake that is put into the servers on purpose, to show that the checks catch it. */
export interface Bug {
  /** A class, one of its methods, and what runs in its place. Its first argument is the original. */
  readonly method?: readonly [
    { readonly prototype: object },
    string,
    (original: (...args: unknown[]) => unknown, ...args: never[]) => unknown,
  ];
  /** Changes a server's machine or world before it starts. */
  readonly node?: (node: SimNode) => void;
  /** Where CI catches it, and what must be reported there. */
  readonly caught?: readonly [Runs, RegExp];
}

export type Bugs = Readonly<Record<string, Bug>>;

/** Returns a function that puts the original back. */
export function replaceMethod({ method }: Bug): () => void {
  if (method === undefined) return () => {};
  const [{ prototype }, name, replacement] = method;
  const original = prototype[name];
  if (original === undefined)
    throw new Error(`${prototype.constructor.name} has no method ${name}: update the planted bug`);
  prototype[name] = function (...args: never[]): unknown {
    return replacement.call(this, original.bind(this), ...args);
  };
  return () => {
    prototype[name] = original;
  };
}

export function withWorld(change: (world: World) => World): Bug['node'] {
  return (node) => {
    const { view } = node;
    node.view = (world) => change(view(world));
  };
}

/** Without probes, a bug must show in what clients see. */
export function inScenario(outline: Outline, { hasProbes = false } = {}): Runs {
  return async function* (plant) {
    const scenario = scenarioOf(outline);
    for (let { seed } = scenario; seed < scenario.seed + ATTEMPTS; seed++) {
      const { problem } = await play({ ...scenario, seed }, { plant, hasProbes });
      yield problem === null ? 'no problem' : `${problem.check}: ${problem.text}`;
    }
  };
}
