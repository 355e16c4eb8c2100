import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { interruption } from '../../replica/outcomes/interruption.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { Destination, ProxiedCommand } from './client-queue.ts';

/** Milliseconds beyond the timeout of a blocking pop for which its client is trusted to be still waiting. */
const GRACE = 3000;

const OVERDUE = new ErrorReply(
  'TIMEOUT an outage has held a pop far beyond its timeout, so it takes no element',
);

type Parts = Pick<Shared, 'own' | 'now'>;

interface OverduePop {
  readonly keys: readonly string[];
  readonly timedOut: Reply;
}

/** Returns null unless this is a blocking pop, and `waited` ms are far beyond its timeout. */
export function overduePop(
  command: DataCommand | LocalCommand,
  args: Args,
  waited: number,
): OverduePop | null {
  if (waited <= GRACE || command.kind !== 'write') return null;
  const { blocking } = command;
  const request = command.parse(args);
  if (blocking?.putBack === undefined || isError(request)) return null;
  const timeout = blocking.timeout(request);
  if (timeout === 0 || waited <= timeout + GRACE) return null;
  return { keys: blocking.keys(request), timedOut: blocking.timedOut };
}

/**
 * Ends the blocking pops that an outage has held far beyond their timeouts, without running them. The client
 * of such a pop may be giving up at this moment, and an element that crossed its hang-up would be lost.
 * If the keys are empty, the pop has timed out. Otherwise no reply is true, so the connection closes.
 */
export class OverduePops implements Destination {
  readonly #host: Parts;
  readonly #finish: (command: ProxiedCommand, reply: Reply) => void;

  constructor(host: Parts, finish: (command: ProxiedCommand, reply: Reply) => void) {
    this.#host = host;
    this.#finish = finish;
  }

  /** A leader that has refused the command, as in a pause, is no outage. */
  accepts(command: ProxiedCommand): boolean {
    const { pending, refusedAt } = command;
    if (!pending.isPatient || !pending.session.hidesOutages || refusedAt !== null) return false;
    return this.#popOf(command) !== null;
  }

  send(command: ProxiedCommand): void {
    const { session, db } = command.pending;
    const { keys, timedOut } = this.#popOf(command) as OverduePop;
    // The commands behind it have waited as long.
    session.heldUntil = this.#host.now();
    const counted = (count: Reply): void => {
      if (count !== 0) session.giveUp(OVERDUE);
      this.#finish(command, count === 0 ? timedOut : interruption());
    };
    this.#host.own.run(['EXISTS', ...keys], counted, { db, principal: session });
  }

  #popOf({ pending, body }: ProxiedCommand): OverduePop | null {
    const waited = pending.waitedUntil(this.#host.now());
    return waited <= GRACE ? null : overduePop(pending.command, decodeCommand(body), waited);
  }
}
