import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import type { Args } from '../../resp/args.ts';
import { isError } from '../../resp/reply.ts';

/**
 * Whether this is a blocking pop whose timeout is shorter than `waited` ms. After an outage its client may be
 * giving up at any moment, and an element that crossed the hang-up would be lost.
 */
export function isOverduePop(
  command: DataCommand | LocalCommand,
  args: Args,
  waited: number,
): boolean {
  if (command.kind !== 'write' || command.blocking?.putBack === undefined) return false;
  const request = command.parse(args);
  const timeout = isError(request) ? 0 : command.blocking.timeout(request);
  return timeout > 0 && waited > timeout;
}
