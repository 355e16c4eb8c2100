import type { DataCommand, LocalCommand, RunContext } from '../../commands/command.ts';
import { Deferred } from '../../commands/local.ts';
import { NOT_ALLOWED } from '../../commands/scripting/local-commands.ts';
import { StepContext } from '../../commands/step.ts';
import type { Args } from '../../resp/args.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import type { Shared } from '../node/shared.ts';
import type { Session } from '../session/session.ts';

const STEPS_PER_MICROSECOND = 1000;
const QUESTION_STEPS = 1000;

export interface Question {
  readonly command: DataCommand | LocalCommand;
  readonly args: Args;
  readonly db: number;
}

/** This node's reply to a script's command. It runs here alone, so it can be charged by the clock. */
export function askNode(
  node: Pick<Shared, 'world'>,
  session: Session,
  context: RunContext,
  { command, args, db }: Question,
): Reply {
  context.budget.spendSteps(QUESTION_STEPS);
  if (command.kind !== 'local') {
    const inner = new StepContext(context);
    inner.db = context.keyspace.database(db);
    const request = command.parse(args);
    return isError(request) ? request : command.run(inner, request);
  }
  const { clock } = node.world;
  const startedAt = clock.microseconds();
  const reply = command.run(session.port.localContext(session), args);
  context.budget.oweSteps((clock.microseconds() - startedAt) * STEPS_PER_MICROSECOND);
  return reply instanceof Deferred ? NOT_ALLOWED : reply;
}
