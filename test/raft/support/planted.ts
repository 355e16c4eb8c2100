import { Chaos } from './chaos.ts';
import type { Sabotage } from './sim-node.ts';

const MAX_SEEDS = 1500;

/** A bug to plant: in the shell, or in a method of the core. */
export interface PlantedBug {
  readonly name: string;
  /** A seed that finds it, where the search begins. Default: 1. */
  readonly seed?: number;
  readonly sabotage?: Sabotage;
  readonly patch?: {
    readonly prototype: object;
    readonly key: string;
    readonly by: PropertyDescriptor;
  };
}

/** What the random runs report for a bug; null: they do not find it. */
export function findBug({ sabotage = {}, patch, seed = 1 }: PlantedBug): string | null {
  if (patch === undefined) return firstFailure(sabotage, seed);
  const { prototype, key, by } = patch;
  const original = Object.getOwnPropertyDescriptor(prototype, key);
  if (original === undefined) throw new Error(`There is no ${key}`);
  Object.defineProperty(prototype, key, { ...by, configurable: true });
  try {
    return firstFailure(sabotage, seed);
  } finally {
    Object.defineProperty(prototype, key, original);
  }
}

function firstFailure(sabotage: Sabotage, first: number): string | null {
  for (let seed = first; seed < first + MAX_SEEDS; seed++) {
    try {
      new Chaos(seed, { sabotage }).run();
    } catch (error) {
      const text = error instanceof Error ? error.message : String(error);
      return `seed ${seed}: ${text.slice(0, 100)}`;
    }
  }
  return null;
}
