import type { Edit } from '../../keyspace/json/document.ts';
import { outermost, removals, replacement } from '../../keyspace/json/edits.ts';
import { type JsonNode, type JsonReader, ROOT } from '../../keyspace/json/reader.ts';
import type { DataCommand } from '../command.ts';
import { jsonWrite, readTarget, type Target } from './define.ts';
import type { Draft } from './draft.ts';
import { existing, Matches } from './matches.ts';

function runDelete(draft: Draft, { key, path }: Target): number {
  const document = draft.find(key);
  if (document === undefined) return 0;
  const { reader, nodes } = new Matches(document, path, draft);
  if (nodes.some(({ depth }) => depth === 0)) {
    draft.delete(key);
    return 1;
  }
  const { edits, count } = removals(reader, nodes);
  draft.edit(key, document, edits);
  if (count > 0 && reader.isEmpty(ROOT)) draft.delete(key);
  return count;
}

function deletion(name: string, summary: string): DataCommand {
  return jsonWrite<Target>({
    name,
    arity: -2,
    maxArity: 3,
    grows: false,
    event: 'json.del',
    syntax: 'key [path]',
    summary,
    parse: readTarget,
    run: runDelete,
  });
}

export const del: DataCommand = deletion(
  'json.del',
  'Deletes the values at a path, and the key if nothing is left.',
);
export const forget: DataCommand = deletion('json.forget', 'Another name for JSON.DEL.');

/** Undefined: there is nothing to clear. */
function cleared(reader: JsonReader, node: JsonNode): string | undefined {
  const kind = reader.kind(node);
  if (kind === 'number') return Number(reader.text(node)) === 0 ? undefined : '0';
  if (kind === 'array') return reader.isEmpty(node) ? undefined : '[]';
  return kind === 'object' && !reader.isEmpty(node) ? '{}' : undefined;
}

export const clear: DataCommand = jsonWrite<Target>({
  name: 'json.clear',
  arity: -2,
  maxArity: 3,
  grows: false,
  isPortable: () => false,
  syntax: 'key [path]',
  summary: 'Empties the arrays and objects at a path, and sets its numbers to 0.',
  parse: readTarget,
  run(draft, { key, path }) {
    const { document, reader, nodes } = new Matches(existing(draft.find(key)), path, draft);
    const edits = nodes.flatMap((node): Edit[] => {
      const text = cleared(reader, node);
      return text === undefined ? [] : [replacement(reader, node, text)];
    });
    draft.edit(key, document, edits);
    return outermost(edits).length;
  },
});
