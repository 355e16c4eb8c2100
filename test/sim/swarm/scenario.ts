import { Prng } from '../../../src/base/prng.ts';
import { suitsSharding } from './clients/orchestrator.ts';
import { COPIES } from './copies/features.ts';
import type { Draft, Feature, Scenario, Shape, Step } from './feature.ts';
import {
  ACTIONS,
  CLIENTS,
  FAULTS,
  featureNamed,
  SETTINGS,
  THEMES,
  type Theme,
} from './features.ts';
import { gateways } from './gateways/features.ts';
import { drawLimits } from './limits.ts';
import { anyScale, between, pick, shuffled } from './random.ts';

const SHAPES: readonly Shape[] = [
  { groups: [1] },
  { groups: [3] },
  { groups: [3] },
  { groups: [3], peers: 'grown' },
  { groups: [5] },
  { groups: [2], witness: true },
  { groups: [2], witness: true },
  { groups: [1, 1] },
  { groups: [1, 1], peers: 'grown' },
  { groups: [2, 2] },
  { groups: [3, 1] },
  { groups: [3, 1], peers: 'grown' },
  { groups: [1, 3], peers: 'chart' },
  { groups: [3, 3] },
  { groups: [1, 3, 1] },
  { groups: [3, 2, 1] },
  { groups: [2, 2, 2] },
];
const MAX_STEPS = 20;
/** Milliseconds for which the clients are alone. */
const START = 200;
/** Longest time between two steps, in ms. */
const MAX_GAP = 3000;

interface Rhythm {
  readonly count: (random: Prng) => number;
  /** Milliseconds between two steps. */
  readonly gap: (random: Prng) => number;
  /** The share of the steps that wait for the end of earlier ones. */
  readonly calmShare?: number;
  /** No feature gets more than its share of the steps until all others have had theirs. */
  readonly takesTurns?: true;
}

/** Many gaps are short, so that steps overlap. */
const USUAL_RHYTHM: Rhythm = {
  count: (random) => between(random, 4, MAX_STEPS),
  gap: (random) => (random.chance(0.5) ? anyScale(random, 1, MAX_GAP) : random.below(MAX_GAP / 2)),
};
/** An aimed fault needs a cluster that works, so the last one should mostly be over. */
const NARROW_RHYTHM: Rhythm = {
  count: (random) => between(random, 7, 11),
  gap: (random) => between(random, 1, 400),
  calmShare: 0.85,
  takesTurns: true,
};

/** The chance of a theme's features, and the factor for that of the others. */
const USUAL_THEME = { own: 0.7, others: 0.3 };
const NARROW_THEME = { own: 0.9, others: 0.08 };

/** So many seeds in a row have each theme exactly by its share. The stride spreads them evenly. */
const THEME_CYCLE = 50;
const THEME_STRIDE = 31;

/** Narrows a search. */
export interface Focus {
  /** These features, and no others. */
  readonly features?: readonly string[];
  /** Every scenario has a copy, on top of what it draws. */
  readonly hasCopies?: boolean;
  /** Every scenario has gateways. */
  readonly hasGateways?: boolean;
  readonly shape?: Shape;
  /** These settings, and the usual limits. */
  readonly settings?: Scenario['settings'];
}

/**
 * Swarm testing: each seed has only some of the features, so that the few that it has meet often
 * and are not drowned by the rest.
 */
export function drawScenario(seed: number, focus: Focus = {}): Scenario {
  const random = new Prng(0x5a, seed);
  const theme = themeOf(seed);
  const base = pick(random, theme?.shapes ?? SHAPES.filter(theme?.fits ?? (() => true)));
  const isNarrow = theme?.isNarrow === true;
  const hasGap =
    !isNarrow && base.groups.length > 1 && base.peers === undefined && random.chance(0.15);
  const shape: Shape = focus.shape ?? (hasGap ? { ...base, gap: true } : base);
  const { own, others } = isNarrow ? NARROW_THEME : USUAL_THEME;
  const some = (all: readonly Feature[], share: number): Feature[] =>
    all.filter((feature) => {
      const { name, chance } = feature;
      if (focus.features !== undefined) return focus.features.includes(name);
      if (chance === 1 || theme === null) return random.chance(chance === 1 ? 1 : chance * share);
      return random.chance(theme.features.includes(feature) ? own : chance * others);
    });
  const chosen = [
    some(CLIENTS, 1),
    some(ACTIONS, pick(random, [0.5, 1, 1])),
    some(FAULTS, pick(random, [0, 0.4, 1, 1])),
  ];
  const forced = focus.hasCopies ? shuffled(new Prng(0x5b, seed), COPIES) : [];
  if (forced.length > 0 && !chosen[0].includes(forced[0])) chosen[0].push(forced[0]);
  if (drawsGateways(seed, focus)) chosen[0].push(gateways);
  const settings = focus.settings ?? drawSettings(random, shape, chosen.flat());
  const [clients, actions, faults] = chosen.map((features) =>
    features
      .filter(({ fits }) => fits?.({ shape, settings }) ?? true)
      .filter((feature) => suitsSharding(feature, { settings })),
  );
  // The settings may rule out the first choice.
  if (!clients.some((client) => forced.includes(client)))
    clients.push(...forced.filter(({ fits }) => fits === undefined).slice(0, 1));
  // Narrow themes consist of faults, so the other seeds make up for that with actions.
  const kinds = isNarrow ? [[...actions, ...faults]] : [actions, actions, faults];
  return {
    seed,
    shape,
    clocks: pick(random, ['right', 'right', 'right', 'groups', 'machines'] as const),
    hasHome: random.chance(0.4),
    settings,
    clients: weighted(clients).map(({ name }) => ({ name, seed: random.uint32() })),
    steps: [
      ...drawSteps(random, kinds.map(weighted), isNarrow ? NARROW_RHYTHM : USUAL_RHYTHM),
      ...drawSteps(random, [weighted(stepsOf(random, clients, focus))]),
    ].sort((a, b) => a.at - b.at),
    limits: focus.settings
      ? {}
      : drawLimits(
          random,
          [...clients, ...faults].map(({ name }) => name),
        ),
  };
}

function drawsGateways(seed: number, { features, hasGateways }: Focus): boolean {
  if (hasGateways) return true;
  return features?.includes(gateways.name) ?? new Prng(0x5c, seed).chance(gateways.chance);
}

/** Themes take turns, so that even a short search has its share of each. */
function themeOf(seed: number): Theme | null {
  let left = ((((seed % THEME_CYCLE) * THEME_STRIDE) % THEME_CYCLE) + 0.5) / THEME_CYCLE;
  for (const theme of Object.values(THEMES)) {
    left -= theme.share;
    if (left < 0) return theme;
  }
  return null;
}

/** Some of the actions and faults that come with these clients, or those that the focus names. */
function stepsOf(random: Prng, clients: readonly Feature[], { features }: Focus): Feature[] {
  const all = [...new Set(clients.flatMap(({ steps = [] }) => steps))];
  const named = all.filter(({ name }) => features?.includes(name));
  return named.length > 0 ? named : all.filter(({ chance }) => random.chance(chance));
}

function drawSettings(random: Prng, shape: Shape, features: readonly Feature[]): Draft['settings'] {
  const draft = { shape, settings: {}, features: features.map(({ name }) => name) };
  for (const { chance, draw } of SETTINGS) {
    if (random.chance(typeof chance === 'number' ? chance : chance(draft)))
      Object.assign(draft.settings, draw(random, draft));
  }
  return draft.settings;
}

function weighted(features: readonly Feature[]): Feature[] {
  return features.flatMap((feature) => new Array<Feature>(feature.weight ?? 1).fill(feature));
}

function drawSteps(
  random: Prng,
  kinds: readonly (readonly Feature[])[],
  { count, gap, calmShare, takesTurns } = USUAL_RHYTHM,
): Step[] {
  const available = kinds.filter((features) => features.length > 0);
  if (available.length === 0) return [];
  const turns: Feature[] = [];
  const next = (): Feature => {
    if (!takesTurns) return pick(random, pick(random, available));
    if (turns.length === 0) turns.push(...shuffled(random, available.flat()));
    return turns.pop();
  };
  let at = START;
  const steps = Array.from({ length: count(random) }, (): Step => {
    at += gap(random);
    const step = { at, name: next().name, seed: random.uint32() };
    return calmShare !== undefined && random.chance(calmShare)
      ? { ...step, awaitsCalm: true }
      : step;
  });
  const background = [...new Set(available.flat())]
    .filter(({ isBackground }) => isBackground && random.chance(0.6))
    .map(({ name }) => ({ at: START, name, seed: random.uint32() }));
  return [...background, ...steps].filter(({ name }, i, all) => {
    const { maxSteps = MAX_STEPS, notAfter = [] } = featureNamed(name);
    const earlier = all.slice(0, i).map((step) => step.name);
    const isTooLate = notAfter.some((other) => earlier.includes(other));
    return !isTooLate && earlier.filter((other) => other === name).length < maxSteps;
  });
}

/** As JSON, with a line for each step. */
export function scenarioText({ clients, steps, ...rest }: Scenario): string {
  const lines = (uses: readonly object[]): string =>
    uses.map((use) => `\n  ${JSON.stringify(use)}`).join(',');
  const head = JSON.stringify(rest).slice(0, -1);
  return `${head},\n"clients":[${lines(clients)}],\n"steps":[${lines(steps)}]}`;
}
