import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../base/feature-level.ts';
import { addition, replacement } from '../../keyspace/json/edits.ts';
import { excerpt, JsonError } from '../../keyspace/json/error.ts';
import type { Parsed } from '../../keyspace/json/parse.ts';
import { isStatic } from '../../keyspace/json/path.ts';
import type { JsonNode } from '../../keyspace/json/reader.ts';
import { Selector } from '../../keyspace/json/select.ts';
import type { Args } from '../../resp/args.ts';
import { OK, type Reply } from '../../resp/reply.ts';
import type { Call, DataCommand } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { jsonWrite, readTarget, type Target } from './define.ts';
import type { Draft } from './draft.ts';
import { documentEffect } from './effect.ts';
import { FLOAT_TYPES, type FloatType, roundArrays } from './float-arrays.ts';
import { Matches } from './matches.ts';

/** `key path value` */
export interface Assignment extends Target {
  readonly value: string;
}

type Condition = 'NX' | 'XX' | undefined;

interface SetRequest extends Assignment {
  readonly condition: Condition;
  readonly floats: FloatType | undefined;
}

export function readAssignment(args: Args, at = 1): Assignment {
  const { key, path } = readTarget(args, at);
  return { key, path, value: args.string(at + 2) };
}

function parseSet(args: Args): SetRequest {
  let condition: Condition;
  let floats: FloatType | undefined;
  for (let i = 4; i < args.count; i++) {
    if (condition === undefined && args.is(i, 'NX')) condition = 'NX';
    else if (condition === undefined && args.is(i, 'XX')) condition = 'XX';
    else if (floats === undefined && args.is(i, 'FPHA') && ++i < args.count) {
      floats = FLOAT_TYPES.find(({ name }) => args.is(i, name));
      if (floats === undefined)
        throw new JsonError('SYNTAXERR FPHA takes FP16, BF16, FP32 or FP64');
    } else throw new JsonError('SYNTAXERR syntax error');
  }
  const { key, path, value } = readAssignment(args);
  return { key, path, value, condition, floats };
}

/** Replaces the matches of a path, or else adds its last name. Returns whether it has done either. */
function assign(
  draft: Draft,
  { key, path }: Target,
  value: Parsed,
  condition?: Condition,
): boolean {
  const document = draft.find(key);
  if (document === undefined || path.steps.length === 0) {
    if (condition === (document === undefined ? 'XX' : 'NX')) return false;
    if (path.steps.length > 0) throw new JsonError('ERR new objects must be created at the root');
    draft.put(key, value);
    return true;
  }
  const matches = new Matches(document, path, draft);
  const { reader, nodes } = matches;
  if (condition === (nodes.length === 0 ? 'XX' : 'NX')) return false;
  if (nodes.length === 0) return addMember(draft, key, matches, value);
  for (const node of nodes) draft.checkDepth(node.depth + value.depth);
  draft.edit(
    key,
    document,
    nodes.map((node) => replacement(reader, node, value.text)),
  );
  return true;
}

function addMember(draft: Draft, key: string, matches: Matches, value: Parsed): boolean {
  const { reader, path } = matches;
  if (!isStatic(path)) throw new JsonError('ERR wrong static path');
  const last = path.steps.at(-1);
  if (last?.kind !== 'names') {
    if (matches.miss === 'bounds') throw new JsonError('ERR index out of bounds');
    return false;
  }
  const parent = parentObject(matches);
  if (parent === undefined) return false;
  draft.checkDepth(parent.depth + 1 + value.depth);
  draft.edit(key, matches.document, [addition(reader, parent, `${last.names[0]}:${value.text}`)]);
  return true;
}

function parentObject({ reader, path }: Matches): JsonNode | undefined {
  const [parent] = new Selector(reader).select(path.steps.slice(0, -1));
  return parent !== undefined && reader.kind(parent) === 'object' ? parent : undefined;
}

/** Whether a path has a match in the present document, or names a member that can be added. */
function isAssignable(draft: Draft, { key, path }: Target): boolean {
  const document = draft.find(key);
  if (document === undefined) return false;
  const matches = new Matches(document, path, draft);
  if (matches.nodes.length > 0) return true;
  return (
    isStatic(path) && path.steps.at(-1)?.kind === 'names' && parentObject(matches) !== undefined
  );
}

/** For JSON.MERGE and JSON.MSET. False: the path cannot be created, which is an error at feature level 3. */
export function assignIfPossible(draft: Draft, target: Target, value: Parsed): boolean {
  if (assign(draft, target, value)) return true;
  if (draft.keyspace.level >= FOURTH_LEVEL) return false;
  const path = excerpt(target.path.text);
  throw new JsonError(
    `NONEXISTENT Path '${path}' does not exist and cannot be created. Set its parent first`,
  );
}

export const set: DataCommand = jsonWrite<SetRequest>({
  name: 'json.set',
  arity: -4,
  grows: true,
  syntax: 'key path value [NX | XX] [FPHA type]',
  summary: 'Sets a document, replaces the values at a path, or adds a member to an object.',
  isPortable: ({ floats }) => floats === undefined,
  parse: parseSet,
  run(draft, request) {
    let value = draft.parse(request.value);
    if (request.floats !== undefined) value = roundArrays(value, request.floats, draft.budget);
    return assign(draft, request, value, request.condition) ? OK : null;
  },
});

interface Part extends Assignment {
  /** Whether `run` has set it, for replicas. */
  isDone: boolean;
}

function runMset(draft: Draft, parts: readonly Part[]): Reply {
  draft.budget.put(parts.length);
  const exposed = draft.keyspace.level >= FIFTH_LEVEL ? exposedParts(draft, parts) : new Set();
  for (const part of parts) {
    const value = draft.parse(part.value);
    const isOvertaken = exposed.has(part) && !isAssignable(draft, part);
    part.isDone = !isOvertaken && assignIfPossible(draft, part, value);
  }
  return parts.every((part) => part.isDone || exposed.has(part)) ? OK : null;
}

/**
 * The parts that can be set at the start, and follow another on their key. Redis checks all paths first, so
 * it is no failure if an earlier part then takes their place away.
 */
function exposedParts(draft: Draft, parts: readonly Part[]): Set<Part> {
  const keys = new Set<string>();
  const isRepeated = ({ key }: Part): boolean => keys.size === keys.add(key).size;
  return new Set(parts.filter((part) => isRepeated(part) && isAssignable(draft, part)));
}

/** Valkey and feature level 3 refuse a part that cannot be created, so replicas get only the others. */
function msetEffect(call: Call): void {
  const parts = call.request as readonly Part[];
  const isPortable =
    parts.every(({ path }) => isStatic(path)) &&
    new Set(parts.map(({ key }) => key)).size === parts.length;
  documentEffect(call, isPortable, () => {
    const done = parts.filter(({ isDone }) => isDone);
    if (done.length === parts.length) call.repeat();
    else
      call.send(['JSON.MSET', ...done.flatMap(({ key, path, value }) => [key, path.text, value])]);
  });
}

export const mset: DataCommand = jsonWrite<readonly Part[]>({
  name: 'json.mset',
  arity: -4,
  grows: true,
  keys: [{ first: 1, last: -1, step: 3, access: 'RW', effects: ['access', 'update'] }],
  effect: msetEffect,
  syntax: 'key path value [key path value ...]',
  summary: 'Sets values in several documents at once.',
  parse(args) {
    if (args.count % 3 !== 1) throw new JsonError(wrongArity('json.mset').text);
    return Array.from({ length: (args.count - 1) / 3 }, (_, i) => {
      const { key, path, value } = readAssignment(args, 1 + 3 * i);
      return { key, path, value, isDone: false };
    });
  },
  run: runMset,
});
