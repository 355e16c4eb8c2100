import { damageFaults } from './damage.ts';
import type { Fault, SystemName } from './fault.ts';
import { machineFaults } from './machines.ts';
import { partitions } from './partitions.ts';
import { processFaults } from './processes.ts';
import { volumeFaults } from './volumes.ts';

export const FAULTS: readonly Fault[] = [
  ...partitions,
  ...processFaults,
  ...damageFaults,
  ...machineFaults,
  ...volumeFaults,
];

/**
 * By name, or all of one kind by its first word; `all` that `system` has, `none`. Throws an error that says
 * what there is.
 */
export function faultsNamed(
  names: readonly string[],
  system: SystemName,
  groups = 1,
): readonly Fault[] {
  const possible = FAULTS.filter(
    (fault) => (fault.system ?? system) === system && (groups > 1 || fault.isSharded !== true),
  );
  return names.flatMap((name) => {
    if (name === 'none') return [];
    const found = possible.filter(
      (fault) => name === 'all' || fault.name === name || fault.name.startsWith(`${name}-`),
    );
    if (found.length > 0) return found;
    const known = possible.map((fault) => fault.name).join(', ');
    if (FAULTS.some((fault) => fault.name === name && fault.isSharded))
      throw new Error(`${name} needs GROUPS=2 or more`);
    throw new Error(`${system} has no fault '${name}'; there are ${known}`);
  });
}
