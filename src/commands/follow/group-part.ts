/**
 * One group's share of what a standby of several groups commits: see
 * `features/replication/cluster/SPEC.md`.
 */
import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { FOLLOW_STATE_KEY, type Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import type { KeyName, PartRequest } from '../cross-group/format.ts';
import { encodeKeys, lendableBytes, memoryOf, storeKeys } from '../cross-group/loans.ts';
import { KeyScope } from '../cross-group/scope.ts';
import { beginEntry } from '../entry-budget.ts';
import { Recorder } from '../feed/recorder.ts';
import { entryExclusion } from '../load/exclusions.ts';
import { FOLLOW_ENTRY, type FollowEntry, readFollowEntry, runFollowStep } from './follow-entry.ts';
import { FOLLOW_CHECK, FOLLOW_PART } from './source-parts.ts';
import { rehearseSourceItems } from './source-stream.ts';
import { type FollowState, followState, setFollowState } from './state.ts';

/** In place of a state's attempt: the index of the entry that stores it. */
export const NEW_ATTEMPT = -1;

/** The error code with which a group refuses a batch whose commands fail there. The head reads it. */
export const BATCH_FAILS = 'BATCHFAILS';

/** What a group says under the lock, before a batch is divided. */
export interface GroupFacts {
  readonly state: FollowState | null;
  /** Nothing has changed that state since REPLICAOF. */
  readonly isNew: boolean;
  readonly isLoading: boolean;
  /** It is out of memory or disk space. */
  readonly isShort: boolean;
}

interface GroupPart {
  /** The state that the group gets before the entries run; null: it takes no part. */
  readonly state: FollowState | null;
  /** The results of commands on keys of several groups. */
  readonly keys: Buffer;
  readonly entries: readonly FollowEntry[];
}

/** Returns the facts, and the values of those of `keys` that are here, or null if they are too large. */
function check({ keyspace, isShort = false }: RunContext, keys: readonly KeyName[]): Reply {
  const state = followState(keyspace);
  const refusal = state === null ? entryExclusion(keyspace, 'following') : null;
  if (refusal !== null) return refusal;
  const isNew = keyspace.programs.version(FOLLOW_STATE_KEY) === state?.attempt;
  const facts: GroupFacts = { state, isNew, isLoading: keyspace.isImporting, isShort };
  const own = keys.filter(
    ({ db, key }) => db < keyspace.count && !keyspace.database(db).isForeign(key),
  );
  const values = keyspace.asSource(() =>
    memoryOf(keyspace, own) > lendableBytes(keyspace) ? null : encodeKeys(keyspace, own),
  );
  return [JSON.stringify(facts), values];
}

function readPart(table: CommandTable, args: Args): GroupPart | ErrorReply {
  const entries: FollowEntry[] = [];
  for (let i = 3; i + 1 < args.count; i += 2) {
    const entry = readFollowEntry(
      table,
      Args.of([FOLLOW_ENTRY, args.string(i), args.bytes(i + 1)]),
    );
    if (isError(entry)) return entry;
    entries.push(entry);
  }
  return { state: JSON.parse(args.string(1)), keys: args.bytes(2), entries };
}

function runPart(
  context: RunContext,
  table: CommandTable,
  { state, keys, entries }: GroupPart,
): Reply {
  const { keyspace } = context;
  if (state === null) return OK;
  setFollowState(
    keyspace,
    state.attempt === NEW_ATTEMPT ? { ...state, attempt: keyspace.index } : state,
  );
  for (const entry of entries) {
    beginEntry(context.budget, keyspace);
    const reply = runFollowStep(context, table, followState(keyspace), entry);
    if (isError(reply)) return reply;
  }
  keyspace.asSource(() => storeResults(keyspace, keys));
  return OK;
}

/** From level 5 on, neither this group nor its replicas drop what has expired by this group's clock. */
function storeResults(keyspace: Keyspace, keys: Buffer): void {
  const keepsExpired = keyspace.level >= FIFTH_LEVEL;
  storeKeys(keyspace, keys, keepsExpired ? 0 : keyspace.clock);
  if (keepsExpired && keyspace.recorder instanceof Recorder) keyspace.recorder.sendResults();
}

/**
 * From level 5 on, each group tries the source's commands before it promises or decides to commit them.
 * Returns the refusal if one fails. The locks keep the keys as they are until the commit.
 */
export function batchRefusal(context: RunContext, part: PartRequest): ErrorReply | null {
  const { keyspace } = context;
  const [step] = part.steps;
  if (step?.command.name !== FOLLOW_PART || keyspace.level < FIFTH_LEVEL) return null;
  const { state, entries } = step.request as GroupPart;
  // The batch continues the position that the head group has read here. This group may have been rolled back
  // since, which the new position would hide. A halt continues nothing, and must always pass.
  const continues = entries.every(({ operation }) => operation.kind !== 'halt');
  const offset = state?.position?.offset;
  if (continues && offset !== undefined && offset !== followState(keyspace)?.position?.offset)
    return new ErrorReply(`${BATCH_FAILS} a group of this standby has missed a write`);
  const items = entries.flatMap((entry) => entry.items);
  const db = state?.position?.db;
  if (db === undefined || items.length === 0) return null;
  const why = keyspace.within(new KeyScope(keyspace, part), () =>
    keyspace.asSource(() => rehearseSourceItems(context, items, db)),
  );
  return why === null ? null : new ErrorReply(`${BATCH_FAILS} ${why}`);
}

/** From level 4 on. Both are only ever steps of a transaction that locks all slots. */
export function groupPartCommands(table: CommandTable): readonly DataCommand[] {
  const common = { flags: ['admin'], group: 'raft', since: '0.4.0' } as const;
  return [
    dataCommand<readonly KeyName[]>({
      ...common,
      name: FOLLOW_CHECK,
      kind: 'read',
      arity: 2,
      summary: 'Tells how far this group has followed its source, and returns some of its keys.',
      complexity: 'O(N) with N bytes of the keys',
      syntax: 'keys',
      parse: (args) => JSON.parse(args.string(1)),
      run: check,
    }),
    dataCommand<GroupPart>({
      ...common,
      name: FOLLOW_PART,
      kind: 'write',
      arity: -3,
      summary: "Applies this group's share of what the source of the cluster has sent.",
      complexity: 'That of its commands',
      syntax: 'state keys [operation bytes ...]',
      effect: null,
      parse: (args) => readPart(table, args),
      run: (context, part) => runPart(context, table, part),
    }),
  ];
}
