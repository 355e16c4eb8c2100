import { unreachable } from '../../base/assert.ts';
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { refusalOf } from '../../budget/budget.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, MapReply, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type CommandLookup, type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { FLUSH_LIBRARIES, noteChange, noteFlush } from '../definitions/stamps.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { dropLibraries, keepLibrary, LIBRARY, listLibraries } from '../scripting/libraries.ts';
import { dropStagedIndexes, installStagedIndexes } from '../search/replication/from-source.ts';
import { entryExclusion } from './exclusions.ts';
import { type Piece, PieceLoader } from './piece.ts';
import { takeStagedLibraries } from './staged-libraries.ts';
import {
  type LoadState,
  lastLoadDone,
  loadState,
  noteLoadDone,
  PARTIAL_KEY,
  setLoadState,
} from './state.ts';

export const LOAD_STEP = 'raft.load-step';
export const LOAD_STATUS = 'raft.load-status';

/**
 * `empty`: only into a cluster without data. `founder`: only if the cluster waits for that node.
 * From level 4 on, `replace` keeps the old data until the end, and `discard` deletes it at once.
 */
type Condition = 'empty' | 'replace' | 'discard' | { readonly founder: number };

type Step =
  | { readonly kind: 'begin'; readonly id: string; readonly condition: Condition }
  | { readonly kind: 'piece'; readonly id: string; readonly number: number; readonly piece: Piece }
  | { readonly kind: 'end'; readonly id: string; readonly pieces: number }
  /** Without an id: whichever load is under way. */
  | { readonly kind: 'abort'; readonly id: string | null };

const ID = /^[\w-]{1,64}$/;
const BAD_ID = new ErrorReply('ERR the id of a load has 1 to 64 letters, digits and dashes');
const NOT_EMPTY = new ErrorReply('NOTEMPTY the cluster has keys or functions');
const BUSY = new ErrorReply('NOTEMPTY another import is under way, or was interrupted');
const SUPERSEDED = new ErrorReply('NOLOAD this import was aborted, or replaced by another');

function parseStep(args: Args): Step | ErrorReply {
  const id = args.count > 2 ? args.string(2) : null;
  if (id !== null && !ID.test(id)) return BAD_ID;
  if (args.is(1, 'ABORT') && args.count <= 3) return { kind: 'abort', id };
  if (id === null) return SYNTAX_ERROR;
  if (args.is(1, 'BEGIN')) return parseBegin(args, id);
  const number = args.count > 3 ? readNumber(args, 3) : SYNTAX_ERROR;
  if (isError(number)) return number;
  if (args.is(1, 'END') && args.count === 4) return { kind: 'end', id, pieces: number };
  if (!args.is(1, 'PIECE') || args.count !== 6) return SYNTAX_ERROR;
  const version = readNumber(args, 4);
  if (isError(version)) return version;
  return { kind: 'piece', id, number, piece: { version, bytes: args.bytes(5) } };
}

function parseBegin(args: Args, id: string): Step | ErrorReply {
  if (args.count === 3) return { kind: 'begin', id, condition: 'empty' };
  if (args.count === 4 && args.is(3, 'REPLACE')) return { kind: 'begin', id, condition: 'replace' };
  if (args.count === 4 && args.is(3, 'DISCARD')) return { kind: 'begin', id, condition: 'discard' };
  const founder = args.count === 5 && args.is(3, 'FOUNDER') ? readNumber(args, 4) : SYNTAX_ERROR;
  return isError(founder) ? founder : { kind: 'begin', id, condition: { founder } };
}

/** Every step may be repeated, so a sender that does not know an outcome sends it again. */
function runStep(context: RunContext, table: CommandLookup, step: Step): Reply {
  const { keyspace } = context;
  const state = loadState(keyspace);
  if (step.kind === 'abort') {
    if (state === null || (step.id !== null && step.id !== state.id)) return 0;
    if (keyspace.replaced.areKept) {
      dropLoaded(keyspace);
      keyspace.replaced.putBack();
    } else flushDataset(context);
    setLoadState(keyspace, null);
    return 1;
  }
  if (lastLoadDone(keyspace) === step.id && state === null)
    return step.kind === 'end' ? servedKeys(keyspace) : OK;
  if (step.kind === 'begin') return state?.id === step.id ? OK : begin(context, state, step);
  if (state?.id !== step.id) return SUPERSEDED;
  switch (step.kind) {
    case 'piece':
      if (step.number < state.next) return OK;
      return step.number > state.next
        ? missing(state)
        : loadPiece(context, table, state, step.piece);
    case 'end':
      if (step.pieces !== state.next) return missing(state);
      if (keyspace.replaced.areKept) dropReplaced(context);
      installStagedIndexes(keyspace, state.replaces === true);
      keyspace.programs.delete(PARTIAL_KEY, 0);
      setLoadState(keyspace, null);
      noteLoadDone(keyspace, step.id);
      return servedKeys(keyspace);
    default:
      return unreachable(step);
  }
}

function missing({ next }: LoadState): ErrorReply {
  return new ErrorReply(`TRYAGAIN piece ${next} is the next one`);
}

function begin(
  context: RunContext,
  state: LoadState | null,
  { id, condition }: Step & { kind: 'begin' },
): Reply {
  const founder = typeof condition === 'object' ? condition.founder : 0;
  if (typeof condition === 'object' && state?.founder !== founder) return SUPERSEDED;
  const refusal = entryExclusion(context.keyspace, 'import');
  if (refusal !== null) return refusal;
  if (condition === 'empty' && state !== null) return BUSY;
  if (condition === 'empty' && servedKeys(context.keyspace) + libraries(context) > 0)
    return NOT_EMPTY;
  const replaces =
    (condition === 'replace' || condition === 'discard') && context.keyspace.level >= FOURTH_LEVEL;
  makeWay(context, replaces && condition === 'replace');
  setLoadState(context.keyspace, { id, next: 0, founder, ...(replaces && { replaces }) });
  return OK;
}

/** What an unfinished load has brought is never kept, but what that one has kept is. */
export function makeWay(context: RunContext, keeps: boolean): void {
  const { keyspace } = context;
  const { replaced } = keyspace;
  if (keeps && replaced.areKept) dropLoaded(keyspace);
  else if (keeps && !keyspace.isImporting) replaced.keep();
  else {
    flushDataset(context);
    takeStagedLibraries(keyspace);
    replaced.drop();
  }
}

export function dropLoaded(keyspace: Keyspace): void {
  flushDatabases(keyspace);
  takeStagedLibraries(keyspace);
}

export function dropReplaced({ keyspace, budget }: RunContext): void {
  dropLibraries(keyspace, null, budget);
  noteFlush(keyspace, FLUSH_LIBRARIES);
  for (const library of takeStagedLibraries(keyspace)) {
    keepLibrary(keyspace, library);
    noteChange(keyspace, LIBRARY + library.name);
  }
  keyspace.replaced.drop();
}

export function loadPiece(
  context: RunContext,
  table: CommandLookup,
  state: LoadState,
  piece: Piece,
): Reply {
  let problem: string | null;
  try {
    problem = new PieceLoader(context, table, piece).load();
  } catch (error) {
    problem = `too much for one entry: ${refusalOf(error).text}`;
  }
  // A part of it may be loaded, so it cannot be repeated: the load has no id any more.
  const next = problem === null ? { ...state, next: state.next + 1 } : { ...state, id: '' };
  setLoadState(context.keyspace, next);
  return problem === null ? OK : new ErrorReply(`ERR piece ${state.next} holds ${problem}`);
}

/** Users and cached scripts stay. */
export function flushDataset({ keyspace, budget }: RunContext): void {
  dropLibraries(keyspace, null, budget);
  noteFlush(keyspace, FLUSH_LIBRARIES);
  flushDatabases(keyspace);
}

export function flushDatabases(keyspace: Keyspace): void {
  for (const database of keyspace.databases()) if (database.size > 0) database.flush();
  dropStagedIndexes(keyspace);
  keyspace.programs.delete(PARTIAL_KEY, 0);
}

function libraries({ keyspace, budget }: RunContext): number {
  return listLibraries(keyspace, budget).length;
}

function stateName(keyspace: Keyspace): string {
  if (keyspace.isFollowing) return 'following';
  if (keyspace.isImporting) return 'loading';
  return keyspace.slots?.isMoving === true ? 'moving' : 'none';
}

function servedKeys(keyspace: Keyspace): number {
  return keyspace.databases().reduce((sum, database) => sum + database.servedSize, 0);
}

/** The entries of RAFT.LOAD, and the read behind its STATUS. They exist from level 2 on. */
export function loadCommands(table: CommandLookup): readonly DataCommand[] {
  const common = { group: 'raft', since: '0.2.0' } as const;
  return [
    dataCommand<Step>({
      ...common,
      name: LOAD_STEP,
      kind: 'write',
      arity: -2,
      flags: ['write', 'admin', 'noscript'],
      summary: 'One step of replacing the dataset with the records of an RDB file.',
      complexity: 'O(N) with N bytes of the piece',
      syntax:
        '<BEGIN id [REPLACE | DISCARD | FOUNDER node] | PIECE id n version bytes | END id n | ABORT [id]>',
      effect: null,
      parse: parseStep,
      run: (context, step) => runStep(context, table, step),
    }),
    dataCommand<undefined>({
      ...common,
      name: LOAD_STATUS,
      kind: 'read',
      arity: 1,
      flags: ['readonly', 'admin', 'noscript'],
      summary: 'Tells what a load would replace.',
      complexity: 'O(N) with N databases, scripts and functions',
      syntax: '',
      parse: () => undefined,
      run: (context) =>
        new MapReply([
          ['state', stateName(context.keyspace)],
          ['keys', servedKeys(context.keyspace)],
          ['libraries', libraries(context)],
          ['databases', context.keyspace.count],
          ['level', context.keyspace.level],
          ['id', loadState(context.keyspace)?.id ?? ''],
          ['pieces', loadState(context.keyspace)?.next ?? 0],
          ['undoable', Number(context.keyspace.replaced.areKept)],
          ['completed', lastLoadDone(context.keyspace) ?? ''],
        ]),
    }),
  ];
}
