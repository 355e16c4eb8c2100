import type { LocalCommand } from '../../commands/command.ts';
import { type Deferred, Postponed } from '../../commands/local.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import type { Tracking, TrackingCounts } from '../pubsub/tracking.ts';
import type { AllNodes } from './all-nodes.ts';

const KIND = 'tracked';
const WITH_STATS = /^(stats|default|all|everything)$/i;
/** In ms: how long, and how often, CLIENT UNBLOCK looks whether the wait has ended. */
const UNBLOCK_TIMEOUT = 250;
const UNBLOCK_POLL = 1;

export interface LeaderEffectsHost extends Shared {
  readonly pubsub: { readonly tracking: Tracking };
}

/** Local commands about something that the leader does for this node's clients. */
export class LeaderEffects {
  readonly #host: LeaderEffectsHost;
  readonly #nodes: AllNodes;
  /** While INFO runs: the table in which the leader tracks the keys of proxied reads. */
  tracked: TrackingCounts | null = null;

  constructor(host: LeaderEffectsHost, nodes: AllNodes) {
    this.#host = host;
    this.#nodes = nodes;
    nodes.serve(KIND, {
      accepts: (body) => body === null,
      serve: (_body, done) => done(host.pubsub.tracking.counts()),
    });
  }

  /** INFO. Only a node with tracking clients asks, and it answers without the leader if it must. */
  #info(sections: readonly string[], run: () => Reply | Deferred): Reply | Deferred {
    const { node, pubsub } = this.#host;
    const hasStats = sections.length === 0 || sections.some((name) => WITH_STATS.test(name));
    const { replica } = node;
    if (replica?.isLeader !== false || !hasStats || pubsub.tracking.counts().clients === 0)
      return run();
    return new Postponed((done) =>
      this.#nodes.askOne(
        { group: null, id: replica.leader },
        { kind: KIND, body: null },
        (answers) => {
          const [answer] = answers instanceof ErrorReply ? [] : answers;
          this.tracked = (answer?.value ?? null) as TrackingCounts | null;
          const reply = run();
          this.tracked = null;
          done(reply as Reply);
        },
      ),
    );
  }

  /** CLIENT UNBLOCK of a client of this node. The wait ends through the log, and is over when it answers. */
  #unblock(clientId: number, run: () => Reply | Deferred): Reply | Deferred {
    const { clients, world } = this.#host;
    const session = clients.find(clientId)?.session;
    const wait = session?.blockedOn;
    const reply = run();
    if (reply !== 1 || session === undefined) return reply;
    const deadline = this.#host.now() + UNBLOCK_TIMEOUT;
    const look = (done: (reply: Reply) => void): void => {
      if (session.blockedOn !== wait || this.#host.now() >= deadline) done(reply);
      else world.timers.after(UNBLOCK_POLL, () => look(done));
    };
    return new Postponed(look);
  }

  /** `run` as the standalone port does it. */
  around(command: LocalCommand, args: Args, run: () => Reply | Deferred): Reply | Deferred {
    if (command.name === 'info') return this.#info(args.strings().slice(1), run);
    return command.name === 'client|unblock' ? this.#unblock(Number(args.string(2)), run) : run();
  }
}
