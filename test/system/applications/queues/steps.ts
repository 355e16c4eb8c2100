/** The steps that the scenarios of job queues share. */
import type { Test } from 'tap';
import { eventually } from '../../../support/real-cluster.ts';
import { progress, report } from '../../failover/faults.ts';
import { JobQueue } from './job-queue.ts';
import { QUEUES } from './programs.ts';

/** BullMQ finds a job whose reply was lost after two checks for stalled jobs, 30 seconds apart. */
const DRAIN_MS = 120_000;

/** All installed job queues, side by side on one URL. */
export function startQueues(t: Test, port: number, all = QUEUES): JobQueue[] {
  for (const { name, skip } of all) if (skip) t.pass(name, { skip });
  return all.filter(({ skip }) => !skip).map((programs) => new JobQueue(t, programs, port));
}

/** Waits for six more jobs of each queue. All are under load when this returns. */
export async function working(queues: readonly JobQueue[]): Promise<void> {
  const complete = async (queue: JobQueue): Promise<void> => {
    queue.resume();
    await progress(queue.name, () => [queue.completed().length], 6);
    // It leaves the CPU to the slower ones.
    queue.isProducing = false;
  };
  await Promise.all(queues.map(complete));
  for (const queue of queues) queue.resume();
}

/** Stops the producers, and gives the workers time for the rest. The verdict names what is left. */
export async function drain(
  queues: readonly JobQueue[],
  due = (queue: JobQueue): number[] => queue.missing(),
): Promise<void> {
  for (const queue of queues) queue.isProducing = false;
  const areDone = () => queues.every((queue) => queue.isProducerIdle && due(queue).length === 0);
  await eventually('all jobs', () => areDone() || undefined, DRAIN_MS).catch(() => {});
}

/** Prints the figures, also when the test has failed before. */
export async function reporting(
  t: Test,
  faults: object,
  queues: readonly JobQueue[],
  scenario: () => Promise<void>,
): Promise<void> {
  await t.resolves(scenario(), 'jobs complete after every fault');
  report(t, faults, queues.map(String));
}

export function noticedNothing(t: Test, queue: JobQueue, allowed?: RegExp): void {
  t.equal(queue.workerExits, 0, `${queue.name}: no worker exits`);
  t.same(queue.missing(), [], `${queue.name}: no job is lost`);
  const errors = queue.producerErrors.filter((error) => !allowed?.test(error));
  t.same(errors, [], `${queue.name}: no error in the producer`);
}
