import type { SimCluster } from '../sim-cluster.ts';

/** Milliseconds between looks. */
const LOOK = 20;
/**
 * Milliseconds after trouble in which bytes are still resent and nodes reconnect: a lost connection
 * request is repeated after one second, then after two, then after four.
 */
const AFTERMATH = 4200;
/** Milliseconds after which links that carry nothing have been detected. */
const RENEWAL = 2500;
/** Microseconds without an answer after which a disk counts as hanging. */
const HANGING = 400_000;

/** Records when nodes or the links between them had trouble, so that news could not get through. */
export class Trouble {
  readonly #cluster: SimCluster;
  /** Starts and ends, alternating. */
  readonly #changes: number[] = [];
  #isStopped = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#look();
  }

  stop(): void {
    this.#isStopped = true;
  }

  #look(): void {
    if (this.#isStopped) return;
    const { simulation } = this.#cluster;
    const was = this.#changes.length % 2 === 1;
    if (this.#isThere() !== was) this.#changes.push(simulation.now);
    simulation.after(LOOK, () => this.#look());
  }

  #isThere(): boolean {
    const { nodes, simulation } = this.#cluster;
    const { network, now } = simulation;
    const isWell = nodes.every(
      ({ machine, server }) =>
        machine.running &&
        !machine.isPaused &&
        !network.isTouched(machine.name) &&
        (server?.node.replica?.store.log.syncingFor ?? 0) < HANGING,
    );
    const hasDeadLinks = now < network.swallowedAt + RENEWAL;
    return !isWell || hasDeadLinks || this.#cluster.leader() === undefined;
  }

  /** Whether there was any since `time`. */
  wasThereSince(time: number): boolean {
    return this.#isThere() || [...this.#periods()].some(({ ends }) => ends >= time);
  }

  *#periods(): Iterable<{ readonly begins: number; readonly ends: number }> {
    for (let i = 0; i < this.#changes.length; i += 2) {
      const begins = (this.#changes[i] ?? 0) - LOOK;
      yield { begins, ends: (this.#changes[i + 1] ?? Number.POSITIVE_INFINITY) + AFTERMATH };
    }
  }

  /** The latest moment from which `needed` ms without trouble have certainly passed by `time`. */
  begunBy(time: number, needed: number): number {
    let latest = time - needed;
    for (const { begins, ends } of this.#periods()) {
      if (begins < time && latest < ends) latest = Math.min(latest, begins - needed);
    }
    return latest;
  }

  /** When something due at `time` is done, if it takes `needed` ms without trouble. */
  doneBy(time: number, needed: number): number {
    let from = time;
    for (const { begins, ends } of this.#periods()) {
      if (ends <= from) continue;
      if (begins >= from + needed) break;
      from = ends;
    }
    return from + needed;
  }
}
