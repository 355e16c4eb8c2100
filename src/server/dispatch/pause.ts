import type { CommandFlag, DataCommand, LocalCommand } from '../../commands/command.ts';
import { clientPause } from '../../commands/connection/client-pause.ts';
import type { LocalPause } from '../../commands/local.ts';
import { setSettings } from '../../commands/policy/settings.ts';
import { setPolicy } from '../../commands/policy/stored.ts';
import { publishes } from '../../commands/pubsub/publish.ts';
import type { Args } from '../../resp/args.ts';
import type { AdmissionStatus } from '../../status/types.ts';
import type { Timer, World } from '../../world/world.ts';
import type { Session, Transport } from '../session/session.ts';
import { lastWait, type Wait } from '../session/wait.ts';

/** Timers cannot wait longer: 24 days. */
const MAX_MILLISECONDS: number = 2 ** 31 - 1;
const NEVER_HELD: readonly CommandFlag[] = ['admin', 'no_auth'];
/** The sub-commands of RAFT.SLOTS with which a node of another group opens its link. */
const OPEN_LINK: readonly string[] = ['CALLER', 'STATE', 'PROXY'];

/**
 * CLIENT PAUSE: commands wait, those of other nodes' clients too if this one leads. Logins and commands
 * about the node go on, so that nodes can connect, and an operator can look around and end it.
 */
export class Pause implements LocalPause {
  readonly #world: Pick<World, 'timers' | 'clock'>;
  readonly #release: () => void;
  #timer: Timer | null = null;
  #drainTimer: Timer | null = null;
  #endsAt = 0;
  #holdsReads = false;
  #holdsProxied = false;
  #isSparing = false;
  /** The clients that were connected when the hold for a stop began; null: there is none. */
  #beforeStop: ReadonlySet<Session> | null = null;

  constructor(world: Pick<World, 'timers' | 'clock'>, release: () => void) {
    this.#release = release;
    this.#world = world;
  }

  /** Of overlapping pauses, the later end and the stricter mode hold. */
  begin(milliseconds: number, holdsReads: boolean): void {
    const { timers, clock } = this.#world;
    const endsAt = clock.monotonic() + milliseconds;
    this.#holdsReads ||= holdsReads;
    this.#holdsProxied ||= !this.#isSparing;
    if (this.#timer !== null && endsAt <= this.#endsAt) return;
    this.#endsAt = endsAt;
    this.#timer?.cancel();
    this.#timer = timers.after(Math.min(milliseconds, MAX_MILLISECONDS), () => this.end());
  }

  /**
   * A pause that begins within `run` lets commands from other nodes pass. A pause of all nodes first stops
   * clients where they are connected, so that the commands under way can end.
   */
  sparingProxied<T>(run: () => T): T {
    this.#isSparing = true;
    try {
      return run();
    } finally {
      this.#isSparing = false;
    }
  }

  end(): void {
    this.#timer?.cancel();
    this.#timer = null;
    this.#holdsReads = false;
    this.#holdsProxied = false;
    this.#release();
  }

  /** Holds the data commands of this node's own clients, because it is about to be removed. 0 ends that. */
  drain(milliseconds: number): void {
    this.#drainTimer?.cancel();
    this.#drainTimer =
      milliseconds === 0 ? null : this.#world.timers.after(milliseconds, () => this.drain(0));
    if (milliseconds === 0) this.#release();
  }

  /** Holds the new commands of this node's own clients, so that it can answer the others and stop. */
  holdForStop(connected: Iterable<{ readonly session: Session }>): void {
    this.#beforeStop ??= new Set(Array.from(connected, ({ session }) => session));
    this.#release();
  }

  endHoldForStop(): void {
    this.#beforeStop = null;
    this.#release();
  }

  get isOn(): boolean {
    return this.#timer !== null || this.#drainTimer !== null || this.#beforeStop !== null;
  }

  get status(): AdmissionStatus['pause'] {
    const remainingMs = Math.max(0, this.#endsAt - this.#world.clock.monotonic());
    return this.#timer !== null ? { holdsReads: this.#holdsReads, remainingMs } : null;
  }

  stops(holder: Transport, command: DataCommand | LocalCommand): boolean {
    if (this.#timer === null || !this.#concerns(command)) return false;
    return holder.kind !== 'proxy' || this.#holdsProxied;
  }

  waitFor(session: Session, command: DataCommand | LocalCommand, args: Args): Wait | null {
    const holder = session.transport;
    const mayDrain = holder.kind === 'socket' && command.kind !== 'local';
    const isOver = (): boolean =>
      !(mayDrain && this.#drainTimer !== null) && !this.stops(holder, command);
    if (!isOver()) return { kind: 'wait', reason: 'pause', isOver };
    return this.#beforeStop !== null && holder.kind === 'socket' && !passesStop(command, args)
      ? this.#waitOfStop(session)
      : null;
  }

  /** A command that has waited for something else was accepted before the stop began. */
  #waitOfStop(session: Session): Wait | null {
    // A client that has closed cannot send its commands to another node, so they run here. That cannot hold
    // for those that connect meanwhile, or the stop would never end.
    const isOver = (): boolean =>
      this.#beforeStop === null || (session.hasHungUp && this.#beforeStop.has(session));
    const isAccepted = (lastWait(session)?.reason ?? 'pause') !== 'pause';
    return isAccepted || isOver() ? null : { kind: 'wait', reason: 'pause', isOver };
  }

  #concerns(command: DataCommand | LocalCommand): boolean {
    // A transaction that has begun must end, or its locks would hold up reads.
    if (command.twoPhase?.releasesLocks) return false;
    if (command.name === setSettings.name || command.name === setPolicy.name) return false;
    if (command.kind !== 'local') return this.#holdsReads || isHeldAsWrite(command);
    if (!this.#holdsReads) return false;
    if (command === clientPause) return true;
    // It is part of the login of balsa-admin, and of other groups.
    if (command.name === 'client|capa') return false;
    const isExempt = command.flags.some((flag) => NEVER_HELD.includes(flag));
    return !isExempt && (command.group === 'connection' || command.group === 'pubsub');
  }
}

/** As in Redis, PFCOUNT counts as a write and SCRIPT LOAD does not, whichever makes a log entry. */
function isHeldAsWrite(command: DataCommand): boolean {
  if (command.name.startsWith('script|')) return false;
  return command.kind === 'write' || publishes(command) || command.name === 'pfcount';
}

/**
 * The commands that a stopping node still has to answer may depend on other nodes, so those must be able to
 * connect. An operator may too, to look around and to abort the stop or cut it short.
 */
function passesStop(command: DataCommand | LocalCommand, args: Args): boolean {
  const { kind, name, group, flags } = command;
  if (kind !== 'local') return false;
  if (name === 'raft.slots') return args.count > 1 && OPEN_LINK.some((word) => args.is(1, word));
  if (flags.includes('no_auth') || name === 'shutdown' || name === 'raft.gateway') return true;
  const beginsWork = flags.includes('admin') || flags.includes('write') || name.startsWith('wait');
  return !beginsWork && (group === 'connection' || group === 'server');
}
