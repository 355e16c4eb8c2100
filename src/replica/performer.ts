import { fail } from '../base/assert.ts';
import type { Effects } from '../raft/effects.ts';
import type { Raft } from '../raft/raft.ts';
import type { Peers } from './links/peers.ts';
import type { LogStore } from './log-store.ts';
import type { ReplicaEvents } from './replica-setup.ts';
import type { Roster } from './roster.ts';
import type { Snapshots } from './snapshot/snapshots.ts';
import type { Turns } from './turns.ts';

interface PerformerSetup {
  readonly raft: Raft;
  readonly store: LogStore;
  readonly peers: Peers;
  readonly roster: Roster;
  readonly snapshots: Snapshots;
  readonly turns: Turns;
  readonly events: ReplicaEvents;
  /** Tells the core the time. */
  readonly wake: () => void;
}

/** Does what the core asks for, and tells it what the disk answers. */
export class Performer {
  readonly #setup: PerformerSetup;
  /** The newest step that was given to the disk. */
  #sequence = 0;
  #isPersisting = false;
  #isStopped = false;

  constructor(setup: PerformerSetup) {
    this.#setup = setup;
  }

  perform(): void {
    const { raft, store, peers, roster, events } = this.#setup;
    const effects = raft.takeEffects();
    // Messages go first, so that the other nodes can work while this one writes.
    for (const message of effects.messages) peers.send(message);
    const { snapshots, removed, forgotten } = effects;
    if (snapshots.length + removed.length + forgotten.length > 0) this.#tellNodes(effects);
    peers.flush();
    this.#isPersisting = true;
    for (const step of effects.persists) {
      this.#sequence = step.sequence;
      store.persist(step, (error) => this.#persisted(step.sequence, error));
    }
    this.#isPersisting = false;
    if (effects.transferFailed) events.transferFailed();
    roster.follow();
  }

  #tellNodes(effects: Effects): void {
    const { raft, peers, roster, snapshots, events } = this.#setup;
    for (const id of effects.snapshots) {
      const member = roster.member(id);
      if (member !== undefined) snapshots.senders.send(member);
    }
    for (const id of effects.removed) if (id !== raft.self) peers.sendRemoved(id);
    for (const { id, match } of effects.forgotten) {
      events.notice(`node ${id} has lost entries that it acknowledged (up to ${match})`);
      peers.sendForgotten(id, match);
    }
  }

  #persisted(sequence: number, error: Error | null): void {
    if (this.#isStopped) return;
    // Nothing that this process wrote can be trusted any more, so it must not speak again.
    if (error !== null) fail(`the log cannot be written: ${error.message}`);
    const { raft, turns, wake } = this.#setup;
    const { role, commit } = raft;
    wake();
    raft.persisted(sequence);
    turns.acknowledged();
    // The answer that completes the majority is still to come, and brings its own turn.
    if (role === 'leader' && raft.commit === commit && commit < raft.durable) return;
    // A log that does not sync answers from within `perform`; after an older step, more may follow.
    const isUrgent =
      (role !== 'leader' || turns.hasLoneClient) &&
      !this.#isPersisting &&
      sequence === this.#sequence;
    if (isUrgent) turns.beginUrgent();
    turns.requestForCore();
    if (isUrgent) turns.endUrgent();
  }

  /** Ignores all further answers of the disk. */
  stop(): void {
    this.#isStopped = true;
  }
}
