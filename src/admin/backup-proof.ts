import { Trial } from '../keyspace/snapshot/trial.ts';
import type { SlotState } from '../slots/state.ts';
import { countText } from './sizes.ts';
import { AdminError, type AdminTools } from './tools.ts';
import { verifyBackup } from './verify-snapshot.ts';

/** The part of the memory that a trial may fill. Completing a value can double it. */
const MEMORY_PART = 0.35;

/** Another attempt with the same node would give the same. */
export class Unrestorable extends AdminError {}

/**
 * Checks and loads a new backup as `restore` does, but without keeping its keys: the job may have little
 * memory, or share it with the node. Resolves to its slot map.
 */
export async function proveBackup(
  tools: AdminTools,
  path: string,
  from: string,
): Promise<SlotState | null> {
  const facts = tools.world.process;
  const trial = new Trial(() => {
    const { heap, total } = facts.memory();
    return heap < MEMORY_PART * facts.limits.heap && total < 2 * MEMORY_PART * facts.limits.usable;
  });
  const { damages, report } = await verifyBackup(tools, path, trial);
  if (damages[0] !== undefined)
    throw new Unrestorable(
      `the backup from ${from} could not be restored, so it is not kept: ${damages[0].what}. ` +
        'Back up from another member (with --all, make that the leader), or use balsa-admin export. Then replace this node',
    );
  if (trial.skippedValues > 0)
    tools.error(
      `balsa-admin: note: for lack of memory, only the checksums of ${countText(trial.skippedValues, 'large value')} ` +
        `from ${from} were checked. Run balsa-admin verify with the memory of a node`,
    );
  return report?.dataset?.slotMap ?? null;
}
