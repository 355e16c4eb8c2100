/** One group's part of a command across groups: `prepare`, `decide` and `read` of slots/commit/SPEC.md. */

import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import { LIMITS } from '../../base/limits.ts';
import { refusalOf } from '../../budget/budget.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { NEEDS_ENTRY } from '../../keyspace/trial/trial.ts';
import { Journal } from '../../keyspace/undo/journal.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { type Claim, NO_SLOTS } from '../../slots/commit/lock-table.ts';
import { type Span, timesIn } from '../../slots/commit/time.ts';
import { without } from '../../slots/ranges.ts';
import { served } from '../../slots/state.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { DATABASE_OUT_OF_RANGE, OOM } from '../errors.ts';
import { sendMark } from '../feed/marks.ts';
import { batchRefusal } from '../follow/group-part.ts';
import { isPartForSource } from '../follow/source-parts.ts';
import { READ_ONLY } from '../follow/state.ts';
import { type IndexPart, indexPart, lastChangeOf } from '../search/group-parts.ts';
import { failedCheck } from '../transactions/exec.ts';
import { isPlainSet } from './batch.ts';
import {
  answer,
  PART_HEAD,
  PART_READ,
  PART_WRITE,
  type PartHead,
  type PartRequest,
  refusedWith,
} from './format.ts';
import {
  changesOf,
  encodeKeys,
  keysToLend,
  LoanTooLarge,
  memoryOf,
  renamesIntoFullGroup,
  requireLendable,
  requireReadable,
  withLoans,
} from './loans.ts';
import { claimOf, keysRead, readPart, slotsOfPart } from './part-reader.ts';
import { spanOf, timeFor } from './part-time.ts';
import { dropSwappedArrivals, keepChanges, keepWork } from './records.ts';
import { KeyScope } from './scope.ts';
import { needsJournal, PartContext, rehearse, runCharged } from './steps.ts';
import { PART_READ_CALL, PART_WRITE_CALL } from './verdict.ts';

function runPart(whole: RunContext, part: PartRequest): Reply {
  const { keyspace } = whole;
  const { head } = part;
  const messages = keyspace.outbox.length;
  if (keyspace.trial !== null && !standsAlone(keyspace, head)) throw NEEDS_ENTRY;
  let result: Reply[];
  try {
    result = runAdmitted(whole, part);
  } catch (error) {
    result =
      error instanceof LoanTooLarge && keyspace.level >= FOURTH_LEVEL
        ? answer('refused', { reason: 'loan-limit' }, [error.reply])
        : refusedWith(refusalOf(error));
  }
  // A refusal may have to raise a fence, and may not hold any more when an entry is applied.
  if (keyspace.trial !== null && result[0] !== 'ok') throw NEEDS_ENTRY;
  if (isProbe(part)) keyspace.outbox.truncate(messages);
  if (head.isChained === true && result[0] !== 'ok' && result[0] !== 'fenced')
    keyspace.crossGroup.ledger.fence(head.id, keyspace.index);
  return result;
}

/** Whether the part is the decision of a transaction in this group alone, which leaves no record. */
function standsAlone({ crossGroup }: Keyspace, head: PartHead): boolean {
  const { call, id, loans, writers = [], timing } = head;
  const isOfOthers = loans !== undefined || writers.length > 0 || timing !== undefined;
  return call === 'decide' && !isOfOthers && !crossGroup.ledger.locks.has(id);
}

/** Reads that the coordinator makes to plan a command. Their misses are not the client's. */
function isProbe({ head, steps }: PartRequest): boolean {
  return head.original !== undefined && steps.every(({ command }) => command.kind === 'read');
}

/** What is known of a part before its steps run. */
interface Admitted {
  readonly part: PartRequest;
  readonly claim: Claim;
  readonly span: Span | undefined;
}

function runAdmitted(whole: RunContext, part: PartRequest): Reply[] {
  const { keyspace } = whole;
  const { head } = part;
  const slots = slotsOfPart(keyspace, part);
  const claim = claimOf(head, slots);
  const status = isServed(keyspace, part, slots) ? admission(whole, part, claim) : 'moved';
  if (status !== 'ok') return answer(status);
  const span = spanOf(whole, part);
  const time = timeFor(whole, part, span);
  if (typeof time === 'string') return answer(time);
  const context = new PartContext(whole, time, head);
  const admitted = { part, claim, span };
  if (head.call === 'read' || time >= keyspace.clock) return runChecked(context, admitted);
  return keyspace.at(asUnixMs(time), () => runChecked(context, admitted));
}

function runChecked(context: PartContext, admitted: Admitted): Reply[] {
  const { keyspace } = context;
  const { part } = admitted;
  const { head, steps } = part;
  if (keyspace.isReadOnly && isOfWrite(part) && !isPartForSource(PART_WRITE, part))
    return refusedWith(READ_ONLY);
  if (context.isShort && (needsMemory(part) || renamesIntoFullGroup(part, context.isOwnShort)))
    return refusedWith(OOM);
  if (lacksDatabase(keyspace, part)) return refusedWith(DATABASE_OUT_OF_RANGE);
  const failure = failedCheck(keyspace, part) ?? batchRefusal(context, part);
  if (isError(failure)) return refusedWith(failure);
  if (failure !== null) return answer('refused', { reason: 'watch' });
  const checks = steps.slice(0, head.checks ?? 0);
  const messages = keyspace.outbox.length;
  const replies = runCharged(context, checks);
  // Their misses are not the client's.
  if (checks.length > 0) keyspace.outbox.truncate(messages);
  if (replies.some((reply, i) => isError(reply) || (checks[i]?.command.name === 'exists' && reply)))
    return answer('refused', { reason: 'check' }, replies);
  if (head.call === 'prepare') return prepare(context, admitted, replies);
  if (head.loans === undefined) return run(context, admitted, replies);
  return withLoans(keyspace, head, part.args.bytes(PART_HEAD), () =>
    run(context, admitted, replies),
  );
}

/** Groups should have the same number of databases. If this one has fewer, no other may commit alone. */
function lacksDatabase({ count, level }: Keyspace, { head, steps }: PartRequest): boolean {
  if (head.loans?.some(({ keys }) => keys.some(({ db }) => db >= count))) return true;
  const [only] = steps;
  if (level < FIFTH_LEVEL || steps.length > 1 || only?.command.name !== 'swapdb') return false;
  return [1, 2].some((i) => Number(only.source.string(i)) >= count);
}

/** A script alone may run on a replica, but not fail there while other groups commit their parts. */
function isOfWrite({ head, steps }: PartRequest): boolean {
  if ((head.call === 'prepare' && !head.isShared) || (head.writers ?? []).length > 0) return true;
  return steps.some(({ command }) => command.flags.includes('write'));
}

function needsMemory({ steps }: PartRequest): boolean {
  return steps.some(({ command }) => command.flags.includes('denyoom'));
}

/** Whether this group has all the slots of a part. If not, the answer is `moved`. */
export function isServed(
  { slots: view }: Keyspace,
  { head }: PartRequest,
  slots: number[],
): boolean {
  const isAlone = head.call !== 'prepare' && head.loans === undefined && !head.writers?.length;
  if (view === null) return isAlone;
  if (head.ranges !== undefined && without(head.ranges, served(view.state)).length > 0)
    return false;
  // A group without slots may be dissolved at any time, so it must not keep a decision.
  if (!isAlone && slots.length === 0 && served(view.state).length === 0) return false;
  // Two groups can claim a slot after SEIZE. A loan must not replace a key that is served here.
  const isOwn = head.loans?.some(({ keys }) =>
    keys.some(({ db, key }) => view.serves(view.slotOf(db, key))),
  );
  return isOwn !== true && slots.every((slot) => view.serves(slot));
}

function admission(
  context: RunContext,
  part: PartRequest,
  claim: Claim,
): 'ok' | 'busy' | 'fenced' | 'changed' {
  const { keyspace } = context;
  const { ledger } = keyspace.crossGroup;
  const { call, id, since, timing, writers = [] } = part.head;
  // A part at a fixed time runs under the lock that it already has.
  const isFixed = timing?.isFixed === true;
  // At level 3, a full table does not even let a transaction replace its own lock.
  const isFull = keyspace.level < FOURTH_LEVEL && ledger.locks.size >= LIMITS.locks;
  if (call === 'prepare') return isFixed || (!isFull && ledger.mayLock(id, claim)) ? 'ok' : 'busy';
  if (call === 'read' && id !== '') return ledger.locks.has(id) ? 'ok' : 'fenced';
  // An index from the future is one of the log that this group had before it was recovered.
  const isKnown = since !== undefined && since <= keyspace.index;
  if (call === 'decide') {
    // Only a decision that other groups must apply is recorded. Below level 5 the others wait for room too.
    const needsRoom = writers.length > 0 || keyspace.level < FIFTH_LEVEL;
    return isKnown ? ledger.mayDecide(id, isFixed ? NO_SLOTS : claim, since, needsRoom) : 'fenced';
  }
  if (ledger.conflict(claim) !== undefined) return 'busy';
  if (since === undefined) return 'ok';
  const hasChanged = part.keys.some(
    ({ db, key }) => db < keyspace.count && keyspace.database(db).lastChange(key) > since,
  );
  const findsOthers = part.steps.some(
    ({ command, request }) =>
      command.name === indexPart.name &&
      !isError(request) &&
      lastChangeOf(context, request as IndexPart) > since,
  );
  return hasChanged || findsOthers || !isKnown ? 'changed' : 'ok';
}

/** A shared part runs now. Any other is kept for the commit. */
function prepare(context: PartContext, admitted: Admitted, checked: Reply[]): Reply[] {
  const { keyspace, isShort, stopwatch } = context;
  const { part, span } = admitted;
  const { head } = part;
  const { home, isShared } = head;
  const time = keyspace.clock;
  const group = keyspace.slots?.state.self ?? '';
  const keys = home === group ? [] : keysToLend(context, head);
  const memory = memoryOf(keyspace, keys);
  if (memory > (head.maxLoan ?? memory)) return answer('refused', { reason: 'large' });
  requireLendable(keyspace, memory);
  requireReadable(keyspace, keys);
  const steps = part.steps.slice(checked.length);
  const replies = checked.concat(
    isShared
      ? runCharged(context, steps)
      : keyspace.within(new KeyScope(keyspace, part), () => rehearse(context, steps)),
  );
  if (head.timing?.isFixed !== true) lock(keyspace, admitted, steps.length > 0);
  stopwatch?.lends?.([...keys, ...keysRead(steps)]);
  if (keys.length === 0) return answer('ok', span && { span }, replies);
  const values = encodeKeys(keyspace, keys);
  const loan = { group, keys, time, size: values.length, memory, isShort: isShort && !isShared };
  return answer('ok', { loan, span }, replies, [group, values]);
}

function lock(keyspace: Keyspace, { part, claim, span }: Admitted, hasSteps: boolean): void {
  const { id, home = '', timeout = 0, isShared } = part.head;
  const { index, clock: time, crossGroup, level } = keyspace;
  if (!isShared) {
    crossGroup.writtenAt = index;
    sendMark(keyspace, { kind: 'lock', id });
  }
  keepWork(keyspace, id, isShared || !hasSteps ? null : encodeArgs(part.args));
  // Fields that are undefined are not stored, so a lock of level 3 keeps its form.
  const isRead = (level >= FOURTH_LEVEL && isShared && part.head.isRead) || undefined;
  const { slots } = claim;
  const until = span?.until;
  crossGroup.ledger.lock({ id, home, slots, isShared, index, time, timeout, until, isRead });
}

/** Runs all steps or none, and for `decide` commits. */
function run(context: PartContext, { part, span }: Admitted, checked: Reply[]): Reply[] {
  const { keyspace } = context;
  const { head } = part;
  const { id, writers = [], timing } = head;
  const steps = part.steps.slice(checked.length);
  const scope = new KeyScope(keyspace, part);
  const mayOverflow =
    context.replyLimit !== undefined && head.call !== 'read' && !steps.every(isPlainSet);
  const mayRollBack = keyspace.trial === null && (mayOverflow || needsJournal(head, steps));
  const journal = mayRollBack ? new Journal(keyspace, true) : undefined;
  let replies: Reply[] = [];
  let changes = new Map<string, string>();
  let refusal: Reply[] | null = null;
  try {
    replies = keyspace.within(scope, () => runCharged(context, steps));
    if (!scope.hasMissed) changes = changesOf(keyspace, head, (key) => scope.hasChanged(key));
  } catch (error) {
    refusal = refusedWith(refusalOf(error));
  }
  const missing = scope.missing(context);
  if (missing !== null) refusal = answer('refused', { reason: 'missing', missing });
  if (refusal !== null) {
    journal?.rollBack();
    return refusal;
  }
  journal?.commit();
  const times = timing && writers.length > 0 ? timesIn(writers, context.now, timing) : undefined;
  if (head.call === 'decide') {
    dropSwappedArrivals(keyspace, steps);
    keyspace.crossGroup.ledger.commit({ id, writers, time: keyspace.clock, times });
    if (writers.length > 0) {
      keyspace.crossGroup.writtenAt = keyspace.index;
      sendMark(keyspace, { kind: 'decide', id, writers });
    }
    for (const group of writers) keepChanges(keyspace, id, group, changes.get(group) ?? '');
  }
  const values = changes.size === 0 ? [] : [...changes].flat();
  return answer('ok', span && { span, times }, checked.concat(replies), values);
}

/** From level 3 on. */
export function partCommands(table: CommandTable): readonly DataCommand[] {
  return (['write', 'read'] as const).map((kind) =>
    dataCommand<PartRequest>({
      name: kind === 'write' ? PART_WRITE : PART_READ,
      kind,
      arity: -4,
      flags: [kind === 'write' ? 'write' : 'readonly'],
      group: 'transactions',
      since: '0.3.0',
      summary: "Prepares or runs this group's part of a command across slots.",
      complexity: 'That of its commands, and O(N) for N lent bytes',
      syntax: 'head values watches [db version key ...] [db count word [word ...] ...]',
      twoPhase: kind === 'write' ? PART_WRITE_CALL : PART_READ_CALL,
      runsOthers: true,
      deniesOom: needsMemory,
      effect: null,
      parse: (args) => readPart(table, args),
      run: runPart,
    }),
  );
}
