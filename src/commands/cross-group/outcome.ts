import { assert } from '../../base/assert.ts';
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { ReplyWriter, replyBytes } from '../../resp/encoder.ts';
import { EncodedReply, isError, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import { stampsVersion } from '../definitions/stamps.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { sendApart } from '../feed/marks.ts';
import { underLimits } from '../limits/stored.ts';
import { leaveOutPrepared } from '../search/moved-documents.ts';
import { isBounded } from '../transactions/bounded.ts';
import { answer, OUTCOME, type PartRequest } from './format.ts';
import { storeKeys } from './loans.ts';
import { keysRead, readPart } from './part-reader.ts';
import { dropSwappedArrivals, keepChanges, keptChanges, keptLimits, takeWork } from './records.ts';
import { KeyScope } from './scope.ts';
import { PartContext, runGranted } from './steps.ts';
import { isCount } from './terms-check.ts';
import { OUTCOME_CALL } from './verdict.ts';

/** `recover` is a `commit` that does not come from the coordinator. */
const CALLS = ['commit', 'recover', 'abort', 'inquire', 'forget'] as const;
/** Larger replies are not kept for a late coordinator, whose client then gets TIMEOUT. */
const MAX_KEPT_REPLY_BYTES: number = 1024 * 1024;

export interface OutcomeRequest {
  readonly call: (typeof CALLS)[number];
  readonly words: readonly string[];
}

function runOutcome(table: CommandTable, context: RunContext, request: OutcomeRequest): Reply {
  const { keyspace } = context;
  const { ledger } = keyspace.crossGroup;
  const [id = ''] = request.words;
  switch (request.call) {
    case 'abort':
      ledger.unlock(id);
      takeWork(keyspace, id);
      return answer('ok');
    case 'inquire': {
      const decision = ledger.inquire(id, keyspace.index) ? ledger.decisions.get(id) : undefined;
      if (decision === undefined) return answer('fenced');
      const { times } = decision;
      return answer('ok', times && { times }, [], [...keptChanges(keyspace, decision)].flat());
    }
    case 'forget':
      for (const each of request.words) forget(keyspace, each);
      return answer('ok');
    default:
      return answer('ok', null, commit(table, context, request));
  }
}

function forget(keyspace: Keyspace, id: string): void {
  const { ledger } = keyspace.crossGroup;
  for (const group of ledger.decisions.get(id)?.writers ?? []) keepChanges(keyspace, id, group, '');
  ledger.forget(id);
}

/** Runs the prepared part at the time of its transaction, or else of its lock, and returns its replies. */
function commit(table: CommandTable, whole: RunContext, { call, words }: OutcomeRequest): Reply {
  const { keyspace } = whole;
  const [id = '', changes = '', given] = words;
  const lock = keyspace.crossGroup.ledger.unlock(id);
  if (lock === undefined) return keptReplies(keyspace, id);
  const limits = keptLimits(keyspace, id);
  const part = partIn(table, takeWork(keyspace, id));
  const now = keyspace.level >= FOURTH_LEVEL && isCount(Number(given)) ? Number(given) : lock.time;
  // The keys are known only as they have been from the lock until this entry.
  const clock = Math.max(lock.time, Math.min(now, keyspace.clock));
  const apply = (): Reply[] =>
    keyspace.at(asUnixMs(clock), () => {
      const result =
        part === null ? [] : underLimits(keyspace, limits, () => runPrepared(whole, part, now));
      const stored = storeKeys(keyspace, Buffer.from(changes, 'latin1'));
      for (const { db, key } of stored) keyspace.database(db).noteIfMissing(key);
      if (stampsVersion(keyspace) > lock.index)
        leaveOutPrepared(keyspace, [...(part?.keys ?? []), ...stored], lock.index);
      // These writes have ended the tracking that began with the lock.
      whole.stopwatch?.lends?.([...stored, ...keysRead(part?.steps ?? [])]);
      return result;
    });
  const replies = lock.isShared
    ? apply()
    : sendApart(keyspace, { kind: 'commit', id, home: lock.home }, apply);
  // The coordinator has those of the rehearsal.
  if (part === null || isBounded(part.steps.slice(part.head.checks ?? 0))) return [];
  if (call === 'recover') keepReplies(keyspace, part, replies);
  return replies;
}

function partIn(table: CommandTable, bytes: Buffer): PartRequest | null {
  if (bytes.length === 0) return null;
  const args = new Args();
  parseCommand(bytes, 0, bytes.length, args);
  const part = readPart(table, args);
  assert(!isError(part), 'a prepared part was parsed before');
  return part;
}

function runPrepared(whole: RunContext, part: PartRequest, now: number): Reply[] {
  const { head, steps } = part;
  const { keyspace } = whole;
  const context = new PartContext(whole, now, head);
  context.now = asUnixMs(now);
  const replies = keyspace.within(new KeyScope(keyspace, part), () =>
    runGranted(context, steps.slice(head.checks ?? 0)),
  );
  dropSwappedArrivals(keyspace, steps);
  return replies;
}

/**
 * The coordinator may only be slow. So this group records the decision too, with the replies in place of its
 * changes, and forgets it as a home does.
 */
function keepReplies(keyspace: Keyspace, { head, steps }: PartRequest, replies: Reply): void {
  // Stored data must be the same on all nodes.
  if (steps.some(({ command }) => command.isOfNode === true)) return;
  if (replyBytes(replies) > MAX_KEPT_REPLY_BYTES) return;
  const self = keyspace.slots?.state.self ?? '';
  const writer = new ReplyWriter();
  writer.write(replies, head.protocol ?? 2);
  keyspace.crossGroup.ledger.commit({ id: head.id, writers: [self], time: keyspace.clock });
  keepChanges(keyspace, head.id, self, Buffer.from(writer.view()).latin1Slice());
}

function keptReplies(keyspace: Keyspace, id: string): Reply {
  const decision = keyspace.crossGroup.ledger.decisions.get(id);
  if (decision === undefined) return [];
  const text = keptChanges(keyspace, decision).get(keyspace.slots?.state.self ?? '');
  if (text === undefined) return [];
  forget(keyspace, id);
  return new EncodedReply(Buffer.from(text, 'latin1'));
}

/** From level 3 on. It is never refused for memory: that would leave a transaction half done. */
export function outcomeCommand(table: CommandTable): DataCommand {
  return dataCommand<OutcomeRequest>({
    name: OUTCOME,
    kind: 'write',
    arity: -3,
    flags: ['write', 'admin', 'skip_slowlog'],
    group: 'raft',
    since: '0.3.0',
    summary: 'Applies, asks for or forgets the outcome of a transaction across groups.',
    complexity: 'That of the prepared commands',
    syntax: 'call id [arg ...]',
    twoPhase: OUTCOME_CALL,
    effect: null,
    parse(args) {
      const call = CALLS.find((known) => known === args.string(1));
      return call === undefined ? SYNTAX_ERROR : { call, words: readStrings(args, 2) };
    },
    run: (context, request) => runOutcome(table, context, request),
  });
}
