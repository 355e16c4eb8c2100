import type { Timer } from '../world/world.ts';
import type { Shared } from './node/shared.ts';

const INTERVAL = 100;

/** Emits the ticks, and closes clients that have exceeded a limit. */
export class Housekeeper {
  readonly #server: Shared;
  #timer: Timer | null = null;

  constructor(server: Shared) {
    this.#server = server;
    server.events.started.add(() => this.#tick(true));
    // A refused copy of another node never starts, but has clients and liveness probes.
    server.events.ready.add(() => {
      if (this.#timer === null) this.#tick(false);
    });
    server.events.closing.add(() => this.#timer?.cancel());
  }

  #tick(hasStarted: boolean): void {
    const { clients, settings, statistics, world, node, events } = this.#server;
    if (this.#timer === null) statistics.observer.longTurns.watch(this.#server, INTERVAL);
    world.meter?.requestEnd();
    this.#timer = world.timers.after(INTERVAL, () => this.#tick(hasStarted));
    world.process.beat();
    statistics.sample();
    clients.closeIdle(settings.timeout);
    clients.closeGuests(settings.maxclients);
    clients.closeOverLimit();
    if (hasStarted) events.tick.emit();
    if (node.replica !== null) events.memberTick.emit(node.replica);
  }
}
