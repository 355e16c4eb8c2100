import { play } from '../play.ts';
import { scenarioText } from '../scenario.ts';
import { type Covering, FILE, readSet } from './set.ts';

/** Each part has a test file, so that they spread over the cores. */
const PARTS = 3;
/** A change to the servers shifts the timing of a run, so a step that misses its target gets more seeds. */
const ATTEMPTS = 3;

export interface Played {
  readonly failure: string | null;
  /** Operations on counters and registers. */
  readonly acknowledged: number;
}

/** `part` counts from 1. */
export async function testPart(t, part: number): Promise<void> {
  let total = 0;
  for (const scenario of readSet().filter((_, i) => i % PARTS === part - 1)) {
    const { failure, acknowledged } = await playCovering(scenario);
    t.ok(failure === null, `the scenario with seed ${scenario.seed}`, { failure });
    total += acknowledged;
  }
  t.ok(total > 300, `${total} operations were acknowledged`);
}

/** A run that fails a check is never repeated. */
export async function playCovering({ effects, ...stored }: Covering): Promise<Played> {
  let missing = effects;
  for (let i = 0; i < ATTEMPTS; i++) {
    const scenario = { ...stored, seed: stored.seed + i };
    const { problem, report, counts } = await play(scenario);
    if (problem !== null)
      return failed(
        `${problem.check}: ${problem.text}\nSave this as a file, and run make swarm SCENARIO=file:\n${scenarioText(scenario)}`,
      );
    missing = missing.filter((name) => !report.effective[name]);
    if (missing.length === 0) return { failure: null, acknowledged: counts['acknowledged'] ?? 0 };
  }
  return failed(
    `No step of ${missing.join(', ')} takes effect in the scenario with seed ${stored.seed}. ` +
      `Unless that is a bug, remove them from its effects in ${FILE}, and run make swarm-cover`,
  );
}

function failed(text: string): Played {
  return { failure: text, acknowledged: 0 };
}
