import { type LogIndex, NO_TERM, type Term } from '../../base/ids.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Replica } from '../../replica/replica.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { awaitsOutcome, type ClientQueue, type ProxiedCommand } from './client-queue.ts';

/**
 * What is to be done about a command whose reply did not come.
 * - `answer`: this node has the reply from its own log.
 * - `resend`: it had no effect, and never will have.
 * - `refused`: the same, but a later write of its client has run, so its turn is over.
 * - `unknown`: it may have run.
 * - `blocked`: it still waits, and the leader is about to end that.
 */
export type Verdict = 'answer' | 'resend' | 'refused' | 'unknown' | 'blocked';

/**
 * The verdicts for one client's unanswered commands, given in their order. `isFenced`: this node has applied
 * every entry that they can ever have.
 */
export function judge(commands: readonly ProxiedCommand[], isFenced: boolean): Verdict[] {
  let mayBeOvertaken = false;
  const verdicts: Verdict[] = [];
  for (const { isWrite, isTraced, fate, pending } of commands.toReversed()) {
    if (!isWrite) {
      // A message that was not published yet observes nothing.
      const mayRepeat = !mayBeOvertaken || publishes(pending.command);
      if (fate === 'ended') verdicts.push('answer');
      else verdicts.push(mayRepeat ? 'resend' : 'unknown');
    } else if (fate === 'ended' || fate === 'parked') {
      verdicts.push(fate === 'ended' ? 'answer' : 'blocked');
      mayBeOvertaken = true;
    } else if (!isTraced || fate === 'unknown' || !isFenced) {
      verdicts.push('unknown');
      mayBeOvertaken = true;
    } else verdicts.push(mayBeOvertaken ? 'refused' : 'resend');
  }
  return verdicts.reverse();
}

/** One client's commands that went to one leader, whose replies will not come. */
interface Doubt {
  commands: ProxiedCommand[];
  readonly term: Term;
  /** The last entry that one of them can be; Infinity while only a later term can tell. */
  fence: number;
  readonly since: number;
  /** Not given up before this, whatever the hold time. */
  readonly keptUntil: number;
  /** The reply of those whose outcome stays unknown. */
  readonly error: ErrorReply;
  /** Only a blocking command is left, whose client was disconnected. */
  isGivenUp: boolean;
}

interface InDoubtEvents {
  decided(command: ProxiedCommand, verdict: Exclude<Verdict, 'blocked'>, doubt: Doubt): void;
  /** A blocking command has been in doubt for too long. */
  expired(command: ProxiedCommand): void;
  /** Some of the queue's commands were decided. */
  changed(queue: ClientQueue): void;
  /** Whether commands that have waited since then for a leader are given up. */
  holdHasEnded(since: number): boolean;
}

/**
 * Commands that were sent, and whose replies will not come.
 *
 * A leader appends a command only in the term that it was sent for, and nothing from a connection that it
 * has replaced. So once this node has applied an entry of a later term, or the entry that the leader has
 * named as the fence, it has seen the command's entry or there will never be one.
 */
export class InDoubt {
  readonly #events: InDoubtEvents;
  readonly #doubts: Map<ClientQueue, Doubt> = new Map();

  constructor(events: InDoubtEvents) {
    this.#events = events;
  }

  get isEmpty(): boolean {
    return this.#doubts.size === 0;
  }

  get count(): number {
    let count = 0;
    for (const { commands } of this.#doubts.values()) count += commands.length;
    return count;
  }

  add(
    command: ProxiedCommand,
    limits: Pick<Doubt, 'fence' | 'since' | 'keptUntil' | 'error'>,
  ): void {
    const doubt = this.#doubts.get(command.queue);
    if (doubt === undefined) {
      this.#doubts.set(command.queue, {
        ...limits,
        commands: [command],
        term: command.queue.term,
        isGivenUp: false,
      });
      return;
    }
    doubt.commands.push(command);
    doubt.fence = Math.max(doubt.fence, limits.fence);
  }

  fenced(term: Term, index: LogIndex): void {
    for (const doubt of this.#doubts.values()) {
      if (doubt.term === term) doubt.fence = Math.min(doubt.fence, index);
    }
  }

  /** Decides what can be decided by now. */
  resolve({ raft, applied, snapshots }: Replica): void {
    if (snapshots.isLoading) return;
    const term = raft.termAt(applied) ?? NO_TERM;
    for (const [queue, doubt] of this.#doubts) {
      const isFenced = term > doubt.term || applied >= doubt.fence;
      if (isFenced || !doubt.commands.some(({ isTraced }) => isTraced))
        this.#decide(queue, doubt, isFenced);
    }
  }

  /** Gives up what has waited for too long. */
  expire(now: number): void {
    for (const [queue, doubt] of this.#doubts) {
      if (doubt.isGivenUp || now < doubt.keptUntil) continue;
      if (now - doubt.since < queue.session.outcomeHold) continue;
      if (!this.#events.holdHasEnded(doubt.since)) continue;
      this.#decide(queue, doubt, false);
      doubt.isGivenUp = true;
      for (const command of doubt.commands) this.#events.expired(command);
    }
  }

  /** The node stops. */
  close(): void {
    for (const [queue, doubt] of this.#doubts) {
      this.#decide(queue, doubt, false);
      for (const command of doubt.commands) this.#events.decided(command, 'unknown', doubt);
    }
    this.#doubts.clear();
  }

  /** A blocking command stays until its fence: it may yet take an element, or lose it to a requeue. */
  #decide(queue: ClientQueue, doubt: Doubt, isFenced: boolean): void {
    const commands = doubt.commands.sort((a, b) => a.pending.order - b.pending.order);
    const verdicts = judge(commands, isFenced);
    doubt.commands = [];
    for (const [i, command] of commands.entries()) {
      const verdict = verdicts[i] ?? 'unknown';
      const mayChange =
        awaitsOutcome(command.pending) && command.isTraced && command.fate !== 'unknown';
      if (verdict === 'blocked' || (mayChange && !isFenced)) doubt.commands.push(command);
      else this.#events.decided(command, verdict, doubt);
    }
    if (doubt.commands.length === 0) this.#doubts.delete(queue);
    if (doubt.commands.length < commands.length) this.#events.changed(queue);
  }
}
