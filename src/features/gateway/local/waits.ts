import { fanOut } from '../../../client/fan-out.ts';
import type { Copies, CopiesWanted } from '../../../commands/local.ts';
import { type ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { listIn } from '../../../resp/reply-parts.ts';
import { UNBLOCKED } from '../../../server/dispatch/copies.ts';
import type { Core } from '../../../server/feature.ts';
import type { Waits } from '../../../server/local/view.ts';
import type { Session } from '../../../server/session/session.ts';
import type { Timer } from '../../../world/world.ts';
import type { Relay } from './relay.ts';

/** The milliseconds that a leader is asked to wait at a time, so that no wait outlives its client by long. */
const ROUND = 500;
/** Milliseconds that the leaders' last answers get beyond the client's timeout. */
const GRACE = 100;

interface Parts {
  readonly relay: Relay;
  /** Every committed write is on so many nodes besides its leader. */
  copies(): number;
  /** For each group with slots: an index that the writes answered so far are not above. */
  applied(): ReadonlyMap<string, number>;
}

interface Wait {
  readonly wanted: CopiesWanted;
  readonly applied: ReadonlyMap<string, number>;
  readonly deadline: number;
  readonly timer: Timer | null;
  readonly done: (copies: Copies | ErrorReply) => void;
  found: Copies;
}

/** WAIT and WAITAOF on a gateway. The leaders count, and the gateway itself is never a copy. */
export class RelayedWaits implements Waits {
  readonly #host: Pick<Core, 'world' | 'now'>;
  readonly #parts: Parts;
  readonly #waits: Map<Session, Wait> = new Map();

  constructor(host: Pick<Core, 'world' | 'now'>, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
  }

  known(): Copies {
    return { leader: 0, others: this.#parts.copies(), replicas: 0 };
  }

  proved(_session: Session, wanted: CopiesWanted): Copies | null {
    return isEnough(this.known(), wanted) ? this.known() : null;
  }

  /** The leaders hear of a wait when it begins. */
  expect(): void {}

  wait(session: Session, wanted: CopiesWanted, done: Wait['done']): void {
    const { timeout } = wanted;
    const end = (): void => void this.end(session, 'timeout');
    const wait = {
      wanted,
      done,
      applied: this.#parts.applied(),
      deadline: timeout === 0 ? Number.POSITIVE_INFINITY : this.#host.now() + timeout,
      timer:
        timeout === 0 || timeout > 2 ** 30
          ? null
          : this.#host.world.timers.after(timeout + GRACE, end),
      found: this.known(),
    };
    this.#waits.set(session, wait);
    this.#ask(session, wait);
  }

  #ask(session: Session, wait: Wait): void {
    const { leader, others, countsReplicas } = wait.wanted;
    const timeout = Math.max(1, Math.ceil(Math.min(ROUND, wait.deadline - this.#host.now())));
    const ask = ([group, index]: [string, number], answer: (reply: Reply) => void): void => {
      const numbers = [index, leader, others, Number(countsReplicas), timeout];
      this.#parts.relay.request(group, ['COPIES', ...numbers.map(String)], null, answer);
    };
    fanOut([...wait.applied], ask, (answers) => {
      if (this.#waits.get(session) !== wait) return;
      const replies = [...answers.values()];
      const hasFailed = replies.length === 0 || replies.some(isError);
      if (!hasFailed) wait.found = fewest(replies);
      const isOver = isEnough(wait.found, wait.wanted) || this.#host.now() >= wait.deadline;
      if (isOver || session.gone) this.end(session, 'timeout');
      else this.#host.world.timers.after(hasFailed ? ROUND : 0, () => this.#ask(session, wait));
    });
  }

  end(session: Session, how: 'timeout' | 'error'): boolean {
    const wait = this.#waits.get(session);
    if (wait === undefined) return false;
    this.#waits.delete(session);
    wait.timer?.cancel();
    wait.done(how === 'error' ? UNBLOCKED : wait.found);
    return true;
  }
}

function isEnough({ leader, others, replicas }: Copies, wanted: CopiesWanted): boolean {
  return (
    leader >= wanted.leader && others + (wanted.countsReplicas ? replicas : 0) >= wanted.others
  );
}

/** The client may have written in any group, so the one with the fewest copies counts. */
function fewest(replies: readonly Reply[]): Copies {
  const least = (at: number): number =>
    Math.min(...replies.map((reply) => Number(listIn(reply)[at])));
  return { leader: least(0), others: least(1), replicas: least(2) };
}
