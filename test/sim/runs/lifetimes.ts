import type { Prng } from '../../../src/base/prng.ts';
import { isError, NullArrayReply } from '../../../src/resp/reply.ts';
import { Simulation } from '../machine/sim-world.ts';
import type { Outcome, SimClient } from '../sim-client.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { CheckedCluster } from './checked-cluster.ts';
import { driftClock, FAULTS, MAX_DRIFT, stepClock } from './faults.ts';
import { Trouble } from './trouble.ts';

/**
 * Allowed deviation of a lifetime. The log's time approaches the nodes' wall clocks by at most 1 %,
 * and the clocks of a leader and its successor drift; `late` allows for entries under way, and for
 * time a new leader does not know of.
 */
const TOLERANCE = { rate: 0.01 + 2 * MAX_DRIFT, early: 5, late: 400 } as const;

const KEYS = 6;
const WAITERS = 3;
const BURSTS = 4;
/** Longer than any client waits. */
const CLIENT_TIMEOUT = 20_000;
/** Longest lifetime, in ms. */
const LONGEST = 12_000;

export interface LifetimesResult {
  readonly problems: readonly string[];
  /** Lifetimes that were observed to end. */
  readonly ended: number;
}

/** Something with a lifetime, which was requested and began between `start` and `end`. */
interface Timed {
  readonly what: string;
  readonly milliseconds: number;
  readonly start: number;
  end: number;
}

class Lifetimes {
  readonly problems: string[] = [];
  ended = 0;
  #isStopped = false;
  readonly #clients: SimClient[] = [];
  readonly #cluster: SimCluster;
  readonly #trouble: Trouble;
  #serial = 0;

  constructor(cluster: SimCluster, trouble: Trouble) {
    this.#cluster = cluster;
    this.#trouble = trouble;
  }

  get #random(): Prng {
    return this.#cluster.simulation.random;
  }

  get #now(): number {
    return this.#cluster.simulation.now;
  }

  start(): void {
    for (let i = 0; i < KEYS; i++) this.#hold(`lock${i}`, this.#client());
    for (let i = 0; i < WAITERS; i++) this.#wait(this.#client());
  }

  stop(): void {
    this.#isStopped = true;
    for (const client of this.#clients) client.close();
  }

  #client(): SimClient {
    const client = this.#cluster.client(undefined, CLIENT_TIMEOUT);
    this.#clients.push(client);
    return client;
  }

  #timed(what: string): Timed {
    const milliseconds = 50 + this.#random.below(this.#random.chance(0.5) ? 1000 : LONGEST);
    return { what, milliseconds, start: this.#now, end: this.#now };
  }

  /** Takes a lock whenever it is free, with a new lifetime each time, and checks that it is still there. */
  #hold(key: string, client: SimClient): void {
    if (this.#isStopped) return;
    const lock = this.#timed(key);
    const value = `v${++this.#serial}`;
    const words = ['SET', key, value, 'NX', 'PX', String(lock.milliseconds)];
    client.send(words, (outcome) => {
      lock.end = this.#now;
      if (said(outcome) === 'OK') this.#watch(lock, value, client);
      else this.#later(() => this.#hold(key, client));
    });
  }

  /** Polls until the lock is gone; half of the time by trying to take it, too. */
  #watch(lock: Timed, value: string, client: SimClient): void {
    if (this.#isStopped) return;
    const asked = this.#now;
    client.send(['GET', lock.what], (outcome) => {
      const found = said(outcome);
      if (found === value) {
        const isLate = asked > this.#latest(lock);
        if (isLate) this.#complain(lock, 'is still there', asked);
        this.#later(() =>
          isLate ? this.#hold(lock.what, client) : this.#watch(lock, value, client),
        );
        return;
      }
      if (found === null) this.#checkEnd(lock, this.#now);
      this.#later(() => this.#hold(lock.what, client));
    });
  }

  #wait(client: SimClient): void {
    if (this.#isStopped) return;
    const wait = this.#timed('BLPOP');
    let isAnswered = false;
    client.send(['BLPOP', 'nothing', String(wait.milliseconds / 1000)], (outcome) => {
      isAnswered = true;
      if (said(outcome) === null) this.#checkEnd(wait, this.#now);
      this.#later(() => this.#wait(client));
    });
    const lives = this.#cluster.nodes.map((node) => node.machine.lives);
    const look = (): void => {
      const at = this.#cluster.nodes.findIndex(
        ({ address }) => address.host === client.address?.host,
      );
      // A client whose node died silently waits for nothing.
      const isAlive = this.#cluster.nodes[at]?.machine.lives === lives[at];
      if (isAnswered || this.#isStopped || !isAlive) return;
      if (this.#now > this.#latest(wait)) this.#complain(wait, 'still waits', this.#now);
      else this.#cluster.simulation.after(500, look);
    };
    look();
  }

  #later(then: () => void): void {
    this.#cluster.simulation.after(10 + this.#random.below(150), then);
  }

  #latest({ end, milliseconds }: Timed): number {
    return this.#trouble.elapsed(end, milliseconds * (1 + TOLERANCE.rate) + TOLERANCE.late);
  }

  #checkEnd(timed: Timed, seen: number): void {
    this.ended++;
    const least = timed.milliseconds * (1 - TOLERANCE.rate) - TOLERANCE.early;
    if (seen < timed.start + least) this.#complain(timed, 'was over', seen);
  }

  #complain({ what, milliseconds, start, end }: Timed, fault: string, at: number): void {
    const after = `${Math.round(at - end)} to ${Math.round(at - start)} ms`;
    this.problems.push(`${what} for ${milliseconds} ms ${fault} after ${after}, at ${at}`);
  }
}

/** Null: no value, or it timed out; undefined: unknown. */
function said(outcome: Outcome): string | null | undefined {
  if (outcome.kind !== 'reply' || isError(outcome.reply)) return undefined;
  const { reply } = outcome;
  if (reply === null || reply instanceof NullArrayReply) return null;
  return typeof reply === 'object' && 'text' in reply ? String(reply.text) : String(reply);
}

/** All nodes are away for a while; their clocks tell for how long. */
function restartAll({ nodes, simulation }: SimCluster): void {
  for (const node of nodes) if (node.machine.running) node.crash('power');
  simulation.run(simulation.now + simulation.random.below(6000));
  for (const node of nodes) node.restart();
}

/**
 * One run: locks and waits with time limits, while wall clocks go wrong and leaders change; none
 * may last shorter or longer than requested. In runs that restart all nodes, the clocks are right.
 */
export function lifetimes(seed: number, view?: SimNode['view']): LifetimesResult {
  const simulation = new Simulation({ seed });
  const { random } = simulation;
  const areRight = random.chance(0.25);
  const cluster = new CheckedCluster(simulation, 3, [
    ...['--raft.follower-proxy', random.chance(0.5) ? 'yes' : 'no'],
  ]);
  if (view !== undefined) for (const node of cluster.nodes) node.view = view;
  cluster.form();
  const trouble = new Trouble(cluster);
  const work = new Lifetimes(cluster, trouble);
  work.start();
  for (let i = 0; i < BURSTS; i++) {
    if (areRight) driftClock(cluster);
    else for (let steps = 1 + random.below(3); steps > 0; steps--) stepClock(cluster);
    simulation.run(simulation.now + random.below(1000));
    if (areRight) restartAll(cluster);
    else if (random.chance(0.7)) FAULTS[random.below(FAULTS.length)]?.(cluster);
    simulation.run(simulation.now + 5000 + random.below(5000));
    simulation.network.healAll();
    for (const node of cluster.nodes) if (!node.machine.running) node.restart();
  }
  simulation.run(simulation.now + LONGEST);
  work.stop();
  trouble.stop();
  return { problems: [...work.problems, ...cluster.problems], ended: work.ended };
}
