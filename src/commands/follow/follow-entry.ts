import { unreachable } from '../../base/assert.ts';
import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { asUnixMs } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import type { CommandTable } from '../command-table.ts';
import type { Coverage } from '../feed/local-replicas.ts';
import { entryExclusion } from '../load/exclusions.ts';
import { dropLoaded, dropReplaced, loadPiece, makeWay } from '../load/load-entry.ts';
import { loadState, setLoadState } from '../load/state.ts';
import {
  adoptCopiedIndexes,
  dropUnstagedIndexes,
  hasStagedAllIndexes,
  installStagedIndexes,
} from '../search/replication/from-source.ts';
import { forgetSkipped, type SkipChange, type Skips, storeSkipChanges } from './skipped.ts';
import { readSourceItems, runSourceItems, runWhole, type SourceItem } from './source-stream.ts';
import {
  type FollowState,
  followState,
  inheritedBy,
  noteLine,
  type Position,
  setAlias,
  setFollowState,
  skipsUnsupported,
} from './state.ts';

/** What a leader appends for one attempt. Stored in logs as JSON. */
export type FollowStep =
  /** A full synchronization deletes the dataset, and loads the pieces of an RDB file. */
  | {
      readonly kind: 'begin';
      /** From level 4 on: the last whole copy is set aside until the new one is loaded. */
      readonly keeps?: true;
      /** From level 5 on: the position of that copy, if the source has had it. */
      readonly former?: Position | undefined;
    }
  | { readonly kind: 'piece'; readonly number: number; readonly version: number }
  /** From level 5 on: some of what the file has and the pieces lack. */
  | { readonly kind: 'skipped'; readonly changes: readonly SkipChange[] }
  | { readonly kind: 'loaded'; readonly pieces: number; readonly position: Position }
  /** Whole commands and transactions. The source may go on under another `id`. */
  | ({
      readonly kind: 'stream';
      readonly from: number;
      readonly to: number;
      readonly skips?: Skips | undefined;
    } & Pick<Position, 'id' | 'cursor' | 'time'>)
  | {
      readonly kind: 'members';
      readonly members: readonly string[];
      readonly coverage?: Coverage | undefined;
      /** From level 5 on: this server's new name, because the source has its present one. */
      readonly alias?: string;
    }
  /** Changes nothing itself. The transaction that has it gives all groups the state of their head. */
  | { readonly kind: 'enlist' }
  | { readonly kind: 'halt'; readonly why: string; readonly forgets: boolean }
  /** Unless it is forced, not in the middle of a load or after a halt. */
  | {
      readonly kind: 'promote';
      readonly isForced: boolean;
      /** Hashes that the source has emptied are deleted. Entries of 0.2 lack this, and keep them. */
      readonly dropsEmptied?: true;
    };

export type FollowOperation =
  | ({ readonly kind: 'follow'; readonly skips?: true | undefined } & Pick<
      FollowState,
      'host' | 'port' | 'isBySentinel'
    >)
  /** A leader has acted on this `replicaof` line of its configuration. */
  | { readonly kind: 'line'; readonly line: string }
  | (FollowStep & { readonly attempt: number });

export interface FollowEntry {
  readonly operation: FollowOperation;
  /** The records of a piece. */
  readonly bytes: Buffer;
  readonly items: readonly SourceItem[];
}

export const FOLLOW_ENTRY = 'raft.follow';
const NO_BYTES: Buffer = Buffer.alloc(0);
const LOAD_ID = 'source';

export const ALREADY: SimpleString = new SimpleString('OK Already connected to specified master');
export const OUTDATED: ErrorReply = new ErrorReply(
  'ERR the state of replication has changed meanwhile: try again',
);

export function followArgs(operation: FollowOperation, bytes: Buffer = NO_BYTES): Args {
  const whole = operation.kind === 'promote' ? { ...operation, dropsEmptied: true } : operation;
  return Args.of([FOLLOW_ENTRY, JSON.stringify(whole), bytes]);
}

/** Exists from level 2 on. Data and the position in the source's stream change in the same entry. */
export function followEntry(table: CommandTable): DataCommand {
  return dataCommand<FollowEntry>({
    name: FOLLOW_ENTRY,
    kind: 'write',
    arity: 3,
    flags: ['admin'],
    group: 'raft',
    since: '0.2.0',
    summary: 'Changes which Redis the cluster follows, or applies what that has sent.',
    complexity: 'That of its commands',
    syntax: 'operation bytes',
    effect: null,
    parse: (args) => readFollowEntry(table, args),
    run: (context, entry) => run(context, table, entry),
  });
}

export function readFollowEntry(table: CommandTable, args: Args): FollowEntry | ErrorReply {
  const operation = JSON.parse(args.string(1)) as FollowOperation;
  if (operation.kind !== 'stream') return { operation, bytes: args.bytes(2), items: [] };
  const items = readSourceItems(table, args.buffer.subarray(args.start(2), args.end(2)));
  return isError(items) ? items : { operation, bytes: NO_BYTES, items };
}

function run(context: RunContext, table: CommandTable, entry: FollowEntry): Reply {
  const { keyspace } = context;
  const { operation } = entry;
  const state = followState(keyspace);
  if (operation.kind === 'follow') return follow(context, state, operation);
  if (operation.kind === 'line') {
    noteLine(keyspace, operation.line);
    return OK;
  }
  if (state?.head === undefined || operation.kind === 'halt')
    return runFollowStep(context, table, state, entry);
  // The group leaves the others, which it cannot while one of their batches is prepared.
  const alone = { ...state, head: undefined, batch: undefined };
  return entryExclusion(keyspace, 'following') ?? runFollowStep(context, table, alone, entry);
}

export function runFollowStep(
  context: RunContext,
  table: CommandTable,
  state: FollowState | null,
  entry: FollowEntry,
): Reply {
  const { keyspace } = context;
  const { operation } = entry;
  if (!('attempt' in operation) || state?.attempt !== operation.attempt) return OUTDATED;
  if (operation.kind === 'promote') return promote(context, state, operation);
  if (state.halt !== null) return OUTDATED;
  const changes = keyspace.asSource(() => step(context, table, state, entry));
  if (changes === null) return OUTDATED;
  setFollowState(keyspace, { ...state, ...changes });
  return OK;
}

/** Groups share their functions, so one of several must not drop what the others' sources have sent. */
function ownsFunctions({ keyspace }: RunContext, head: string | undefined): boolean {
  const { slots, level } = keyspace;
  if (slots === null || slots.state.groups.length <= 1 || slots.state.self === head) return true;
  return level >= FIFTH_LEVEL && slots.servesAll;
}

function endIndexLoad(keyspace: Keyspace, head: string | undefined): void {
  const hasOtherHead = head !== undefined && head !== keyspace.slots?.state.self;
  if (keyspace.level >= FIFTH_LEVEL && hasOtherHead && hasStagedAllIndexes(keyspace))
    dropUnstagedIndexes(keyspace);
  else installStagedIndexes(keyspace, true);
}

function dropCopy(context: RunContext, head: string | undefined): void {
  if (ownsFunctions(context, head)) makeWay(context, false);
  else {
    dropLoaded(context.keyspace);
    context.keyspace.replaced.drop();
  }
}

/** Half a load is never served. */
function abortLoad(context: RunContext, head: string | undefined): void {
  const { keyspace } = context;
  if (keyspace.replaced.areKept) {
    dropLoaded(keyspace);
    keyspace.replaced.putBack();
  } else dropCopy(context, head);
}

function follow(
  { keyspace }: RunContext,
  state: FollowState | null,
  { host, port, isBySentinel, skips }: FollowOperation & { kind: 'follow' },
): Reply {
  const refusal = entryExclusion(keyspace, 'following');
  if (refusal !== null) return refusal;
  const isSame = state?.host === host && state.port === port && state.halt === null;
  const next = {
    host,
    port,
    attempt: keyspace.index,
    ...inheritedBy(state, skips === true),
    halt: null,
  };
  if (keyspace.level < FOURTH_LEVEL) {
    if (isSame) return ALREADY;
    setFollowState(keyspace, next);
    return OK;
  }
  const head = state?.head && keyspace.slots?.state.self;
  // Repeating the command widens the copy of one group to all, and makes another group the head.
  const widens = state?.coverage?.scope === 'group' || state?.head !== head;
  if (isSame && !widens && (skips !== true || skipsUnsupported(state))) return ALREADY;
  setFollowState(keyspace, {
    ...next,
    generation: (state?.generation ?? 0) + 1,
    head,
    batch: state?.batch,
    isBySentinel: keyspace.level >= FIFTH_LEVEL ? isBySentinel : undefined,
  });
  return OK;
}

function promote(
  context: RunContext,
  state: FollowState,
  { isForced, dropsEmptied }: FollowStep & { kind: 'promote' },
): Reply {
  const { keyspace } = context;
  if (!isForced && (keyspace.isImporting || state.halt !== null)) return OUTDATED;
  if (keyspace.isImporting) keyspace.asSource(() => abortLoad(context, state.head));
  if (dropsEmptied === true) keyspace.deleteEmptiedHashes();
  setLoadState(keyspace, null);
  setFollowState(keyspace, null);
  forgetSkipped(keyspace);
  adoptCopiedIndexes(keyspace);
  return OK;
}

/** Returns how the state changes; null: the step does not fit it, and has done nothing. */
function step(
  context: RunContext,
  table: CommandTable,
  state: FollowState,
  { operation, bytes, items }: FollowEntry,
): Partial<FollowState> | null {
  const { keyspace } = context;
  const { position, head } = state;
  const load = loadState(keyspace);
  const hasFormer = keyspace.level >= FIFTH_LEVEL;
  switch (operation.kind) {
    case 'begin':
      if (operation.keeps === true) makeWay(context, true);
      else dropCopy(context, head);
      setLoadState(keyspace, { id: LOAD_ID, next: 0, founder: 0 });
      forgetSkipped(keyspace);
      return {
        position: null,
        former: hasFormer ? operation.former : undefined,
        skippedWrites: skipsUnsupported(state) ? 0 : undefined,
      };
    case 'skipped':
      if (load?.id !== LOAD_ID) return null;
      storeSkipChanges(keyspace, operation.changes);
      return {};
    case 'piece': {
      if (load?.next !== operation.number) return null;
      const piece = { version: operation.version, bytes };
      const reply = loadPiece(timeless(context), table, load, piece);
      return isError(reply) ? { halt: `its data cannot be loaded (${reply.text})` } : {};
    }
    case 'loaded':
      if (load?.id !== LOAD_ID || load.next !== operation.pieces) return null;
      if (keyspace.replaced.areKept && ownsFunctions(context, head)) dropReplaced(context);
      keyspace.replaced.drop();
      endIndexLoad(keyspace, head);
      setLoadState(keyspace, null);
      return { position: operation.position, former: undefined };
    case 'stream':
      return runStream(context, state, operation, items);
    case 'members':
      if (operation.alias !== undefined) setAlias(keyspace, operation.alias);
      return { members: operation.members, coverage: operation.coverage };
    case 'enlist':
      return {};
    case 'halt':
      if (!operation.forgets) return { halt: operation.why };
      return {
        halt: operation.why,
        position: null,
        ...(hasFormer && position !== null && { former: position }),
      };
    case 'follow':
    case 'line':
    case 'promote':
      return null;
    default:
      return unreachable(operation);
  }
}

function runStream(
  context: RunContext,
  { position, head, skippedWrites = 0 }: FollowState,
  operation: FollowStep & { kind: 'stream' },
  items: readonly SourceItem[],
): Partial<FollowState> | null {
  const { keyspace } = context;
  if (position?.offset !== operation.from) return null;
  const db = (head === undefined ? runWhole : runSourceItems)(context, items, position.db);
  if (typeof db === 'string')
    return { halt: db, position: null, ...(keyspace.level >= FIFTH_LEVEL && { former: position }) };
  const { id, to: offset, cursor, time = position.time, skips } = operation;
  const next = { position: { id, offset, db, cursor, time } };
  if (skips === undefined) return next;
  storeSkipChanges(keyspace, skips.changes);
  return { ...next, skippedWrites: skippedWrites + skips.writes };
}

/** The source may have renewed a key whose deadline in the file has passed. */
function timeless(context: RunContext): RunContext {
  const { keyspace, db, budget } = context;
  return {
    keyspace,
    db,
    budget,
    now: asUnixMs(0),
    random: () => context.random(),
    isAnswered: false,
  };
}
