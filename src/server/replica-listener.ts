import type { ReplicaEvents, Timings, TurnProgress } from '../replica/replica-setup.ts';
import type { Reads } from './dispatch/reads.ts';
import type { Shared } from './node/shared.ts';
import type { Output } from './session/output.ts';

const RAFT_LEVELS: readonly string[] = ['debug', 'verbose', 'notice', 'warning'];

type Parts = Shared & Pick<ReplicaEvents, 'pubsub' | 'proxy'> & { readonly reads: Reads };

/** Turns what the replica reports into the server's events, and sends replies at the end of its turns. */
export class ReplicaListener implements ReplicaEvents {
  readonly #host: Parts;
  readonly #output: Output;
  timings: Timings | null = null;

  constructor(host: Parts, output: Output) {
    this.#host = host;
    this.#output = output;
  }

  get pubsub(): ReplicaEvents['pubsub'] {
    return this.#host.pubsub;
  }

  get proxy(): ReplicaEvents['proxy'] {
    return this.#host.proxy;
  }

  get statistics(): ReplicaEvents['statistics'] {
    return this.#host.statistics;
  }

  turnBegins(): void {
    this.#output.expectFlush();
  }

  collectReads(): void {
    this.#host.reads.endTurn();
  }

  turnEnded(progress: TurnProgress): void {
    const { world, node, events } = this.#host;
    const { replica } = node;
    const mark = world.meter?.begin();
    if (replica !== null) {
      if (progress === 'any') events.turnEnded.emit(replica);
      else if (progress === 'reads') events.readsConfirmed.emit();
      this.timings?.turnEnded(replica.raft);
    }
    this.#output.flush();
    world.meter?.end('clients', mark);
  }

  leadershipChanged(): void {
    const { node, events } = this.#host;
    if (node.replica !== null) events.leadershipChanged.emit(node.replica);
  }

  awaitedKeysChanged(): void {
    const { node, events } = this.#host;
    if (node.replica !== null) events.awaitedKeysChanged.emit(node.replica);
  }

  beforeTransfer(): void {
    const { node, events } = this.#host;
    if (node.replica !== null) events.beforeTransfer.emit(node.replica);
  }

  transferFailed(): void {
    this.#host.events.transferFailed.emit();
  }

  loading(): void {
    this.#host.logger.notice('loading the dataset from the snapshot');
  }

  loaded(): void {
    const { logger, node, events } = this.#host;
    logger.notice(`the dataset is loaded: ${node.replica?.keyspace.size ?? 0} keys`);
    events.loaded.emit();
    this.#output.schedule();
  }

  removed(): void {
    this.#host.lifecycle.removed();
  }

  unfit(why: string): void {
    this.#host.lifecycle.unfit(why);
  }

  reopen(why: string): void {
    this.#host.lifecycle.reopen(why);
  }

  warning(text: string): void {
    this.#host.logger.warning(text);
  }

  notice(text: string): void {
    if (RAFT_LEVELS.indexOf(this.#host.settings.raftLoglevel) <= 2) this.#host.logger.notice(text);
  }

  verbose(text: string): void {
    if (RAFT_LEVELS.indexOf(this.#host.settings.raftLoglevel) <= 1) this.#host.logger.verbose(text);
  }
}
