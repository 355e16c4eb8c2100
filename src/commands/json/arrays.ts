import { charsOf } from '../../budget/budget.ts';
import { addition, insertion, removals, replacement } from '../../keyspace/json/edits.ts';
import { JsonError } from '../../keyspace/json/error.ts';
import { parseJson } from '../../keyspace/json/parse.ts';
import type { JsonNode, JsonReader } from '../../keyspace/json/reader.ts';
import { clampIndex } from '../../keyspace/json/select.ts';
import { areEqual } from '../../keyspace/json/values.ts';
import { HIGHEST_LIMITS } from '../../keyspace/limits.ts';
import type { Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import type { DataCommand } from '../command.ts';
import { jsonRead, jsonWrite, readIndex, readTarget, type Target } from './define.ts';
import type { Draft } from './draft.ts';
import { changeEach, readEach } from './each.ts';
import { existing, Matches, readDocument } from './matches.ts';
import { readAssignment } from './set.ts';

interface InsertRequest extends Target {
  /** Undefined: at the end. */
  readonly index: number | undefined;
  readonly values: readonly string[];
}

interface Range {
  readonly start: number;
  readonly stop: number;
}

function runInsert(draft: Draft, request: InsertRequest): Reply {
  draft.budget.put(request.values.length);
  const values = request.values.map((value) => draft.parse(value));
  const depth = values.reduce((deepest, value) => Math.max(deepest, value.depth), 0);
  const texts = values.map(({ text }) => text);
  draft.checkLength(charsOf(texts));
  const items = texts.join();
  return changeEach(draft, request, 'array', (reader, array, edits) => {
    const length = reader.count(array);
    const { index = length } = request;
    if (Math.abs(index) > length) throw new JsonError('OUTOFBOUNDARIES index out of bounds');
    draft.checkDepth(array.depth + 1 + depth);
    const next = index === length ? undefined : reader.element(array, index);
    edits.push(
      next === undefined ? addition(reader, array, items) : insertion(next.start, `${items},`),
    );
    return length + values.length;
  });
}

export const arrappend: DataCommand = jsonWrite<InsertRequest>({
  name: 'json.arrappend',
  arity: -4,
  grows: true,
  syntax: 'key path value [value ...]',
  summary: 'Adds values to the end of the arrays at a path.',
  parse: (args) => ({ ...readTarget(args), index: undefined, values: readStrings(args, 3) }),
  run: runInsert,
});

export const arrinsert: DataCommand = jsonWrite<InsertRequest>({
  name: 'json.arrinsert',
  arity: -5,
  grows: true,
  syntax: 'key path index value [value ...]',
  summary: 'Inserts values before an index of the arrays at a path.',
  parse: (args) => ({
    ...readTarget(args),
    index: readIndex(args, 3),
    values: readStrings(args, 4),
  }),
  run: runInsert,
});

export const arrpop: DataCommand = jsonWrite({
  name: 'json.arrpop',
  arity: -2,
  maxArity: 4,
  grows: false,
  syntax: 'key [path [index]]',
  summary: 'Removes and returns an element of the arrays at a path, by default the last.',
  parse: (args) => ({ ...readTarget(args), index: readIndex(args, 3, -1) }),
  run: (draft, request) =>
    changeEach(draft, request, 'array', (reader, array, edits) => {
      const length = reader.count(array);
      const element = reader.element(
        array,
        Math.min(clampIndex(request.index, length), length - 1),
      );
      if (element === undefined) return null;
      edits.push(...removals(reader, [element]).edits);
      const text = reader.text(element);
      draft.budget.spendBytes(text.length);
      return text;
    }),
});

export const arrtrim: DataCommand = jsonWrite<Target & Range>({
  name: 'json.arrtrim',
  arity: 5,
  grows: false,
  isPortable: ({ start, stop }) => start >= 0 && stop >= 0,
  syntax: 'key path start stop',
  summary: 'Keeps only a range of the elements of the arrays at a path.',
  parse: (args) => ({ ...readTarget(args), start: readIndex(args, 3), stop: readIndex(args, 4) }),
  run: (draft, request) =>
    changeEach(draft, request, 'array', (reader, array, edits) => {
      const length = reader.count(array);
      const start = clampIndex(request.start, length);
      const stop = Math.min(clampIndex(request.stop, length), length - 1);
      const first = reader.element(array, start);
      const last = reader.element(array, stop);
      if (start > stop || first === undefined || last === undefined) {
        edits.push(replacement(reader, array, '[]'));
        return 0;
      }
      edits.push({ start: array.start + 1, end: first.start, text: '' });
      edits.push({ start: reader.end(last), end: reader.end(array) - 1, text: '' });
      return stop - start + 1;
    }),
});

const INTEGER = /^-?\d{1,20}$/;

/** `stop` is exclusive, and 0 means the end. */
function indexOf(
  reader: JsonReader,
  array: JsonNode,
  text: string,
  { start, stop }: Range,
): number {
  const length = reader.count(array);
  const end = stop === 0 ? length : clampIndex(stop, length);
  let i = clampIndex(start, length);
  for (let node = reader.element(array, i); node !== undefined && i < end; i++) {
    const element = reader.text(node);
    // Unlike a filter, this tells 3 from 3.0.
    const isSameType =
      reader.kind(node) !== 'number' || INTEGER.test(element) === INTEGER.test(text);
    if (isSameType && areEqual(element, text, reader.meter)) return i;
    node = reader.after(node, 1);
  }
  return -1;
}

export const arrindex: DataCommand = jsonRead({
  name: 'json.arrindex',
  arity: -4,
  maxArity: 6,
  syntax: 'key path value [start [stop]]',
  summary: 'Returns where a value first occurs in the arrays at a path.',
  parse: (args) => ({
    ...readAssignment(args),
    start: readIndex(args, 4),
    stop: readIndex(args, 5),
  }),
  run(context, request) {
    const { text } = parseJson(request.value, HIGHEST_LIMITS.jsonMaxPathLimit, context.budget);
    const matches = new Matches(
      existing(readDocument(context, request.key)),
      request.path,
      context,
    );
    return readEach(matches, 'array', (reader, array) => indexOf(reader, array, text, request));
  },
});
