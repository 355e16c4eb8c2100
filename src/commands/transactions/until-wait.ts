import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { refusalOf } from '../../budget/budget.ts';
import { type Reply, WaitReply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { runStep, StepContext } from '../step.ts';
import { EXEC_UNTIL_WAIT, ExecReader, type ExecRequest, failedCheck } from './exec.ts';

function run(whole: RunContext, request: ExecRequest): Reply {
  const failure = failedCheck(whole.keyspace, request);
  if (failure !== null) return failure;
  const context = new StepContext(whole);
  context.showsWaits = true;
  const replies: Reply[] = [];
  try {
    for (const step of request.steps) {
      const reply = runStep(context, step);
      if (reply instanceof WaitReply) break;
      replies.push(reply);
      context.budget.keep(context.replyBytes);
    }
  } catch (error) {
    // A command pays before it changes anything, so the one that has exceeded the budget has not run.
    refusalOf(error);
  }
  return replies;
}

/**
 * Runs the commands of a pipeline in one entry, and stops at the first that would wait. It answers with the
 * replies of those that have run. Its arguments are those of a transaction.
 */
export function untilWaitCommand(table: CommandTable): DataCommand {
  return dataCommand<ExecRequest>({
    name: EXEC_UNTIL_WAIT,
    kind: 'write',
    level: FIFTH_LEVEL,
    arity: -2,
    flags: ['write'],
    group: 'transactions',
    since: '0.5.0',
    summary: 'Runs commands until one would block.',
    complexity: 'That of its commands',
    syntax: '0 db count word [word ...] [db count word [word ...] ...]',
    runsOthers: true,
    deniesOom: ({ steps }) => steps.some(({ command }) => command.flags.includes('denyoom')),
    effect: null,
    parse: (args) => new ExecReader(table, args).read(),
    run,
  });
}
