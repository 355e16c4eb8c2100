import { NO_TERM, type Term } from '../base/ids.ts';
import type { Raft } from '../raft/raft.ts';
import type { Timer, World } from '../world/world.ts';
import type { Peers } from './links/peers.ts';
import type { Turns } from './turns.ts';

/** Milliseconds that a leader has to hand over, before this node stands for election without it. */
const HANDOVER_PATIENCE = 200;

interface CandidacySetup {
  readonly raft: Raft;
  readonly peers: Peers;
  readonly world: World;
  readonly turns: Turns;
}

/**
 * An operator's wish that this node lead. Under load a follower lacks the newest entries, a spared one
 * always (SPEC, R12): its election would depose the leader and elect nobody. So the leader is asked first
 * to hand over, which it does once this node has everything.
 */
export class Candidacy {
  readonly #setup: CandidacySetup;
  #timer: Timer | null = null;
  /** The term whose leader was asked last. */
  #asked: Term = NO_TERM;

  constructor(setup: CandidacySetup) {
    this.#setup = setup;
  }

  begin(): void {
    const { raft, peers, world } = this.#setup;
    const { leader, term } = raft;
    if (this.#timer !== null && this.#asked === term) return;
    this.#asked = term;
    this.stop();
    if (!peers.askForHandover(leader, term)) {
      this.#campaign();
      return;
    }
    this.#timer = world.timers.after(HANDOVER_PATIENCE, () => {
      this.#timer = null;
      if (raft.term === term) this.#campaign();
    });
  }

  #campaign(): void {
    this.#setup.raft.campaign();
    this.#setup.turns.requestChores();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
