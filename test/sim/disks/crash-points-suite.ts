import t from 'tap';
import { enumerateCrashes, type Scenario } from './crash-points.ts';
import { STRIDE } from './stride.ts';

/**
 * SEED= first seed, ROUNDS= number of seeds, each a different run. TEARS= power cuts at each point,
 * plus a kill; without it each point gets one of two power cuts or the kill.
 */
const FIRST = Number(process.env['SEED'] ?? 1);
const ROUNDS = Number(process.env['ROUNDS'] ?? 1);
const TEARS = Number(process.env['TEARS'] ?? 0);

/** One test for each scenario. With even seeds the next process crashes early too. */
export function testCrashes(scenarios: readonly Scenario[]): void {
  for (const scenario of scenarios) {
    t.test(`crashes in disk operations: ${scenario.title}`, async (t) => {
      for (let seed = FIRST; seed < FIRST + ROUNDS; seed++) {
        const takesTurns = TEARS === 0;
        const tears = takesTurns ? 2 : TEARS;
        const options = {
          seed,
          tears,
          kills: true,
          takesTurns,
          twice: seed % 2 === 0,
          stride: STRIDE,
        };
        const { problems, points, crashes } = enumerateCrashes(scenario, options);
        for (const problem of problems.slice(0, 5)) t.fail(`seed ${seed}: ${problem}`);
        const expected = Math.ceil(points / STRIDE) * (takesTurns ? 1 : tears + 1);
        t.equal(crashes, expected, `${points} operations, ${problems.length} problems`);
      }
    });
  }
}
