import { isError } from '../../../src/resp/reply.ts';
import type { Delay } from '../machine/sim-options.ts';
import { Simulation } from '../machine/sim-world.ts';
import type { SimClient, Words } from '../sim-client.ts';
import { SimCluster } from '../sim-cluster.ts';

/** Round-trip times in ms between the sites A, B and C. */
export interface Geography {
  readonly name: string;
  readonly ab: number;
  readonly ac: number;
  readonly bc: number;
  readonly megabits: number;
}

export const ZONES: Geography = { name: 'zones', ab: 2, ac: 2, bc: 2, megabits: 1000 };
export const REGIONS: Geography = { name: 'regions', ab: 20, ac: 70, bc: 140, megabits: 100 };
export const A = 0;
export const B = 1;
export const C = 2;
/** Milliseconds for syncs, processing and the client's own hop: less than half of any round trip. */
const OVERHEAD = 0.9;

const steady = (minimum: number): Delay => ({ minimum, mean: 0, spikeChance: 0, spike: 0 });

/** One group with nodes in A, B, C, A and B. The first leads; clients are beside their nodes. */
export class DistantCluster extends SimCluster {
  constructor(geography: Geography, options: readonly string[] = [], size = 3) {
    const network = { latency: steady(0.02), sendWindow: 4 * 1024 * 1024 };
    const simulation = new Simulation({ seed: 1, network, disk: { sync: steady(0.1) } });
    super(simulation, size, ['--raft.follower-proxy', 'yes', ...options]);
    this.form();
    const { ab, ac, bc, megabits } = geography;
    for (const [i, { machine: from }] of this.nodes.entries()) {
      for (const [j, { machine: to }] of this.nodes.entries()) {
        if (i % 3 === j % 3) continue;
        const roundTrip = [ab, ac, bc][(i % 3) + (j % 3) - 1];
        simulation.network.setLatency(from.name, to.name, steady(roundTrip / 2));
        simulation.network.setBandwidth(from.name, to.name, megabits);
      }
    }
    // The leader learns the distances.
    const client = this.connect(A);
    for (let i = 0; i < 10; i++) {
      this.ask(client, ['SET', 'k', 'v']);
      this.pass(150);
    }
  }

  connect(node: number, push: () => void = () => {}): SimClient {
    const client = this.client([this.node(node).address], 0, false, [['HELLO', '3']], push);
    this.ask(client, ['PING']);
    return client;
  }

  pass(milliseconds: number): void {
    this.simulation.run(this.simulation.now + milliseconds);
  }

  /** The milliseconds until a command is answered. */
  time(client: SimClient, ...words: Words): number {
    const since = this.simulation.now;
    this.ask(client, words);
    return this.simulation.now - since;
  }

  /** Clients that repeat a command with pauses of up to `pause` ms. The result collects their waits. */
  load(node: number, clients: number, words: Words, pause = 3): number[] {
    const { simulation } = this;
    const times: number[] = [];
    const next = (client: SimClient): void => {
      simulation.after(simulation.random.float() * pause, () => {
        const since = simulation.now;
        client.send(words, (outcome) => {
          if (outcome.kind !== 'reply' || isError(outcome.reply))
            throw new Error(`${words[0]} failed: ${JSON.stringify(outcome)}`);
          times.push(simulation.now - since);
          next(client);
        });
      });
    };
    for (let i = 0; i < clients; i++) next(this.connect(node));
    return times;
  }
}

/** Asserts that the longest of `times` exceeds the least possible time by at most `slack`. */
export function takes(t, what: string, times: readonly number[], least: number, slack = 0): void {
  const longest = Math.max(...times);
  const isQuick = times.length > 0 && longest <= least + slack + OVERHEAD;
  t.ok(isQuick, `${what}: ${longest.toFixed(1)} ms, least possible ${least}`);
}
