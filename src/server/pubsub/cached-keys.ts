import type { CommandTable } from '../../commands/command-table.ts';
import { getKeys } from '../../commands/key-positions.ts';
import { isError } from '../../resp/reply.ts';
import { clientCommands, decodeCommand } from '../observe/carried.ts';
import type { Session } from '../session/session.ts';
import { TrackingTable } from './tracking-table.ts';

/** Their invalidations must fit into what may wait for another node. Older keys are left out. */
const MAX_BYTES: number = 4 * 1024 * 1024;

/**
 * What the standalone port's clients with REDIRECT have read lately, on whichever node. When the leader
 * changes, clients are told to drop everything. Redis says that only after a flush, and some libraries
 * ignore it. So these clients first get an invalidation of each key.
 */
export class CachedKeys {
  readonly #table: TrackingTable<Session> = new TrackingTable();

  add(session: Session, key: string): void {
    if (!isListed(session)) return;
    this.#table.add(session, key);
    if (this.#table.bytes <= MAX_BYTES) return;
    // Many at once: finding the oldest key takes time after deletions.
    for (const oldest of this.#table.keys()) {
      if (this.#table.bytes <= MAX_BYTES * 0.9) return;
      this.#table.take(oldest);
    }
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

  /** Forgets a client's keys, and returns them. */
  take(session: Session): string[] {
    const keys = [...(this.#table.clients.get(session) ?? [])];
    this.#table.remove(session);
    return keys;
  }
}

function isListed({ isStandalone, tracking, gone }: Session): boolean {
  return isStandalone && !gone && tracking !== null && tracking.options.redirect !== 0;
}
