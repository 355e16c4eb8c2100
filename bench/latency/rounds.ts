import { countFrom } from '../compare/sides.ts';
import type { Subject } from './subjects.ts';

const ROUNDS: number = countFrom('ROUNDS', 5);

/** Measures each subject once in every round, and reverses their order between rounds. */
export async function inRounds<T>(
  subjects: readonly Subject[],
  measure: (subject: Subject) => Promise<T>,
): Promise<T[][]> {
  const runs = subjects.map((subject) => ({ subject, results: [] as T[] }));
  for (let round = 0; round < ROUNDS; round++) {
    console.log(`-- round ${round + 1} of ${ROUNDS}`);
    for (const { subject, results } of round % 2 === 0 ? runs : runs.toReversed())
      results.push(await measure(subject));
  }
  return runs.map(({ results }) => results);
}
