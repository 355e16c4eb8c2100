import { type Budget, Overspent } from '../budget.ts';

/** Lua and its commands together: about as long as Redis lets a script run before it answers BUSY. */
const MAX_SCRIPT_STEPS = 5_000_000_000;

/** The scripts of one transaction share the limit. */
export function spendOnScript(budget: Budget, steps: number): void {
  if (budget.spentSteps + steps > MAX_SCRIPT_STEPS) {
    throw new Overspent(
      `the script would take too long: more than ${MAX_SCRIPT_STEPS} steps of work`,
    );
  }
  budget.spendSteps(steps);
}
