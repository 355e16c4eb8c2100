/** `make swarm-cover`: adds cheap scenarios to those of CI until they cover everything. */
import { setCompilerFlags, USUAL_FLAGS } from '../../../../src/world/service/compiler-flags.ts';
import type { Scenario } from '../feature.ts';
import { play } from '../play.ts';
import { scenarioText } from '../scenario.ts';
import {
  allGoals,
  type Covering,
  drawCandidates,
  FILE,
  goalsOf,
  isOutdated,
  readSet,
  uncovered,
  writeSet,
} from './set.ts';

const CANDIDATES = 20_000;
const MAX_TRIES = 100;
/** A candidate is dropped if it reaches less than this share of the goals that it was chosen for. */
const MIN_REACHED = 0.6;

/** Estimates the relative CPU time of a run. A measurement would choose other seeds on each machine. */
function costOf({ shape, clients, steps }: Scenario): number {
  const nodes = shape.groups.reduce((sum, size) => sum + size, 0);
  const seconds = 10 + (steps.at(-1)?.at ?? 0) / 1000;
  const load = clients.reduce(
    (sum, { name }) => sum + (name === 'flood' ? 15 : name.startsWith('cross-') ? 4 : 1),
    5,
  );
  return (nodes + 2) * seconds * load;
}

/** Finds the most cover for the cost. Rare goals count more, since common ones come along. */
function best(
  candidates: ReadonlyMap<Covering, string[]>,
  missing: readonly string[],
): Covering | undefined {
  const counts = new Map(missing.map((goal) => [goal, 0]));
  for (const goals of candidates.values())
    for (const goal of goals) if (counts.has(goal)) counts.set(goal, counts.get(goal) + 1);
  let found = { candidate: undefined, score: 0 };
  for (const [candidate, goals] of candidates) {
    const gain = goals.reduce(
      (sum, goal) => sum + (counts.has(goal) ? counts.get(goal) ** -0.5 : 0),
      0,
    );
    // Without the square, many tiny scenarios would win, in which features hardly meet.
    const score = gain ** 2 / costOf(candidate);
    if (score > found.score) found = { candidate, score };
  }
  return found.candidate;
}

/** Keeps the missing effects that happen with two timings, so that they outlast changes to the servers. */
async function confirm(
  { effects: drawn, ...scenario }: Covering,
  missing: readonly string[],
): Promise<Covering> {
  let effects = drawn.filter((name) => missing.includes(name));
  for (const seed of [scenario.seed, scenario.seed + 1]) {
    const { problem, report } = await play({ ...scenario, seed });
    if (problem !== null)
      stop(
        `FAILED ${problem.check}: ${problem.text}\nFind the cause first. Save this as a file, and run make swarm SCENARIO=file:\n${scenarioText({ ...scenario, seed })}`,
      );
    effects = effects.filter((name) => report.effective[name] > 0);
    if (effects.length === 0) break;
  }
  return { ...scenario, effects };
}

/** Other steps often take the target of a step away, so a dropped candidate competes again without them. */
function withoutOtherSteps(candidate: Covering, missing: readonly string[]): Covering[] {
  const steps = candidate.steps.filter(({ name }) => missing.includes(name));
  const effects = candidate.effects.filter((name) => missing.includes(name));
  return steps.length < candidate.steps.length ? [{ ...candidate, steps, effects }] : [];
}

function stop(message: string): never {
  console.error(message);
  process.exit(1);
}

async function cover(): Promise<void> {
  const goals = allGoals();
  const candidates = new Map(drawCandidates(CANDIDATES).map((one) => [one, goalsOf(one)]));
  let set = readSet().filter((scenario) => !isOutdated(scenario));
  for (let tries = 0; uncovered(goals, set).length > 0; tries++) {
    const missing = uncovered(goals, set);
    const gainOf = (one: Covering): number => missing.length - uncovered(missing, [one]).length;
    const candidate = best(candidates, missing);
    if (candidate === undefined || tries === MAX_TRIES)
      stop(`No seed covers ${missing.join(', ')}: check that they are drawn and can take effect`);
    candidates.delete(candidate);
    const confirmed = await confirm(candidate, missing);
    const isKept = gainOf(confirmed) >= MIN_REACHED * gainOf(candidate);
    console.log(
      `Seed ${candidate.seed} covers ${gainOf(confirmed)} of ${missing.length} missing: ${isKept ? 'kept' : 'dropped'}`,
    );
    if (isKept) set.push(confirmed);
    else
      for (const calmer of withoutOtherSteps(candidate, missing))
        candidates.set(calmer, goalsOf(calmer));
    writeSet(set);
  }
  for (const scenario of set.toSorted((a, b) => costOf(b) - costOf(a))) {
    const others = set.filter((other) => other !== scenario);
    if (uncovered(goals, others).length === 0) set = others;
  }
  writeSet(set);
  console.log(
    `${FILE} has ${set.length} scenarios, which cover all ${goals.length} features, shapes, settings and limits`,
  );
}

// Each seed runs other code, so V8 would spend a third of the time on optimizing.
setCompilerFlags({ ...USUAL_FLAGS, budget: 20_000, checks: 60, small: 0, inlining: 200 });
await cover();
