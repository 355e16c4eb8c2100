import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { StepContext } from '../step.ts';

interface Spared {
  readonly command: DataCommand;
  readonly request: unknown;
}

const MALFORMED = new ErrorReply('ERR malformed command');

export const SPARING = 'raft.sparing';

/**
 * A script or transaction that the leader has accepted while its memory was short: whatever needs more
 * is refused inside, on every node, and the rest goes on.
 */
export function sparing(table: CommandTable): DataCommand {
  return dataCommand<Spared>({
    name: SPARING,
    kind: 'write',
    arity: -2,
    flags: ['write'],
    group: 'transactions',
    since: '0.2.0',
    summary: 'Runs a script or transaction without the commands that need memory.',
    complexity: 'That of its commands',
    syntax: 'command [arg ...]',
    effect: null,
    parse(args: Args) {
      const inner = args.rest(1);
      const command = table.resolveInternal(inner);
      if (isError(command) || command.kind === 'local') return MALFORMED;
      const request = command.parse(inner);
      return isError(request) ? request : { command, request };
    },
    run: (context, { command, request }) => {
      return command.run(new StepContext(context, context.isAnswered, true), request);
    },
  });
}
