import type { Scenario } from './feature.ts';
import { featureNamed } from './features.ts';
import type { Problem } from './run.ts';

/** Problems of one kind differ only in numbers and names. */
export function kindOf({ check, text }: Problem): string {
  const [line = ''] = text.replace(/\{\w\}\S*|[0-9a-f]{8,}|-?[\d.]+/g, '#').split('\n');
  return `${check}: ${line.split(/, for |: client | instead of /)[0]?.slice(0, 60)}`;
}

/** Lists without a half, then a quarter, and so on down to one item. */
function* shorter<T>(items: readonly T[]): Iterable<T[]> {
  for (
    let size = Math.ceil(items.length / 2);
    size >= 1;
    size = size > 1 ? Math.ceil(size / 2) : 0
  ) {
    for (let at = items.length; at > 0; at -= size)
      yield [...items.slice(0, Math.max(0, at - size)), ...items.slice(at)];
  }
}

function* simpler(scenario: Scenario): Iterable<Scenario> {
  for (const steps of shorter(scenario.steps)) yield { ...scenario, steps };
  for (const clients of shorter(scenario.clients)) yield { ...scenario, clients };
  for (const settings of shorter(Object.entries(scenario.settings)))
    yield { ...scenario, settings: Object.fromEntries(settings) };
  for (const limits of shorter(Object.entries(scenario.limits ?? {})))
    yield { ...scenario, limits: Object.fromEntries(limits) };
  if (scenario.clocks !== 'right') yield { ...scenario, clocks: 'right' };
}

function isCoherent(scenario: Scenario): boolean {
  const uses = [...scenario.clients, ...scenario.steps];
  return uses.every(({ name }) => featureNamed(name).fits?.(scenario) ?? true);
}

/**
 * Leaves out steps, clients, settings and limits for as long as the same kind of problem remains, or until
 * `tries` runs are used up. Any change shifts the timing of the rest, so a race may keep more than it needs.
 */
export async function shrink(
  scenario: Scenario,
  problem: Problem,
  play: (scenario: Scenario) => Promise<Problem | null>,
  tries = 150,
): Promise<{ scenario: Scenario; problem: Problem }> {
  let best = { scenario, problem };
  let left = tries;
  for (let hasShrunk = true; hasShrunk; ) {
    hasShrunk = false;
    for (const candidate of simpler(best.scenario)) {
      if (!isCoherent(candidate)) continue;
      if (left-- <= 0) return best;
      const found = await play(candidate);
      if (found === null || kindOf(found) !== kindOf(problem)) continue;
      best = { scenario: candidate, problem: found };
      hasShrunk = true;
      break;
    }
  }
  return best;
}
