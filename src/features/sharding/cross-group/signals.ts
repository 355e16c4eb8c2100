import { awaitChange } from '../../../commands/cross-group/await-change.ts';
import { type KeyName, nameOf } from '../../../commands/cross-group/format.ts';
import type { TypeName } from '../../../keyspace/collection.ts';
import { NEVER_EQUAL } from '../../../keyspace/history.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import type { Reply } from '../../../resp/reply.ts';
import type { BatchClient } from './batch-client.ts';
import type { JobParts } from './job.ts';
import { Turns } from './turns.ts';

/** Milliseconds before a key is watched again whose group has not answered. */
const RETRY_DELAY = 100;

export interface Sleeper {
  /** The key may have something for it. Unless it finds nothing, it must {@link Signal.wake} the next. */
  wake(signal: Signal, pushedKey?: string): void;
  /** Its attempt takes long, perhaps because of a group that the next client does not need. */
  readonly isStalled: boolean;
  /** Clients with the same line take turns, so they stall together. Null: it takes no turns. */
  readonly line: string | null;
}

/** This node's clients that block on one key, in order. They share one wait in its group. */
export class Signal {
  readonly #parts: JobParts;
  readonly #name: KeyName;
  readonly #type: TypeName;
  readonly #unused: () => void;
  readonly #sleepers: Set<Sleeper> = new Set();
  #isWatching = false;

  constructor(parts: JobParts, name: KeyName, type: TypeName, unused: () => void) {
    this.#parts = parts;
    this.#name = name;
    this.#type = type;
    this.#unused = unused;
  }

  add(sleeper: Sleeper): void {
    this.#sleepers.add(sleeper);
  }

  remove(sleeper: Sleeper): void {
    this.#sleepers.delete(sleeper);
    if (this.#sleepers.size === 0 && !this.#isWatching) this.#unused();
  }

  /** An element is for one client, so they try one by one. An entry of a stream may be for all. */
  wake(isPushed = false): void {
    const [first] = this.#sleepers;
    if (this.#type === 'stream') for (const sleeper of [...this.#sleepers]) sleeper.wake(this);
    else {
      first?.wake(this, isPushed ? this.#name.key : undefined);
      if (first?.isStalled === true) this.#firstFree()?.wake(this);
    }
  }

  #firstFree(): Sleeper | undefined {
    const stalledLines = new Set<string | null>();
    for (const sleeper of this.#sleepers) {
      if (sleeper.isStalled) stalledLines.add(sleeper.line);
      else if (sleeper.line === null || !stalledLines.has(sleeper.line)) return sleeper;
    }
    return undefined;
  }

  /** The first wait ends at once, which covers what has changed since a client found nothing. */
  watch(): void {
    if (!this.#isWatching) this.#await(NEVER_EQUAL);
  }

  #await(version: number): void {
    this.#isWatching = this.#sleepers.size > 0;
    if (!this.#isWatching) {
      this.#unused();
      return;
    }
    const { db, key } = this.#name;
    const { sessions, cluster } = this.#parts;
    const body = encodeCommand([awaitChange.name, key, `${version}`]);
    const request = {
      command: awaitChange,
      body,
      client: null,
      db,
      slot: cluster.view.slotOf(db, key),
    };
    sessions.send(request, (reply) => this.#ended(version, reply));
  }

  #ended(before: number, reply: Reply): void {
    const version = reply === null ? before : Number(reply);
    // A missing key has no positive version. Only readers of a stream's group care that it is gone.
    if (reply !== null && (!(version <= 0) || this.#type === 'stream')) this.wake(version > 0);
    if (version < NEVER_EQUAL) this.#await(version);
    else this.#parts.host.world.timers.after(RETRY_DELAY, () => this.#await(NEVER_EQUAL));
  }
}

export class Signals {
  readonly turns: Turns<BatchClient> = new Turns();
  readonly #parts: JobParts;
  readonly #byName: Map<string, Signal> = new Map();

  constructor(parts: JobParts) {
    this.#parts = parts;
  }

  of(key: KeyName, type: TypeName): Signal {
    const name = `${type}:${nameOf(key)}`;
    const signal =
      this.#byName.get(name) ?? new Signal(this.#parts, key, type, () => this.#byName.delete(name));
    this.#byName.set(name, signal);
    return signal;
  }
}
