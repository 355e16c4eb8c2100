import { fanOut } from '../../client/fan-out.ts';
import type { LocalCommand } from '../../commands/command.ts';
import { type Deferred, Postponed } from '../../commands/local.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { TrackingCounts } from '../pubsub/tracking.ts';
import type { PendingReply } from '../session/session.ts';
import type { StatusSource } from '../status/source.ts';
import type { AllNodes } from './all-nodes.ts';

const KIND = 'tracked';
const WITH_STATS = /^(stats|default|all|everything)$/i;
/** Milliseconds after which a command is answered although the waits that it interrupts have not ended. */
const UNBLOCK_TIMEOUT = 250;

type Parts = Pick<StatusSource, 'world' | 'node' | 'clients' | 'pubsub' | 'later'>;

/** Local commands about something that the leader does for this node's clients. */
export class LeaderEffects {
  readonly #host: Parts;
  readonly #nodes: AllNodes;
  /** By the command that runs now. */
  readonly #interrupted: PendingReply[] = [];
  /** While INFO runs: the table in which the leader tracks the keys of proxied reads. */
  tracked: TrackingCounts | null = null;

  constructor(host: Parts, nodes: AllNodes) {
    this.#host = host;
    this.#nodes = nodes;
    nodes.serve(KIND, {
      body: 'null',
      value: 'trackingCounts',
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

  /** CLIENT KILL or UNBLOCK is ending this client's blocking command, if it has one. */
  interrupts(clientId: number): void {
    const wait = this.#host.clients.find(clientId)?.session.blockedOn ?? null;
    if (wait !== null) this.#interrupted.push(wait);
  }

  /** A wait ends through the log. The reply comes after that, so that no later element goes to its client. */
  #afterInterruptions(reply: Reply | Deferred): Reply | Deferred {
    const waits = [...new Set(this.#interrupted.splice(0))];
    if (waits.length === 0) return reply;
    return new Postponed((done) =>
      fanOut(
        waits,
        (wait, ended: (result: null) => void) => this.#whenEnded(wait, () => ended(null)),
        () => {
          if (reply instanceof Postponed) reply.start(done);
          else done(reply as Reply);
        },
      ),
    );
  }

  #whenEnded(wait: PendingReply, ended: () => void): void {
    const { receiver, session } = wait;
    if (session.blockedOn !== wait || receiver === null) {
      ended();
      return;
    }
    let isAwaited = true;
    const end = (): void => {
      if (isAwaited) this.#host.later(ended);
      isAwaited = false;
    };
    this.#host.world.timers.after(UNBLOCK_TIMEOUT, end);
    wait.receiver = {
      receive: (reply: Reply): Reply => {
        end();
        return receiver.receive(reply);
      },
    };
  }

  /** `run` as the standalone port does it. */
  around(command: LocalCommand, args: Args, run: () => Reply | Deferred): Reply | Deferred {
    if (command.name === 'info') return this.#info(args.strings().slice(1), run);
    return this.#afterInterruptions(run());
  }
}
