/** One group's part of a command across groups: `prepare`, `decide` and `read` of slots/commit/SPEC.md. */

import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Journal } from '../../keyspace/undo/journal.ts';
import { encodeArgs } from '../../resp/command-encoder.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import type { Claim } from '../../slots/commit/lock-table.ts';
import { without } from '../../slots/ranges.ts';
import { served } from '../../slots/state.ts';
import { refusalOf } from '../budget.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { OOM } from '../errors.ts';
import { READ_ONLY } from '../follow/state.ts';
import { type IndexPart, indexPart, lastChangeOf } from '../search/group-parts.ts';
import { failedCheck } from '../transactions/exec.ts';
import {
  answer,
  PART_HEAD,
  PART_READ,
  PART_WRITE,
  type PartRequest,
  refusedWith,
} from './format.ts';
import {
  changesOf,
  encodeKeys,
  keysToLend,
  memoryOf,
  renamesIntoFullGroup,
  requireLendable,
  withLoans,
} from './loans.ts';
import { claimOf, keysRead, readPart, slotsOfPart } from './part-reader.ts';
import { dropSwappedArrivals, keepChanges, keepWork } from './records.ts';
import { KeyScope } from './scope.ts';
import { needsJournal, PartContext, rehearse, runCharged } from './steps.ts';

function runPart(whole: RunContext, part: PartRequest): Reply {
  const { keyspace } = whole;
  const { head } = part;
  const messages = keyspace.outbox.length;
  let result: Reply[];
  try {
    result = runChecked(new PartContext(whole, head), part);
  } catch (error) {
    result = refusedWith(refusalOf(error));
  }
  if (isProbe(part)) keyspace.outbox.truncate(messages);
  if (head.isChained === true && result[0] !== 'ok' && result[0] !== 'fenced')
    keyspace.crossGroup.ledger.fence(head.id, keyspace.index);
  return result;
}

/** Reads that the coordinator makes to plan a command. Their misses are not the client's. */
function isProbe({ head, steps }: PartRequest): boolean {
  return head.original !== undefined && steps.every(({ command }) => command.kind === 'read');
}

function runChecked(context: PartContext, part: PartRequest): Reply[] {
  const { keyspace } = context;
  const { head, steps } = part;
  const slots = slotsOfPart(keyspace, part);
  const claim = claimOf(head, slots);
  const status = isServed(keyspace, part, slots) ? admission(context, part, claim) : 'moved';
  if (status !== 'ok') return answer(status);
  if (keyspace.isReadOnly && isOfWrite(part)) return refusedWith(READ_ONLY);
  if (context.isShort && (needsMemory(part) || renamesIntoFullGroup(part, context.isOwnShort)))
    return refusedWith(OOM);
  const failure = failedCheck(keyspace, part);
  if (isError(failure)) return refusedWith(failure);
  if (failure !== null) return answer('refused', { reason: 'watch' });
  const checks = steps.slice(0, head.checks ?? 0);
  const messages = keyspace.outbox.length;
  const replies = runCharged(context, checks);
  // Their misses are not the client's.
  if (checks.length > 0) keyspace.outbox.truncate(messages);
  if (replies.some((reply, i) => isError(reply) || (checks[i]?.command.name === 'exists' && reply)))
    return answer('refused', { reason: 'check' }, replies);
  if (head.call === 'prepare') return prepare(context, part, claim, replies);
  if (head.loans === undefined) return run(context, part, replies);
  return withLoans(keyspace, head.loans, part.args.bytes(PART_HEAD), () =>
    run(context, part, replies),
  );
}

/** A script alone may run on a replica, but not fail there while other groups commit their parts. */
function isOfWrite({ head, steps }: PartRequest): boolean {
  if ((head.call === 'prepare' && !head.isShared) || (head.writers ?? []).length > 0) return true;
  return steps.some(({ command }) => command.flags.includes('write'));
}

function needsMemory({ steps }: PartRequest): boolean {
  return steps.some(({ command }) => command.flags.includes('denyoom'));
}

function isServed({ slots: view }: Keyspace, { head }: PartRequest, slots: number[]): boolean {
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
  const { call, id, since } = part.head;
  if (call === 'prepare') return ledger.mayLock(id, claim) ? 'ok' : 'busy';
  // An index from the future is one of the log that this group had before it was recovered.
  const isKnown = since !== undefined && since <= keyspace.index;
  if (call === 'decide') return isKnown ? ledger.mayDecide(id, claim, since) : 'fenced';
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
function prepare(context: PartContext, part: PartRequest, claim: Claim, checked: Reply[]): Reply[] {
  const { keyspace, isShort, stopwatch } = context;
  const { head } = part;
  const { id, home = '', timeout = 0, isShared } = head;
  const { index, clock: time, crossGroup } = keyspace;
  const group = keyspace.slots?.state.self ?? '';
  const keys = home === group ? [] : keysToLend(context, head);
  const memory = memoryOf(keyspace, keys);
  if (memory > (head.maxLoan ?? memory)) return answer('refused', { reason: 'large' });
  requireLendable(keyspace, memory);
  const steps = part.steps.slice(checked.length);
  const replies = checked.concat(
    isShared
      ? runCharged(context, steps)
      : keyspace.within(new KeyScope(keyspace, head), () => rehearse(context, steps)),
  );
  if (!isShared) crossGroup.writtenAt = index;
  keepWork(keyspace, id, isShared || steps.length === 0 ? null : encodeArgs(part.args));
  crossGroup.ledger.lock({ id, home, slots: claim.slots, isShared, index, time, timeout });
  stopwatch?.lends?.([...keys, ...keysRead(steps)]);
  if (keys.length === 0) return answer('ok', null, replies);
  const values = encodeKeys(keyspace, keys);
  const loan = { group, keys, time, size: values.length, memory, isShort: isShort && !isShared };
  return answer('ok', { loan }, replies, [group, values]);
}

/** Runs all steps or none, and for `decide` commits. */
function run(context: PartContext, part: PartRequest, checked: Reply[]): Reply[] {
  const { keyspace } = context;
  const { head } = part;
  const { id, writers = [], loans = [] } = head;
  const steps = part.steps.slice(checked.length);
  const scope = new KeyScope(keyspace, head);
  const journal = needsJournal(head, steps) ? new Journal(keyspace, true) : undefined;
  let replies: Reply[] = [];
  let changes = new Map<string, string>();
  let refusal: Reply[] | null = null;
  try {
    replies = keyspace.within(scope, () => runCharged(context, steps));
    if (scope.missing === null)
      changes = changesOf(keyspace, loans, (key) => scope.hasChanged(key));
  } catch (error) {
    refusal = refusedWith(refusalOf(error));
  }
  const { missing } = scope;
  if (missing !== null)
    refusal = answer('refused', { reason: 'missing', missing: { ...missing, time: context.now } });
  if (refusal !== null) {
    journal?.rollBack();
    return refusal;
  }
  journal?.commit();
  if (head.call === 'decide') {
    dropSwappedArrivals(keyspace, steps);
    keyspace.crossGroup.ledger.commit({ id, writers, time: keyspace.clock });
    if (writers.length > 0) keyspace.crossGroup.writtenAt = keyspace.index;
    for (const group of writers) keepChanges(keyspace, id, group, changes.get(group) ?? '');
  }
  return answer('ok', null, checked.concat(replies), changes.size === 0 ? [] : [...changes].flat());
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
      runsOthers: true,
      deniesOom: needsMemory,
      effect: null,
      parse: (args) => readPart(table, args),
      run: runPart,
    }),
  );
}
