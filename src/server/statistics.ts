import { isError, type Reply } from '../resp/reply.ts';
import type { World } from '../world/world.ts';
import { Observer, type ObserverHost } from './observe/observer.ts';
import { Rate } from './observe/rate.ts';

const SAMPLE_INTERVAL = 100;
const MAX_ERROR_CODES = 128;

/** A longer first word is no code. */
const MAX_CODE_LENGTH = 31;

/** The first word of an error. Scripts choose it, and it becomes part of a field name in INFO. */
function errorCode(text: string): string {
  const end = text.slice(0, MAX_CODE_LENGTH + 1).search(/[ \r\n]/);
  return end < 0 ? 'ERR' : text.slice(0, end).replace(/[#:]|[^!-~]/g, '_');
}

/** INFO's counters, since the process started or CONFIG RESETSTAT. */
export class Statistics {
  readonly #world: World;
  readonly observer: Observer;
  commands = 0;
  /** Those of them that another node has proxied, and counts too. */
  proxiedCommands = 0;
  connections = 0;
  rejectedConnections = 0;
  netInput = 0;
  netOutput = 0;
  errors = 0;
  readonly errorCodes: Map<string, number> = new Map();
  readonly inputRate: Rate = new Rate();
  readonly outputRate: Rate = new Rate();
  readonly #commandRate: Rate = new Rate();
  #atReset: ReadonlyMap<string, number> = new Map();
  #lastSample: number;

  constructor(host: ObserverHost) {
    const { world } = host;
    this.#world = world;
    this.observer = new Observer(host);
    this.#lastSample = world.clock.monotonic();
  }

  countError(reply: Reply): void {
    if (!isError(reply)) return;
    this.errors++;
    const code = errorCode(reply.text);
    if (this.errorCodes.has(code) || this.errorCodes.size < MAX_ERROR_CODES) {
      this.errorCodes.set(code, (this.errorCodes.get(code) ?? 0) + 1);
    }
  }

  /** Called periodically; notes the rates since the last call. */
  sample(): void {
    const now = this.#world.clock.monotonic();
    const elapsed = now - this.#lastSample;
    if (elapsed < SAMPLE_INTERVAL) return;
    this.#commandRate.sample(this.commands, elapsed);
    this.inputRate.sample(this.netInput, elapsed);
    this.outputRate.sample(this.netOutput, elapsed);
    this.#lastSample = now;
  }

  get commandsPerSecond(): number {
    return Math.round(this.#commandRate.perSecond);
  }

  /** How much counters that are never reset have grown since {@link reset}. */
  sinceReset(counters: ReadonlyMap<string, number>): (readonly [string, number])[] {
    return [...counters].map(([name, value]) => [
      name,
      Math.max(0, value - (this.#atReset.get(name) ?? 0)),
    ]);
  }

  reset(counters: ReadonlyMap<string, number>): void {
    this.#atReset = counters;
    this.commands = 0;
    this.proxiedCommands = 0;
    this.connections = 0;
    this.rejectedConnections = 0;
    this.netInput = 0;
    this.netOutput = 0;
    this.errors = 0;
    this.errorCodes.clear();
    this.observer.reset();
    for (const rate of [this.#commandRate, this.inputRate, this.outputRate]) rate.reset();
  }
}
