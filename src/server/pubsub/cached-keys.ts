import type { CommandTable } from '../../commands/command-table.ts';
import { getKeys } from '../../commands/key-positions.ts';
import { isError } from '../../resp/reply.ts';
import { clientCommands, decodeCommand } from '../observe/carried.ts';
import type { Session } from '../session/session.ts';
import { TrackingTable } from './tracking-table.ts';

/** Their invalidations must fit into what may wait for another node. Older keys are left out. */
const MAX_BYTES: number = 4 * 1024 * 1024;
/** Milliseconds after which a lookup of several commands has ended, once replies come again. */
const LOOKUP_TIME = 2000;

/**
 * What the standalone port's clients with REDIRECT have read lately, on whichever node. When the leader
 * changes, clients are told to drop everything. Redis says that only after a flush, and some libraries
 * ignore it. So these clients first get an invalidation of each key.
 *
 * That comes too early for a client in the middle of a lookup of several commands: it caches the result
 * afterwards, and no leader tracks the key. So such keys are invalidated again: when this node sees them
 * change, and a while after the client's next read, for the changes that this node does not see.
 */
export class CachedKeys {
  readonly #table: TrackingTable<Session> = new TrackingTable();
  /** Invalidated by name, and not read since. */
  readonly #untracked: TrackingTable<Session> = new TrackingTable();
  /** When a client's untracked keys are invalidated again; null: it has not read since. */
  readonly #repeatAt: Map<Session, number | null> = new Map();
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  add(session: Session, key: string): void {
    if (!isListed(session)) return;
    if (this.#repeatAt.get(session) === null)
      this.#repeatAt.set(session, this.#now() + LOOKUP_TIME);
    this.#untracked.delete(session, key);
    this.#table.add(session, key);
    trim(this.#table);
  }

  /** Another node has run the encoded command `body`. */
  addProxied(session: Session, table: CommandTable, body: Buffer): void {
    if (!isListed(session)) return;
    for (const args of clientCommands(decodeCommand(body))) {
      const command = table.resolve(args);
      if (isError(command) || command.kind === 'local') continue;
      if (!command.flags.includes('readonly') && command.group !== 'scripting') continue;
      for (const i of getKeys(command, args)) this.add(session, args.string(i));
    }
  }

  invalidated(session: Session, keys: readonly string[]): void {
    for (const key of keys) this.#table.delete(session, key);
  }

  /** The leader tracks nothing for the client any more. Returns the keys to invalidate now. */
  lost(session: Session): string[] {
    const keys = [...(this.#table.clients.get(session) ?? [])];
    this.#table.remove(session);
    for (const key of keys) this.#untracked.add(session, key);
    trim(this.#untracked);
    if (this.#untracked.clients.has(session)) this.#repeatAt.set(session, null);
    return keys;
  }

  /** A key has changed here. Returns the clients that no leader would tell. */
  changed(key: string): Iterable<Session> | undefined {
    return this.#untracked.take(key);
  }

  /** The invalidations that are to be repeated now. */
  *repeats(): Iterable<readonly [Session, string]> {
    for (const [session, at] of this.#repeatAt) {
      if (at === null || at > this.#now()) continue;
      this.#repeatAt.delete(session);
      for (const key of [...(this.#untracked.clients.get(session) ?? [])]) yield [session, key];
    }
  }

  flushed(): void {
    this.#table.clearKeys();
  }

  remove(session: Session): void {
    this.#table.remove(session);
    this.#untracked.remove(session);
    this.#repeatAt.delete(session);
  }
}

function trim(table: TrackingTable<Session>): void {
  if (table.bytes <= MAX_BYTES) return;
  // Many at once: finding the oldest key takes time after deletions.
  for (const oldest of table.keys()) {
    if (table.bytes <= MAX_BYTES * 0.9) return;
    table.take(oldest);
  }
}

function isListed({ mode, tracking, gone }: Session): boolean {
  return mode.isStandalone && !gone && tracking !== null && tracking.options.redirect !== 0;
}
