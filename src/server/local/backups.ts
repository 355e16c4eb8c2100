import type { LocalBackups, LocalSession } from '../../commands/local.ts';
import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import type { Timer } from '../../world/world.ts';
import { NO_CLUSTER } from '../errors.ts';
import type { Shared } from '../node/shared.ts';
import { BackupRun } from './backup-run.ts';

/** Each backup keeps the disk from freeing what has changed since it began. */
export const MAX_BACKUPS = 4;
const LOOK_MS = 25;

const TOO_MANY = new ErrorReply(`ERR too many backups in progress (limit: ${MAX_BACKUPS})`);
const TWICE = new ErrorReply('ERR a backup is already in progress on this connection');
const NONE = new ErrorReply('ERR no backup is in progress on this connection');

/** The backups that this node's clients are taking. */
export class Backups implements LocalBackups {
  readonly #server: Pick<Shared, 'world' | 'logger' | 'node'>;
  /** By session id. */
  readonly #runs: Map<number, BackupRun> = new Map();
  #timer: Timer | null = null;
  /** When a client last read one to its end, by the wall clock. */
  lastCompletedAt: number | null = null;

  constructor(server: Pick<Shared, 'world' | 'logger' | 'node'>) {
    this.#server = server;
  }

  begin(session: LocalSession, done: (reply: Reply) => void): void {
    const { node, world, logger } = this.#server;
    const { id } = session;
    const { replica } = node;
    this.#forgetOver();
    if (this.#runs.has(id)) done(TWICE);
    else if (this.#runs.size >= MAX_BACKUPS) done(TOO_MANY);
    else if (replica === null) done(NO_CLUSTER);
    else {
      const log = (text: string): void => logger.notice(`backup for client ${id}: ${text}`);
      this.#runs.set(id, new BackupRun({ replica, clock: world.clock, log, begun: done }));
      this.#watch();
    }
  }

  next(session: LocalSession, maxBytes: number, done: (reply: Reply) => void): void {
    this.#forgetOver();
    const run = this.#runs.get(session.id);
    if (run === undefined) {
      done(NONE);
      return;
    }
    run.next(maxBytes, (reply) => {
      if (reply === null) this.lastCompletedAt = this.#server.world.clock.wall();
      done(reply);
    });
  }

  end(session: LocalSession): Reply {
    return this.closed(session) ? OK : NONE;
  }

  /** The connection is gone, or wants no more: false if it was taking no backup. */
  closed(session: LocalSession): boolean {
    this.#forgetOver();
    this.#runs.get(session.id)?.end();
    return this.#runs.delete(session.id);
  }

  /** Some have ended without a request. */
  #forgetOver(): void {
    for (const [id, run] of this.#runs) if (run.isOver) this.#runs.delete(id);
  }

  /** Checks the backups while there are any. */
  #watch(): void {
    this.#timer ??= this.#server.world.timers.after(LOOK_MS, () => {
      this.#timer = null;
      for (const run of this.#runs.values()) run.look();
      this.#forgetOver();
      if (this.#runs.size > 0) this.#watch();
    });
  }

  /** Ends all backups, before the store is closed. */
  stop(): void {
    this.#timer?.cancel();
    for (const run of this.#runs.values()) run.end();
    this.#runs.clear();
  }
}
