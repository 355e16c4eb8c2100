import { PULSE_INTERVAL } from '../replica/idle/idleness.ts';
import type { Timer } from '../world/world.ts';
import type { Shared } from './node/shared.ts';

/** An idle node emits one of this many ticks, so that each second has one. */
const IDLE_TICKS = 8;

/** Emits the pulse and the ticks, and closes clients that have exceeded a limit. */
export class Housekeeper {
  readonly #server: Shared;
  #timer: Timer | null = null;
  #pulses = 0;
  /** The count of commands at the last pulse. */
  #commands = 0;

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
    if (this.#timer === null) statistics.observer.longTurns.watch(this.#server, PULSE_INTERVAL);
    world.meter?.requestEnd();
    this.#timer = world.timers.after(PULSE_INTERVAL, () => this.#tick(hasStarted));
    world.process.beat();
    const isIdle = this.#pollIdleness();
    statistics.sample();
    clients.closeIdle(settings.timeout);
    clients.closeGuests(settings.maxclients);
    clients.closeOverLimit();
    events.pulse.emit();
    if (++this.#pulses % IDLE_TICKS !== 0 && isIdle) return;
    if (hasStarted) events.tick.emit();
    if (node.replica !== null) events.memberTick.emit(node.replica);
  }

  #pollIdleness(): boolean {
    const { clients, statistics, node, services } = this.#server;
    // The count includes the commands that other nodes have proxied.
    const hasWork =
      statistics.commands !== this.#commands || clients.engaged().next().done !== true;
    this.#commands = statistics.commands;
    if (node.replica === null) return !hasWork && services.gateway?.isIdle === true;
    if (hasWork) node.replica.idleness.stayAwake();
    return node.replica.pollIdleness();
  }
}
