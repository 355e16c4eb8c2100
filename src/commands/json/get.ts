import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { charsOf } from '../../budget/budget.ts';
import { JsonDocument } from '../../keyspace/json/document.ts';
import { JsonError } from '../../keyspace/json/error.ts';
import { type JsonPath, LEGACY_ROOT, parsePath } from '../../keyspace/json/path.ts';
import { quote } from '../../keyspace/json/values.ts';
import type { Args } from '../../resp/args.ts';
import type { Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import type { DataCommand, RunContext } from '../command.ts';
import { jsonRead } from './define.ts';
import { expanded, type Formatted, takeFormat } from './expand.ts';
import { checkReplyLength, type Layout, layOut } from './layout.ts';
import { Matches, readDocument } from './matches.ts';

interface GetRequest {
  readonly key: string;
  readonly paths: readonly JsonPath[];
  readonly layout: Layout | undefined;
}

const OPTIONS = ['INDENT', 'NEWLINE', 'SPACE'] as const;

function parseGet(args: Args): GetRequest {
  const paths: JsonPath[] = [];
  let layout: Layout | undefined;
  for (let i = 2; i < args.count; i++) {
    const option = OPTIONS.find((word) => args.is(i, word));
    if (option !== undefined) {
      if (++i === args.count) throw new JsonError(`SYNTAXERR ${option} needs a value`);
      layout = {
        indent: '',
        newline: '',
        space: '',
        ...layout,
        [option.toLowerCase()]: args.string(i),
      };
      // NOESCAPE asks for what every reply has: text outside ASCII as it is.
    } else if (!args.is(i, 'NOESCAPE')) paths.push(parsePath(args.string(i)));
  }
  return { key: args.string(1), paths, layout };
}

function runGet(context: RunContext, request: GetRequest): Reply {
  const { key, layout } = request;
  const document = readDocument(context, key);
  if (document === undefined) return null;
  const hasOption = request.paths.length > 1 && context.keyspace.level >= FOURTH_LEVEL;
  const formatted = hasOption ? takeFormat(request.paths) : undefined;
  if (formatted !== undefined && formatted.format !== 'STRING') {
    return getExpanded(context, document, formatted, layout);
  }
  const { paths } = formatted ?? request;
  const isLegacy = paths.every((path) => path.isLegacy);
  const textAt = (path: JsonPath): string => textOf(new Matches(document, path, context), isLegacy);
  let text: string;
  if (paths.length <= 1) text = textAt(paths[0] ?? LEGACY_ROOT);
  else {
    const distinct = new Map(paths.map((path) => [path.text, path]));
    text = `{${joined([...distinct].map(([name, path]) => `${quote(name)}:${textAt(path)}`))}}`;
  }
  return layout === undefined ? text : layOut(text, layout, context.budget);
}

/** A list of matches for each path, also for a legacy one. */
function getExpanded(
  context: RunContext,
  document: JsonDocument,
  { format, paths }: Formatted,
  layout: Layout | undefined,
): Reply {
  const laidOut = (text: string): string =>
    layout === undefined ? text : layOut(text, layout, context.budget);
  const asText = format === 'EXPAND1' ? laidOut : undefined;
  return (paths.length === 0 ? [LEGACY_ROOT] : paths).map((path) => {
    const { reader, nodes } = new Matches(document, path, context);
    return nodes.map((node) => expanded(reader, node, asText));
  });
}

function textOf(matches: Matches, isLegacy: boolean): string {
  if (isLegacy) return matches.text(matches.first());
  return `[${joined(matches.nodes.map((node) => matches.text(node)))}]`;
}

function joined(texts: readonly string[]): string {
  checkReplyLength(charsOf(texts) + texts.length);
  return texts.join();
}

export const get: DataCommand = jsonRead<GetRequest>({
  name: 'json.get',
  arity: -2,
  syntax:
    'key [INDENT indent] [NEWLINE newline] [SPACE space] [FORMAT <STRING | EXPAND1 | EXPAND>] [path [path ...]]',
  summary: 'Returns the values at one or more paths as JSON text.',
  parse: parseGet,
  run: runGet,
});

export const mget: DataCommand = jsonRead({
  name: 'json.mget',
  arity: -3,
  keys: [{ first: 1, last: -2, step: 1, access: 'RO', effects: ['access'] }],
  syntax: 'key [key ...] path',
  summary: 'Returns the values at one path of several documents.',
  parse: (args) => ({
    keys: readStrings(args, 1).slice(0, -1),
    path: parsePath(args.string(args.count - 1)),
  }),
  run: (context, { keys, path }) =>
    keys.map((key) => {
      const document = context.db.lookupRead(key, context.now);
      if (!(document instanceof JsonDocument)) return null;
      const matches = new Matches(document, path, context);
      return path.isLegacy && matches.nodes.length === 0 ? null : textOf(matches, path.isLegacy);
    }),
});
