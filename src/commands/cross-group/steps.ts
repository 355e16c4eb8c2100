import type { UnixMs } from '../../base/ids.ts';
import { asUnixMs } from '../../base/ids.ts';
import { Prng } from '../../base/prng.ts';
import { DEFAULT_ENTRY_BYTES, refusalOf } from '../../budget/budget.ts';
import { Journal } from '../../keyspace/undo/journal.ts';
import { OK, type Reply, WaitReply } from '../../resp/reply.ts';
import type { RunContext, Stopwatch } from '../command.ts';
import { runUncharged, StepContext } from '../step.ts';
import { isBounded } from '../transactions/bounded.ts';
import { runSteps } from '../transactions/exec.ts';
import { isBatch, isPlainSet, ReplyLimit } from './batch.ts';
import { hasUndeclaredKeys } from './confined.ts';
import type { PartHead, PartStep } from './format.ts';
import { earlierTime, isTimed } from './part-time.ts';

/** The context of a part's steps. */
export class PartContext extends StepContext {
  declare now: UnixMs;
  declare stopwatch: Stopwatch | undefined;
  readonly #prng: Prng | undefined;
  /** This group is out of memory or disk space. `isShort` also counts the lenders. */
  readonly isOwnShort: boolean;
  /** Set for a batch of pipelines. */
  readonly replyLimit: ReplyLimit | undefined;

  /** `now` is the time of the transaction. */
  constructor(whole: RunContext, now: number, head: PartHead) {
    const { seed, loans } = head;
    super(whole, true, whole.isShort === true || loans?.some(({ isShort }) => isShort) === true);
    this.isOwnShort = whole.isShort === true;
    this.replyLimit = isBatch(whole.keyspace, head) ? new ReplyLimit(head) : undefined;
    this.#prng = seed === undefined ? undefined : new Prng(0, seed);
    // At level 3, the time of an earlier run also counts for deadlines.
    this.now = asUnixMs(isTimed(whole.keyspace, head) ? now : earlierTime(head, now));
  }

  override random(): Prng {
    return this.#prng ?? super.random();
  }
}

/** Whether no budget can stop these steps half way. Internal ones may change what no journal restores. */
function isSureToFinish(steps: readonly PartStep[]): boolean {
  const [only] = steps;
  if (only === undefined || steps.length > 1) return isBounded(steps);
  const { name, emptiesDatabases } = only.command;
  return emptiesDatabases === true || name === 'swapdb' || /^raft\./.test(name) || isBounded(steps);
}

/** Whether the steps may have to be taken back. One command pays before it changes anything. */
export function needsJournal(head: PartHead, steps: readonly PartStep[]): boolean {
  if (head.call === 'read') return false;
  if (head.loans !== undefined) return true;
  if (steps.some(({ command, source }) => hasUndeclaredKeys(command, source))) return true;
  return steps.length > 1 && !isSureToFinish(steps);
}

/** Throws if the budget runs out. */
export function runCharged(context: PartContext, steps: readonly PartStep[]): Reply[] {
  if (isSureToFinish(steps)) return runGranted(context, steps, context.replyLimit);
  const isWrite = steps.some(({ command }) => command.kind === 'write');
  const replies =
    steps.length === 1
      ? steps.map((step) => runOne(context, step))
      : runSteps(context, steps, isWrite);
  context.replyLimit?.spend(replies);
  return replies;
}

/** For steps that are known to fit a budget. Each gets the largest, because the dataset may have grown. */
export function runGranted(
  context: PartContext,
  steps: readonly PartStep[],
  limit?: ReplyLimit,
): Reply[] {
  return steps.map((step) => {
    context.budget.begin(DEFAULT_ENTRY_BYTES);
    let reply: Reply;
    try {
      reply = runOne(context, step);
    } catch (error) {
      reply = refusalOf(error);
    }
    limit?.spend(reply);
    return reply;
  });
}

function runOne(context: PartContext, step: PartStep): Reply {
  const reply = runUncharged(context, step);
  return reply instanceof WaitReply ? (step.command.blocking?.empty ?? null) : reply;
}

/**
 * Runs the steps and takes them back. Throws if they do not fit the budget. Returns their replies if the
 * commit is sure to have the same, and otherwise none.
 */
export function rehearse(context: PartContext, steps: readonly PartStep[]): Reply[] {
  const isOfBatch = context.replyLimit !== undefined;
  if (isOfBatch && steps.every(isPlainSet)) return steps.map(() => OK);
  const isPredictable = isOfBatch || isBounded(steps);
  if (isPredictable && steps.every(({ command }) => command.name === 'mset'))
    return steps.map(() => OK);
  if (!isPredictable && isSureToFinish(steps)) return [];
  const journal = new Journal(context.keyspace);
  context.stopwatch = undefined;
  try {
    const replies = runCharged(context, steps);
    return isPredictable ? replies : [];
  } finally {
    journal.rollBack();
  }
}
