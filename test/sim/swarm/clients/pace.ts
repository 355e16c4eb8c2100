import type { Prng } from '../../../../src/base/prng.ts';
import { Connection, type ConnectionOptions, type Result } from '../connection.ts';
import { TAGS } from '../keys.ts';
import { pick, shuffled } from '../random.ts';
import type { Run } from '../run.ts';

/** Milliseconds after an event in which clients race, and in which they keep their usual pace. */
const RACE = 8;
const LIVELY = 300;
/** At other times their pauses are longer by this factor. */
const QUIET = 5;
/** With more clients than this, each of them rests longer at such times. */
const CROWD = 10;

/**
 * Repeats `round` until the run ends, with pauses of up to `pause` ms. Commands take most of the CPU time of
 * a run, so they gather where something happens.
 */
export async function repeat(
  run: Run,
  random: Prng,
  pause: number,
  round: () => Promise<unknown>,
): Promise<void> {
  const quiet = QUIET * Math.max(1, run.scenario.clients.length / CROWD);
  while (!run.isEnding) {
    if (run.now < run.quiet.until) await run.awaitActivity();
    await round();
    const since = run.now - run.stirredAt;
    if (since > RACE)
      await run.rest(random.below(since < LIVELY ? pause : Math.round(quiet * pause)));
    await run.sleep(random.float() * (random.chance(0.5) ? RACE : 2 * pause));
  }
}

/** The tags that a client uses: often one, so that it stays with one group. */
export function someTags(random: Prng): string[] {
  return shuffled(random, TAGS).slice(0, pick(random, [1, 1, 2, TAGS.length]));
}

/** Reads after the recovery, from any node. */
export async function finalRead(
  run: Run,
  words: readonly string[],
  options: ConnectionOptions = {},
): Promise<Result> {
  const connection = new Connection(run, run.simulation.random, options);
  for (let tries = 1; ; tries++) {
    const result = await connection.call(...words);
    if (result.kind !== 'done' && tries < 50) continue;
    if (result.kind !== 'done') run.fail('recovery', `${words.join(' ')} gets: ${result.error}`);
    connection.close();
    return result;
  }
}
