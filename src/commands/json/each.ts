/**
 * Commands on values of one kind. A JSONPath gets a list, with null for each match of another kind. A legacy
 * path gets one result, or an error.
 */
import type { Kind } from '../../keyspace/json/chars.ts';
import type { Edit } from '../../keyspace/json/document.ts';
import type { JsonNode, JsonReader } from '../../keyspace/json/reader.ts';
import type { Reply } from '../../resp/reply.ts';
import type { Target } from './define.ts';
import type { Draft } from './draft.ts';
import { existing, Matches } from './matches.ts';

/** A legacy path reads its first match. Without a `kind`, every value counts. */
export function readEach(
  matches: Matches,
  kind: Kind | undefined,
  read: (reader: JsonReader, node: JsonNode) => Reply,
): Reply {
  const { reader, nodes, path } = matches;
  if (path.isLegacy) return read(reader, matches.first(kind));
  return nodes.map((node) =>
    kind === undefined || reader.kind(node) === kind ? read(reader, node) : null,
  );
}

/** `change` adds its edits to the list. A legacy path changes all its matches, and gets the last result. */
export function changeEach<Result>(
  draft: Draft,
  { key, path }: Target,
  kind: Kind,
  change: (reader: JsonReader, node: JsonNode, edits: Edit[]) => Result,
): Result | (Result | null)[] {
  const matches = new Matches(existing(draft.find(key)), path, draft);
  const { reader, distinct } = matches;
  const fits = (node: JsonNode): boolean => reader.kind(node) === kind;
  const last = distinct.findLastIndex(fits);
  if (path.isLegacy && last === -1) matches.first(kind);
  const edits: Edit[] = [];
  const results = distinct.map((node) => (fits(node) ? change(reader, node, edits) : null));
  draft.edit(key, matches.document, edits);
  return path.isLegacy ? (results[last] as Result) : results;
}
