import type { CommandFlag, DataCommand, LocalCommand } from '../../commands/command.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';

/** Bytes a transaction may queue; it is held in memory on its way, and is one entry. */
const MAX_TRANSACTION_BYTES: number = 256 * 1024 * 1024;

/** Measured bytes per queued command besides its words, including what EXEC makes of it. */
const COMMAND_OVERHEAD = 512;

/** These answer later or not at all, so they have no place in an array of replies. */
function keepsOutside(flag: CommandFlag): boolean {
  return flag === 'no_multi' || flag === 'module';
}

export const NOT_IN_TRANSACTION: ErrorReply = new ErrorReply(
  'ERR Command not allowed inside a transaction',
);

const TOO_LARGE = new ErrorReply(
  `ERR a transaction may not hold more than ${MAX_TRANSACTION_BYTES} bytes`,
);

export interface Queued {
  readonly command: DataCommand | LocalCommand;
  readonly args: Args;
}

/** What a session has queued between MULTI and EXEC. */
export class Transaction {
  readonly commands: Queued[] = [];
  /** A command could not be queued: EXEC will refuse. */
  isAborted = false;
  /** The slot of its keys so far, while the group looks for cross-slot commands. */
  slot: number = NO_SLOT;
  /** The database of its last SELECT; null: it has none. */
  db: number | null = null;
  #bytes = 0;

  /** Memory used by the queued commands, in bytes. */
  get bytes(): number {
    return this.isAborted ? 0 : this.#bytes;
  }

  abort(): void {
    this.isAborted = true;
    this.commands.length = 0;
  }

  /** Keeps a copy of the command. Returns null, or why it cannot be queued. */
  queue(command: DataCommand | LocalCommand, args: Args): ErrorReply | null {
    if (command.kind === 'local' && command.runQueued !== undefined) {
      const { runQueued: run, ...facts } = command;
      return this.queue({ ...facts, run, standsAlone: false }, args);
    }
    const isOutside = command.flags.some(keepsOutside);
    if (isOutside || command.standsAlone === true) return NOT_IN_TRANSACTION;
    const copy = args.copy();
    this.#bytes += copy.buffer.length + COMMAND_OVERHEAD;
    if (this.#bytes > MAX_TRANSACTION_BYTES) return TOO_LARGE;
    if (command.name === 'select') this.db = Number(args.string(1));
    if (!this.isAborted) this.commands.push({ command, args: copy });
    return null;
  }
}
