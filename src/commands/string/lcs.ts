import { lengthOf, type StringValue, textOf } from '../../keyspace/string/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, MapReply, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { limitsOf } from '../limits/stored.ts';
import { CommonSubsequence, wordsOf } from './common-subsequence.ts';
import { readString } from './lookup.ts';

interface LcsRequest {
  readonly first: string;
  readonly second: string;
  /** An error in them is reported only if both keys hold strings. */
  readonly options: LcsOptions | ErrorReply;
}

interface LcsOptions {
  readonly answer: 'text' | 'length' | 'matches' | 'matches-with-length';
  /** Shorter matches are omitted. */
  readonly minimum: number;
}

/** Bytes per match in a reply. */
const MATCH_BYTES = 300;
/** Per 32 pairs of positions. */
const STEPS_OF_A_WORD = 4;

const NOT_STRINGS: ErrorReply = new ErrorReply('ERR The specified keys must contain string values');
const LEN_AND_IDX: ErrorReply = new ErrorReply(
  'ERR If you want both the length and indexes, please just use IDX.',
);
const TOO_LONG: ErrorReply = new ErrorReply(
  'ERR Insufficient memory, transient memory for LCS exceeds proto-max-bulk-len',
);

/** `LCS key1 key2 [LEN] [IDX] [MINMATCHLEN n] [WITHMATCHLEN]`. */
function parseLcs(args: Args): LcsRequest {
  return { first: args.string(1), second: args.string(2), options: parseOptions(args) };
}

function parseOptions(args: Args): LcsOptions | ErrorReply {
  let length = false;
  let matches = false;
  let withLength = false;
  let minimum = 0;
  for (let i = 3; i < args.count; i++) {
    if (args.is(i, 'IDX')) {
      matches = true;
    } else if (args.is(i, 'LEN')) {
      length = true;
    } else if (args.is(i, 'WITHMATCHLEN')) {
      withLength = true;
    } else if (args.is(i, 'MINMATCHLEN') && i + 1 < args.count) {
      const value = readNumber(args, ++i);
      if (isError(value)) return value;
      minimum = Math.max(0, value);
    } else {
      return SYNTAX_ERROR;
    }
  }
  if (length && matches) return LEN_AND_IDX;
  const list = withLength ? 'matches-with-length' : 'matches';
  const answer = matches ? list : length ? 'length' : 'text';
  return { answer, minimum };
}

function runLcs(context: RunContext, request: LcsRequest): Reply {
  const first = readString(context, request.first);
  const second = readString(context, request.second);
  if (isError(first) || isError(second)) return NOT_STRINGS;
  const { options } = request;
  if (isError(options)) return options;
  // Redis's table of lengths takes four bytes per pair of positions.
  const tableBytes = 4 * (sizeOf(first) + 1) * (sizeOf(second) + 1);
  if (tableBytes > limitsOf(context.keyspace).protoMaxBulkLen) return TOO_LONG;
  const words = (sizeOf(first) + 1) * (wordsOf(sizeOf(second)) + 1);
  context.budget.spendSteps((words + sizeOf(second)) * STEPS_OF_A_WORD);
  const wantsPairs = options.answer !== 'length';
  if (wantsPairs) context.budget.raw(sizeOf(first) + sizeOf(second) + 4 * words);
  const a = first === undefined ? '' : textOf(first);
  const b = second === undefined ? '' : textOf(second);
  const found = new CommonSubsequence(a, b, wantsPairs);
  const { length } = found;
  if (wantsPairs) context.budget.answer(length, MATCH_BYTES);
  switch (options.answer) {
    case 'length':
      return length;
    case 'text':
      return commonText(a, found);
    default:
      return new MapReply([
        ['matches', listMatches(found, options)],
        ['len', length],
      ]);
  }
}

function sizeOf(value: StringValue | undefined): number {
  return value === undefined ? 0 : lengthOf(value);
}

function commonText(a: string, found: CommonSubsequence): string {
  const parts: string[] = [];
  found.walkBack((i) => {
    parts.push(a.charAt(i));
  });
  return parts.reverse().join('');
}

/** Runs of common bytes, last first: their first and last positions in both strings. */
function listMatches(found: CommonSubsequence, options: LcsOptions): Reply[] {
  const matches: Reply[] = [];
  let run: { i: number; j: number; length: number } | undefined;
  const close = () => {
    if (run === undefined || run.length < options.minimum) return;
    const { i, j, length } = run;
    const ranges = [
      [i, i + length - 1],
      [j, j + length - 1],
    ];
    matches.push(options.answer === 'matches-with-length' ? [...ranges, length] : ranges);
  };
  found.walkBack((i, j) => {
    if (run !== undefined && run.i === i + 1 && run.j === j + 1) {
      run = { i, j, length: run.length + 1 };
    } else {
      close();
      run = { i, j, length: 1 };
    }
  });
  close();
  return matches;
}

export const lcs: DataCommand = dataCommand<LcsRequest>({
  name: 'lcs',
  kind: 'read',
  arity: -3,
  flags: ['readonly'],
  keys: [{ first: 1, last: 2, step: 1, access: 'RO', effects: ['access'] }],
  group: 'string',
  since: '7.0.0',
  summary: 'Finds the longest common subsequence of two string values.',
  complexity: 'O(N*M) for strings of N and M bytes',
  syntax: 'key1 key2 [LEN] [IDX] [MINMATCHLEN min-match-len] [WITHMATCHLEN]',
  parse: parseLcs,
  run: runLcs,
});
