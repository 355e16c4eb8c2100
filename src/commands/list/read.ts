import type { End } from '../../keyspace/list/segment.ts';
import type { ListValue } from '../../keyspace/list/value.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { KeySpec, RunContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { chargesWholeValue } from '../level-1/data-rules.ts';

/** Two positions, both inclusive; negative ones count from the tail. */
export interface Span {
  readonly start: number;
  readonly stop: number;
}

/** Arguments 2 and 3 as a span. */
export function readSpan(args: Args): Span | ErrorReply {
  const start = readNumber(args, 2);
  if (isError(start)) return start;
  const stop = readNumber(args, 3);
  return isError(stop) ? stop : { start, stop };
}

/** The elements that a span selects: `from` to `to` - 1, none if `to` ≤ `from`. */
export function resolveSpan(span: Span, size: number): { from: number; to: number } {
  const from = Math.max(0, span.start < 0 ? span.start + size : span.start);
  const last = span.stop < 0 ? span.stop + size : span.stop;
  const to = Math.min(last + 1, size);
  return from < to ? { from, to } : { from: 0, to: 0 };
}

/** Bytes of an element in a reply: it may be a text of its own, cut out of a node. */
export const ELEMENT_BYTES = 40;

const STEPS_OF_A_NODE = 10;
/** A node is packed, and rewritten when it changes. */
const STEPS_OF_AN_EDIT = 10_000;
const STEPS_OF_A_COMPARISON = 15;
const BYTES_COMPARED_PER_STEP = 8;

/** Steps for the nodes that may hold `count` elements. */
function nodeSteps({ keyspace }: RunContext, { nodes }: ListValue, count: number): number {
  return (chargesWholeValue(keyspace) ? nodes : Math.min(nodes, count)) * STEPS_OF_A_NODE;
}

/** Number of elements from the nearer end up to number `i`; 0 if there is no such element. */
export function depthOf(list: ListValue, i: number): number {
  return Math.max(0, Math.min(i + 1, list.size - i));
}

/** Charges for finding element number `i`. */
export function spendSeek(context: RunContext, list: ListValue, i: number): void {
  context.budget.spendSteps(nodeSteps(context, list, depthOf(list, i)));
}

/** Charges for a change that passes `count` elements. */
export function spendEdit(context: RunContext, list: ListValue, count: number = list.size): void {
  context.budget.spendSteps(nodeSteps(context, list, count) + STEPS_OF_AN_EDIT);
}

/** Charges for closing the gap that an emptied node has left. */
export function oweCompaction({ keyspace, budget }: RunContext, list: ListValue): void {
  if (!chargesWholeValue(keyspace)) budget.oweSteps(list.nodes * STEPS_OF_A_NODE);
}

/** Charges for comparing `count` elements with `element`. */
export function spendSearch({ budget }: RunContext, count: number, element: string): void {
  budget.spendSteps(count * (STEPS_OF_A_COMPARISON + element.length / BYTES_COMPARED_PER_STEP));
}

/** Argument `i`, LEFT or RIGHT. */
export function readEnd(args: Args, i: number): End | ErrorReply {
  if (args.is(i, 'LEFT')) return 'head';
  return args.is(i, 'RIGHT') ? 'tail' : SYNTAX_ERROR;
}

/** Argument `i` as a number ≥ `least`; otherwise the error `wrong`. */
export function readAtLeast(
  args: Args,
  i: number,
  { least, wrong }: { readonly least: number; readonly wrong: ErrorReply },
): number | ErrorReply {
  const value = readNumber(args, i);
  return isError(value) || value < least ? wrong : value;
}

export const NOT_POSITIVE: ErrorReply = new ErrorReply(
  'ERR value is out of range, must be positive',
);

export const KEY_READ: readonly KeySpec[] = [
  { first: 1, last: 1, step: 1, access: 'RO', effects: ['access'] },
];

export const KEY_INSERTED: readonly KeySpec[] = [
  { first: 1, last: 1, step: 1, access: 'RW', effects: ['insert'] },
];

export const KEY_DELETED: readonly KeySpec[] = [
  { first: 1, last: 1, step: 1, access: 'RW', effects: ['delete'] },
];
