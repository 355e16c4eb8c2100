import { isContainer } from '../../keyspace/json/chars.ts';
import { memoryFor } from '../../keyspace/json/document.ts';
import { type JsonNode, type JsonReader, ROOT } from '../../keyspace/json/reader.ts';
import type { ContainerCommand, DataCommand, KeySpec } from '../command.ts';
import { helpCommand } from '../help.ts';
import { JSON_FACTS, jsonRead, readTarget, type Target } from './define.ts';
import { readEach } from './each.ts';
import { Matches, readDocument } from './matches.ts';

const KEYS: readonly KeySpec[] = [
  { first: 2, last: 2, step: 1, access: 'RO', effects: ['access'] },
];

/** The number of values inside a node, and the depth of the innermost one. */
function measure(reader: JsonReader, top: JsonNode): { values: number; depth: number } {
  const total = { values: -1, depth: 0 };
  const visit = (node: JsonNode): void => {
    total.values++;
    total.depth = Math.max(total.depth, node.depth);
    if (isContainer(reader.kind(node))) reader.forEach(node, visit);
  };
  visit(top);
  return total;
}

function sizeCommand(
  name: string,
  summary: string,
  size: (reader: JsonReader, node: JsonNode) => number,
): DataCommand {
  return jsonRead<Target>({
    name,
    arity: -3,
    maxArity: 4,
    keys: KEYS,
    syntax: 'key [path]',
    summary,
    parse: (args) => readTarget(args, 2),
    run(context, { key, path }) {
      const document = readDocument(context, key);
      if (document === undefined) return path.isLegacy ? 0 : [];
      return readEach(new Matches(document, path, context), undefined, size);
    },
  });
}

const subcommands: readonly DataCommand[] = [
  sizeCommand(
    'json.debug|memory',
    'Returns the bytes that the values at a path take.',
    (reader, node) => memoryFor(reader.end(node) - node.start),
  ),
  sizeCommand('json.debug|fields', 'Counts the values inside those at a path.', (reader, node) =>
    isContainer(reader.kind(node)) ? measure(reader, node).values : 1,
  ),
  jsonRead<string>({
    name: 'json.debug|depth',
    arity: 3,
    keys: KEYS,
    syntax: 'key',
    summary: 'Returns how deep a document is nested.',
    parse: (args) => args.string(2),
    run(context, key) {
      const document = readDocument(context, key);
      return document === undefined ? null : measure(document.reader(context.budget), ROOT).depth;
    },
  }),
];

export const debug: ContainerCommand = {
  ...JSON_FACTS,
  kind: 'container',
  name: 'json.debug',
  arity: -2,
  flags: [],
  syntax: '',
  summary: 'Measures JSON documents.',
  subcommands: [...subcommands, helpCommand('json.debug', JSON_FACTS, subcommands)],
};
