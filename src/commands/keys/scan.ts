import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import {
  filterOf,
  readCursor,
  readScanOptions,
  type ScanOptions,
  scanBudget,
  scanSome,
} from '../scan-options.ts';

interface ScanRequest {
  readonly cursor: number;
  readonly options: ScanOptions;
}

/** `SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]`. */
function parseScan(args: Args): ScanRequest | ErrorReply {
  const cursor = readCursor(args, 1);
  if (isError(cursor)) return cursor;
  const options = readScanOptions(args, 2, 'TYPE');
  return isError(options) ? options : { cursor, options };
}

function readPattern(args: Args, i: number): string | undefined {
  const pattern = args.string(i);
  return pattern === '*' ? undefined : pattern;
}

function runScan(context: RunContext, request: ScanRequest): Reply {
  const { pattern, type, count } = request.options;
  const { budget, db } = context;
  budget.find(Math.min(count, db.size));
  const isWanted = filterOf(scanBudget(context), pattern);
  const keys: string[] = [];
  const next = scanSome(db, { cursor: request.cursor, count }, (key, found) => {
    if ((type === undefined || found.toLowerCase() === type) && isWanted(key)) keys.push(key);
  });
  return [next, keys];
}

function runKeys(context: RunContext, pattern: string | undefined): Reply {
  context.budget.look(context.db.size);
  const isWanted = filterOf(context.budget, pattern);
  const keys: string[] = [];
  context.db.forEachName((key) => {
    if (isWanted(key)) keys.push(key);
  });
  return keys;
}

function runRandomkey(context: RunContext): Reply {
  return context.db.randomKey(context.random()) ?? null;
}

export const scan: DataCommand = dataCommand<ScanRequest>({
  name: 'scan',
  kind: 'read',
  arity: -2,
  flags: ['readonly'],
  group: 'generic',
  since: '2.8.0',
  summary: 'Iterates over the keys of the database with a cursor.',
  complexity: 'O(1) for each call, O(N) for a whole iteration over N keys',
  syntax: 'cursor [MATCH pattern] [COUNT count] [TYPE type]',
  tips: ['nondeterministic_output', 'request_policy:special'],
  parse: parseScan,
  run: runScan,
  isScan: true,
});

export const keys: DataCommand = dataCommand<string | undefined>({
  name: 'keys',
  kind: 'read',
  arity: 2,
  flags: ['readonly'],
  group: 'generic',
  since: '1.0.0',
  summary: 'Returns all keys whose names match a pattern.',
  complexity: 'O(N) for N keys in the database',
  syntax: 'pattern',
  categories: ['dangerous'],
  tips: ['request_policy:all_shards', 'nondeterministic_output_order'],
  parse: (args) => readPattern(args, 1),
  run: runKeys,
});

export const randomkey: DataCommand = dataCommand<undefined>({
  name: 'randomkey',
  kind: 'read',
  arity: 1,
  flags: ['readonly'],
  group: 'generic',
  since: '1.0.0',
  summary: 'Returns a key at random.',
  complexity: 'O(1)',
  syntax: '',
  tips: ['request_policy:all_shards', 'nondeterministic_output'],
  parse: () => undefined,
  run: runRandomkey,
});
