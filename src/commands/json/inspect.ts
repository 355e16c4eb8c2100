/** Commands that describe the values at a path. */
import { type FeatureLevel, FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Kind } from '../../keyspace/json/chars.ts';
import type { JsonNode, JsonReader } from '../../keyspace/json/reader.ts';
import { integerOf, unquote, wideIntegerOf } from '../../keyspace/json/values.ts';
import { ProtocolReply, type Reply, SimpleString } from '../../resp/reply.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { jsonRead, readTarget, type Target } from './define.ts';
import { readEach } from './each.ts';
import { existing, Matches, readDocument } from './matches.ts';
import { numberReply } from './numbers.ts';

type Run = (context: RunContext, target: Target) => Reply;

/** Of an element of a reply, besides its text. */
const ELEMENT_BYTES = 48;

function inspection(name: string, summary: string, run: Run): DataCommand {
  return jsonRead<Target>({
    name,
    arity: -2,
    maxArity: 3,
    syntax: 'key [path]',
    summary,
    parse: readTarget,
    run,
  });
}

/** A legacy path gets null for a missing key, and from the commands on objects for a missing value. */
function ofKind(kind: Kind, read: (reader: JsonReader, node: JsonNode) => Reply): Run {
  return (context, { key, path }) => {
    const document = readDocument(context, key);
    if (path.isLegacy && document === undefined) return null;
    const matches = new Matches(existing(document), path, context);
    if (path.isLegacy && kind === 'object' && matches.nodes.length === 0) return null;
    return readEach(matches, kind, read);
  };
}

function stringReply({ meter }: JsonReader, string: string): string {
  meter.spendBytes(ELEMENT_BYTES + string.length);
  return unquote(string);
}

function namesOf(reader: JsonReader, object: JsonNode): Reply {
  const names: string[] = [];
  reader.forEach(object, (member) => names.push(stringReply(reader, reader.name(member))));
  return names;
}

function typeOf(reader: JsonReader, node: JsonNode, level: FeatureLevel): string {
  const kind = reader.kind(node);
  const read = level >= FIFTH_LEVEL ? wideIntegerOf : integerOf;
  return kind === 'number' && read(reader.text(node)) !== undefined ? 'integer' : kind;
}

function runType(context: RunContext, { key, path }: Target): Reply {
  const document = readDocument(context, key);
  const matches = document === undefined ? undefined : new Matches(document, path, context);
  const isMissing = matches === undefined || (path.isLegacy && matches.nodes.length === 0);
  const reply = isMissing
    ? null
    : readEach(matches, undefined, (reader, node) => typeOf(reader, node, context.keyspace.level));
  return new ProtocolReply(reply, [reply]);
}

function respOf(reader: JsonReader, node: JsonNode): Reply {
  const kind = reader.kind(node);
  if (kind === 'string') return stringReply(reader, reader.text(node));
  reader.meter.spendBytes(ELEMENT_BYTES);
  if (kind === 'null') return null;
  if (kind === 'boolean') return new SimpleString(reader.text(node));
  if (kind === 'number') return numberReply(reader.text(node));
  const items: Reply[] = [new SimpleString(kind === 'array' ? '[' : '{')];
  reader.forEach(node, (child) => {
    if (kind === 'object') items.push(stringReply(reader, reader.name(child)));
    items.push(respOf(reader, child));
  });
  return items;
}

function runResp(context: RunContext, { key, path }: Target): Reply {
  const document = readDocument(context, key);
  if (document === undefined) return null;
  return readEach(new Matches(document, path, context), undefined, respOf);
}

export const inspections: readonly DataCommand[] = [
  inspection(
    'json.arrlen',
    'Returns the lengths of the arrays at a path.',
    ofKind('array', (reader, node) => reader.count(node)),
  ),
  inspection(
    'json.objkeys',
    'Returns the names in the objects at a path.',
    ofKind('object', namesOf),
  ),
  inspection(
    'json.objlen',
    'Returns the numbers of members of the objects at a path.',
    ofKind('object', (reader, node) => reader.count(node)),
  ),
  inspection('json.resp', 'Returns the values at a path as nested replies.', runResp),
  inspection(
    'json.strlen',
    'Returns the lengths in bytes of the strings at a path.',
    ofKind('string', (reader, node) => reader.stringLength(node)),
  ),
  inspection('json.type', 'Returns the types of the values at a path.', runType),
];
