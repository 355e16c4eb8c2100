import { type LogIndex, NO_TERM, type Term } from '../../base/ids.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Lane, Relay } from './lane.ts';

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
function judge(relays: readonly Relay[], isFenced: boolean): Verdict[] {
  let laterWrite: 'none' | 'may-have-run' | 'ran' = 'none';
  const verdicts: Verdict[] = [];
  for (const { effect, fate, pending } of relays.toReversed()) {
    if (effect === 'none') {
      // A message that was not published yet observes nothing.
      const mayRepeat = laterWrite === 'none' || publishes(pending.command);
      if (fate === 'ended') verdicts.push('answer');
      else verdicts.push(mayRepeat ? 'resend' : 'unknown');
    } else if (fate === 'ended' || fate === 'parked') {
      verdicts.push(fate === 'ended' ? 'answer' : 'blocked');
      laterWrite = 'ran';
    } else if (effect === 'untraced' || fate === 'unknown' || !isFenced) {
      verdicts.push('unknown');
      if (laterWrite === 'none') laterWrite = 'may-have-run';
    } else verdicts.push(laterWrite === 'none' ? 'resend' : 'refused');
  }
  return verdicts.reverse();
}

/** One client's commands that went to one leader, whose replies will not come. */
interface Doubt {
  relays: Relay[];
  readonly term: Term;
  /** The last entry that one of them can be; Infinity while only a later term can tell. */
  fence: number;
  readonly since: number;
  /** Not given up before this, whatever the hold time. */
  readonly keptUntil: number;
  /** Only a blocking command is left, whose client was disconnected. */
  isGivenUp: boolean;
}

interface InDoubtEvents {
  decided(relay: Relay, verdict: Exclude<Verdict, 'blocked'>, since: number): void;
  /** A blocking command has been in doubt for too long. */
  expired(relay: Relay): void;
  /** Some of the lane's commands were decided. */
  changed(lane: Lane): void;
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
  readonly #doubts: Map<Lane, Doubt> = new Map();

  constructor(events: InDoubtEvents) {
    this.#events = events;
  }

  get isEmpty(): boolean {
    return this.#doubts.size === 0;
  }

  get count(): number {
    let count = 0;
    for (const { relays } of this.#doubts.values()) count += relays.length;
    return count;
  }

  add(relay: Relay, limits: Pick<Doubt, 'fence' | 'since' | 'keptUntil'>): void {
    const doubt = this.#doubts.get(relay.lane);
    if (doubt === undefined) {
      this.#doubts.set(relay.lane, {
        ...limits,
        relays: [relay],
        term: relay.term,
        isGivenUp: false,
      });
      return;
    }
    doubt.relays.push(relay);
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
    for (const [lane, doubt] of this.#doubts) {
      const isFenced = term > doubt.term || applied >= doubt.fence;
      if (isFenced || !doubt.relays.some(isTraced)) this.#decide(lane, doubt, isFenced);
    }
  }

  /** Gives up what has waited for too long. */
  expire(now: number): void {
    for (const [lane, doubt] of this.#doubts) {
      if (doubt.isGivenUp || now < doubt.keptUntil) continue;
      if (!this.#events.holdHasEnded(doubt.since)) continue;
      this.#decide(lane, doubt, false);
      doubt.isGivenUp = true;
      for (const relay of doubt.relays) this.#events.expired(relay);
    }
  }

  /** The node stops. */
  close(): void {
    for (const [lane, doubt] of this.#doubts) {
      this.#decide(lane, doubt, false);
      for (const relay of doubt.relays) this.#events.decided(relay, 'unknown', doubt.since);
    }
    this.#doubts.clear();
  }

  /** A blocking command stays until its fence: it may yet take an element, or lose it to a requeue. */
  #decide(lane: Lane, doubt: Doubt, isFenced: boolean): void {
    const relays = doubt.relays.sort((a, b) => a.pending.order - b.pending.order);
    const verdicts = judge(relays, isFenced);
    doubt.relays = [];
    for (const [i, relay] of relays.entries()) {
      const verdict = verdicts[i] ?? 'unknown';
      const mayChange = relay.pending.isPatient && isTraced(relay) && relay.fate !== 'unknown';
      if (verdict === 'blocked' || (mayChange && !isFenced)) doubt.relays.push(relay);
      else this.#events.decided(relay, verdict, doubt.since);
    }
    if (doubt.relays.length === 0) this.#doubts.delete(lane);
    if (doubt.relays.length < relays.length) this.#events.changed(lane);
  }
}

function isTraced({ effect }: Relay): boolean {
  return effect === 'traced';
}
