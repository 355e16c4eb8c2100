import { Prng } from '../../../src/base/prng.ts';
import { DEPLOYMENTS } from './deployments/features.ts';
import type { Scenario, Shape } from './feature.ts';

/** A short scenario as a test writes it down. New features do not change its meaning. */
export interface Outline extends Partial<Shape> {
  readonly seed?: number;
  readonly clients?: readonly string[];
  /** They follow each other half a second apart. */
  readonly steps?: readonly string[];
  readonly settings?: Scenario['settings'];
}

/** Adds the settings that the features of deployments need. */
export function scenarioOf(outline: Outline): Scenario {
  const { seed = 1, clients = ['pipelines'], steps = [], settings, ...shape } = outline;
  const draft = {
    shape: { groups: [3], ...shape },
    settings: { 'raft.follower-proxy': 'yes', ...settings },
    features: [...clients, ...steps],
  };
  for (const { chance, draw } of DEPLOYMENTS.settings)
    if (chance(draft) === 1) Object.assign(draft.settings, draw(new Prng(1, 1), draft));
  return {
    seed,
    shape: draft.shape,
    settings: draft.settings,
    clocks: 'right',
    hasHome: false,
    clients: clients.map((name, i) => ({ name, seed: seed + i })),
    steps: steps.map((name, i) => ({ name, seed: seed + i, at: 1500 + 500 * i })),
  };
}
