import type { Reply } from '../../../resp/reply.ts';
import { isAlike } from '../pipelines/stretch.ts';
import type { Job } from './job.ts';
import type { Contender } from './turns.ts';
import type { Operation } from './work.ts';

/** A blocked client that waits for its turn. */
export interface BatchClient extends Contender {
  readonly job: Job;
  /** An element may be taken for it from now on, so it must stay until {@link leaveBatch}. */
  joinBatch(): void;
  /** Without a reply, nothing has run for it, and it waits on. */
  leaveBatch(reply?: Reply): void;
  /** Its keys have been empty at some moment since it arrived. */
  foundEmpty(): void;
}

export function wholeOf({ work }: Job): Operation {
  return work.operations[0] as Operation;
}

/** A batch runs with the permissions, the protocol and the tracking of one client. */
export function mayShare({ pending: one }: Job, { pending: other }: Job): boolean {
  const isTracked = one.session.tracking !== null || other.session.tracking !== null;
  return one.command === other.command && isAlike(one, other) && !isTracked;
}
