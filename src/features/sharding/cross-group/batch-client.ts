import type { Reply } from '../../../resp/reply.ts';
import { NO_LOOP, NO_TOUCH } from '../../../server/session/observation.ts';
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
  /** Ends its wait for a turn with this outcome. */
  leaveLine(reply: Reply): void;
}

export function wholeOf({ work }: Job): Operation {
  return work.operations[0] as Operation;
}

/** A batch needs the groups of all its clients, and runs with the user, protocol and modes of one. */
export function batchKeyOf(job: Job): string {
  const { command, session, observation, protocol, user } = job.pending;
  if ((observation & NO_LOOP) !== 0) return `${session.id}`;
  const { command: whole, keys } = wholeOf(job);
  // Only a move has a key that the others in its line may lack.
  const isMove = keys.length !== whole.blocking?.keys(job.request).length;
  const groups = isMove ? keys.map(job.plan.ownerOf) : [];
  return `${command.name} ${groups} ${protocol} ${observation & NO_TOUCH} ${user}`;
}
