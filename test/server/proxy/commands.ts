import { wholeTable } from '../../../src/commands/whole-table.ts';
import { Args } from '../../../src/resp/args.ts';
import { encodeArgs } from '../../../src/resp/command-encoder.ts';
import { ProxiedCommand } from '../../../src/server/proxy/client-queue.ts';

export const TABLE = wholeTable();
let order = 0;

/** The next command of a session, as the dispatcher gives it to the proxy. */
export function pendingOf(session, line: string, fields = {}) {
  const args = Args.of(line.split(' '));
  const command = TABLE.resolveInternal(args);
  const isPatient = command.blocking !== undefined;
  const pending = {
    line,
    session,
    command,
    isPatient,
    order: ++order,
    receiver: null,
    db: 0,
    ...fields,
  };
  return { pending, args, body: encodeArgs(args) };
}

/** `fields` change the result, such as its fate. */
export function proxied(session, line: string, fields = {}): ProxiedCommand {
  const { pending, body } = pendingOf(session, line);
  return Object.assign(new ProxiedCommand(pending, body, 0), fields);
}
