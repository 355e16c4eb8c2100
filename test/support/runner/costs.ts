import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { inCheckout } from '../../checkout.ts';
import { type Costs, nameOf } from '../../plan.ts';

const FILE = inCheckout('test/costs.json');
/** Cheaper files are left out, which keeps the record short. */
const MIN_SECONDS = 0.3;

export function readCosts(): Costs {
  return JSON.parse(readFileSync(FILE, 'utf8'));
}

/** Replaces the costs of the files that were measured, and keeps the others. */
export function recordCosts(measured: ReadonlyMap<string, { readonly cpu: number }>): void {
  const costs = { ...readCosts() };
  for (const [file, { cpu }] of measured) costs[nameOf(file)] = Number(cpu.toFixed(1));
  const kept = Object.entries(costs)
    .filter(([name, cpu]) => cpu >= MIN_SECONDS && existsSync(inCheckout(`test/${name}.test.ts`)))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(FILE, `${JSON.stringify(Object.fromEntries(kept), null, 2)}\n`);
}
