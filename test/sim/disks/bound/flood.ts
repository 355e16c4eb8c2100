import { isError } from '../../../../src/resp/reply.ts';
import type { SimClient } from '../../sim-client.ts';
import type { SimCluster } from '../../sim-cluster.ts';
import { logExcess } from './log-size.ts';

const VALUE_BYTES = 20_000;
const VALUE = 'v'.repeat(VALUE_BYTES);
const PIPELINE = 16;

/** A client that pipelines large values as fast as they are answered, or after a pause. */
export class Flood {
  acknowledged = 0;
  readonly errors: string[] = [];
  /** The longest time without an acknowledgement, in ms. */
  longestWait = 0;
  readonly #cluster: SimCluster;
  readonly #client: SimClient;
  readonly #keys: number;
  readonly #pause: number;
  #sent = 0;
  #acknowledgedAt: number;
  #stopped = false;

  constructor(cluster: SimCluster, client: SimClient, { keys = 40, pause = 0 } = {}) {
    this.#cluster = cluster;
    this.#client = client;
    this.#keys = keys;
    this.#pause = pause;
    this.#acknowledgedAt = cluster.simulation.now;
    for (let i = 0; i < PIPELINE; i++) this.#send();
  }

  #send(): void {
    if (this.#stopped) return;
    const { simulation } = this.#cluster;
    this.#client.send(['SET', `flood:${this.#sent++ % this.#keys}`, VALUE], (outcome) => {
      const isOk = outcome.kind === 'reply' && !isError(outcome.reply);
      if (isOk) this.acknowledged++;
      else this.errors.push(JSON.stringify(outcome));
      this.longestWait = Math.max(this.longestWait, simulation.now - this.#acknowledgedAt);
      this.#acknowledgedAt = simulation.now;
      simulation.after(isOk ? this.#pause : 100, () => this.#send());
    });
  }

  /** Runs until so many more bytes are acknowledged. */
  write(bytes: number): void {
    const goal = this.acknowledged + bytes / VALUE_BYTES;
    bounded(this.#cluster, `${bytes} bytes are written`, () => this.acknowledged >= goal);
  }

  stop(): void {
    this.#stopped = true;
  }
}

/** Runs until the predicate holds, and checks the size of all logs after every event. */
export function bounded(
  cluster: SimCluster,
  what: string,
  predicate: () => boolean,
  largestEntry = 0,
): void {
  cluster.until(what, () => {
    for (const node of cluster.nodes) {
      const excess = logExcess(node, largestEntry);
      if (excess !== null) throw new Error(`Seed ${cluster.simulation.seed}: ${excess}`);
    }
    return predicate();
  });
}
