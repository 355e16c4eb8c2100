import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import type { Args } from '../../resp/args.ts';
import type { Internal } from '../session/internal.ts';

/** A command on its way to the dataset or the log. */
export interface Task {
  /** A local command only if it is forced through the log. */
  readonly command: DataCommand | LocalCommand;
  readonly args: Args;
  /** What the client sent: kept and retried if the command has to wait. */
  readonly sent: Args;
  /** Set if the command stands for a local one, such as EXEC. */
  readonly internal: Internal | null;
  /** It blocks if it finds nothing. */
  readonly waits: boolean;
  /** It needs no entry. One that waits must be parked on every node, even if it only reads. */
  readonly isRead: boolean;
  /** In a sharded group: the slot of its keys. */
  readonly slot: number;
  /** A follower has tried to answer it from its own dataset, and could not. */
  readonly needsLeader?: true;
}
