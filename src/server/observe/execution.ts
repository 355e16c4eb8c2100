import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import type { Args } from '../../resp/args.ts';
import type { PendingReply } from '../session/session.ts';
import { clientCommands, decodeCommand } from './carried.ts';

/** A client's command, as far as it is observed. */
export type Caller = Pick<PendingReply, 'session' | 'command' | 'observation' | 'observed'>;

/** The dataset command that runs on this node now: whose it is, and how far it has come. */
export class Execution {
  /** The caller, or null if nothing runs or no client of this node waits for the command. */
  pending: Caller | null = null;
  observation = 0;
  /** The command's log index, or 0 for a read. */
  index = 0;
  /** Whether the entry was already in the log when this node started. */
  isReplay = false;
  /** Steps of the transaction begun so far; -1 outside a transaction. */
  steps = -1;
  /** The command that a script is calling, until it returns. */
  scriptCommand: DataCommand | LocalCommand | null = null;
  scriptArgs: Args | null = null;
  #commands: readonly Args[] | null = null;

  begin(pending: Caller | null, index: number, isReplay: boolean): void {
    this.pending = pending;
    this.observation = pending === null ? 0 : pending.observation;
    this.index = index;
    this.isReplay = isReplay;
  }

  end(): void {
    this.begin(null, 0, false);
    this.steps = -1;
    this.scriptCommand = null;
    this.scriptArgs = null;
    this.#commands = null;
  }

  /** The arguments of the command, or of the transaction's present step, if they were kept. */
  args(): Args | undefined {
    const bytes = this.pending?.observed ?? null;
    if (bytes === null) return undefined;
    this.#commands ??= clientCommands(decodeCommand(bytes));
    return this.#commands[Math.max(0, this.steps - 1)];
  }
}
