import { Overspent, refusalOf } from '../../budget/budget.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import { SharedTexts } from '../shared-texts.ts';
import { StepContext } from '../step.ts';
import { EXEC_READ, EXEC_WRITE, type ExecRequest, failedCheck } from '../transactions/exec.ts';
import { runSampledUsage } from './memory-usage.ts';
import type { Overrides } from './override.ts';
import { runLevel1Step } from './step.ts';

/** Once the budget is spent, that step and all later ones only return the error. */
function runExec(context: RunContext, request: ExecRequest): Reply {
  const failure = failedCheck(context.keyspace, request);
  if (failure !== null) return failure;
  const inner = new StepContext(context);
  const texts = new SharedTexts();
  const replies: Reply[] = [];
  let refusal: ErrorReply | null = null;
  for (const step of request.steps) {
    let reply: Reply = refusal;
    if (refusal === null) {
      try {
        reply = runLevel1Step(inner, step);
      } catch (error) {
        reply = refusalOf(error);
        if (!(error instanceof Overspent && error.isAside)) refusal = reply;
      }
    }
    if (context.isAnswered) replies.push(texts.keep(reply));
  }
  return replies;
}

/** Transactions and charges that differ at level 1. */
export const TRANSACTION_OVERRIDES: Overrides = {
  'memory|usage': { run: runSampledUsage },
  [EXEC_WRITE]: { run: runExec },
  [EXEC_READ]: { run: runExec },
};
