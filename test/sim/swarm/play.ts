import { Prng } from '../../../src/base/prng.ts';
import { recover } from './checks/recovery.ts';
import type { Feature, Scenario, Use } from './feature.ts';
import { featureNamed } from './features.ts';
import { lowerLimits, restoreReplyRoom } from './limits.ts';
import { pick } from './random.ts';
import type { Report } from './report.ts';
import { type Problem, Run, type RunOptions, stackOf } from './run.ts';
import { form } from './shapes.ts';

/** Milliseconds. Faults and actions get this long after the last step before they are told to end. */
const LAST_STEP = 12_000;
const LEAST_DURATION = 3000;
/** Clients are woken this long before a step, so that it finds commands under way. */
const LEAD = 3;
/** A step waits at most this long for earlier ones to end, and then overlaps with them. */
const CALM_LIMIT = 6000;
/** For actions, and then for clients, to end. */
const END_LIMIT = 120_000;

export interface Verdict {
  readonly problem: Problem | null;
  readonly counts: Readonly<Record<string, number>>;
  readonly report: Report;
  readonly virtualMs: number;
  /** Equal for equal runs. */
  readonly hash: string;
}

/** Runs a scenario: clients, actions and faults, then the recovery and the checks. */
export async function play(scenario: Scenario, options: RunOptions = {}): Promise<Verdict> {
  const run = new Run(scenario, options);
  run.cleanups.push(lowerLimits(scenario.limits), run.needs.locks.watchAttempts());
  run.cleanups.push(run.reached.watch());
  let isOver = false;
  run.tasks.spawn(async () => {
    await phases(run);
    isOver = true;
  });
  try {
    await run.tasks.drive(() => isOver || run.problem !== null);
  } catch (error) {
    run.fail('exit', stackOf(error));
  }
  for (const cleanup of run.cleanups) cleanup();
  if (run.problem !== null) {
    for (const { name, slots } of run.fleet.groups)
      run.say(`${name}: ${JSON.stringify(slots?.state)}`);
  }
  const { problem, counts, report, now, simulation } = run;
  return { problem, counts, report, virtualMs: now, hash: simulation.traceHash() };
}

async function phases(run: Run): Promise<void> {
  const { scenario, tasks } = run;
  for (const { prepare } of featuresOf([...scenario.clients, ...scenario.steps]))
    await prepare?.(run);
  await run.conditions.during('degraded', () => form(run));
  // Groups that have just met still exchange their users, which would excuse the first commands.
  await tasks.until(() => !run.conditions.held(['no-holder'], run.now), 500);
  for (const { name, seed } of scenario.clients)
    await featureNamed(name).setUp?.(run, new Prng(3, seed));
  run.conditions.forget(['outage', 'cold-start']);
  if (scenario.hasHome) run.home = pick(run.simulation.random, run.fleet.nodes);
  let start = run.now;
  run.stir();
  const clients = new Uses(run);
  const steps = new Uses(run);
  for (const use of scenario.clients) clients.start(use);
  for (const step of scenario.steps) {
    await run.sleep(Math.max(0, start + step.at - LEAD - run.now));
    if (step.awaitsCalm) start += await awaitCalm(run, steps);
    run.stir();
    await run.sleep(Math.max(0, start + step.at - run.now));
    run.say(`step ${step.name}`);
    steps.start(step).then((result) => run.report.step(step.name, result !== false));
    if (run.now < run.quiet.until) start += await run.awaitActivity();
  }
  await tasks.until(() => steps.isIdle && run.now > start + LEAST_DURATION, LAST_STEP, 200);
  run.say('the faults end');
  run.isCalming = true;
  await steps.end();
  await recover(run, featuresOf(scenario.steps));
  run.isEnding = true;
  restoreReplyRoom();
  await clients.end();
  for (const { check } of featuresOf([...scenario.clients, ...scenario.steps])) await check?.(run);
  await recover(run, []);
}

/** Waits until the steps have ended and all groups are whole again. Returns how many ms that took. */
async function awaitCalm(run: Run, steps: Uses): Promise<number> {
  const since = run.now;
  const isCalm = (): boolean =>
    !steps.isDisturbing && run.fleet.groups.every(({ isWhole }) => isWhole);
  await run.tasks.until(isCalm, CALM_LIMIT, 100);
  return run.now - since;
}

function featuresOf(uses: readonly Use[]): Feature[] {
  return [...new Set(uses.map(({ name }) => name))].map(featureNamed);
}

/** Features that are running. */
class Uses {
  readonly #run: Run;
  readonly #running: Set<Use> = new Set();

  constructor(run: Run) {
    this.#run = run;
  }

  get isIdle(): boolean {
    return this.#running.size === 0;
  }

  get isDisturbing(): boolean {
    return featuresOf([...this.#running]).some(({ isBackground }) => !isBackground);
  }

  start(use: Use): Promise<unknown> {
    this.#running.add(use);
    return this.#run.tasks
      .spawn(() => featureNamed(use.name).run(this.#run, new Prng(2, use.seed)))
      .finally(() => this.#running.delete(use));
  }

  async end(): Promise<void> {
    if (await this.#run.tasks.until(() => this.isIdle, END_LIMIT)) return;
    const names = [...this.#running].map(({ name }) => name);
    this.#run.fail('recovery', `these do not end: ${names.join(', ')}`);
  }
}
