import { MAX_REPLY_BYTES, replyBytes } from '../../resp/encoder.ts';
import { type Reply, WaitReply } from '../../resp/reply.ts';
import { runUncharged, type Step, type StepContext } from '../step.ts';

const STEPS_OF_A_WORD = 800;
const BYTES_OF_A_WORD = 64;
const STEPS_OF_A_REPLIED_BYTE = 2;

/** Runs one command of a transaction or script at level 1, where every word is charged as memory. */
export function runLevel1Step(context: StepContext, step: Step): Reply {
  const { budget } = context;
  const { command, words, bytes } = step;
  budget.spendSteps(words * STEPS_OF_A_WORD);
  budget.text(bytes);
  budget.spendBytes(words * BYTES_OF_A_WORD);
  const reply = runUncharged(context, step);
  const payer = command.isScan === true ? budget.aside : budget;
  payer.oweSteps(Math.min(replyBytes(reply), MAX_REPLY_BYTES) * STEPS_OF_A_REPLIED_BYTE);
  return reply instanceof WaitReply ? (command.blocking?.empty ?? null) : reply;
}
