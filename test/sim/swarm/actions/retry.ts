import type { Feature } from '../feature.ts';
import type { Group } from '../fleet.ts';
import type { Run } from '../run.ts';

/** Milliseconds for which an operator waits for a better moment. */
const PATIENCE = 10_000;

const newAttempts = (): { running: number } => ({ running: 0 });

/** Whether nothing is under way for which the cluster would refuse a change. */
function isSettled(run: Run): boolean {
  const isFree = ({ isWhole, isImporting, leader, slots }: Group): boolean =>
    isWhole && !isImporting && !leader.replica.keyspace.isFollowing && slots?.isMoving !== true;
  return (
    run.state(newAttempts).running === 0 &&
    !run.conditions.held(['full-disk', 'failing-snapshots'], run.now) &&
    run.fleet.groups.every(isFree)
  );
}

/** Waits for a while until it holds. False: the faults have ended first. */
export async function awaitMoment(run: Run, holds: () => boolean): Promise<boolean> {
  await run.tasks.until(() => run.isCalming || holds(), PATIENCE, 100);
  return !run.isCalming;
}

/**
 * The first attempt meets whatever is under way, and is often rightly refused. As an operator would, this
 * then waits for the cluster to settle, and tries once more.
 */
export function retried(attempt: Feature['run']): Feature['run'] {
  return async (run, random) => {
    const attempts = run.state(newAttempts);
    const once = async (): Promise<boolean> => {
      attempts.running++;
      const result = await attempt(run, random);
      attempts.running--;
      return result !== false;
    };
    if (await once()) return true;
    await run.hold(300);
    return (await awaitMoment(run, () => isSettled(run))) && once();
  };
}
