/** Changes of a document as edits of its text. All offsets count in the text before any of them. */
import { assert } from '../../base/assert.ts';
import type { Edit } from './document.ts';
import type { PagedText } from './paged-text.ts';
import type { JsonNode, JsonReader } from './reader.ts';

/** Edits that lie closer together are applied as one, so that each page is copied about once. */
const NEAR_CHARS = 4096;

export function replacement(reader: JsonReader, node: JsonNode, text: string): Edit {
  return { start: node.start, end: reader.end(node), text };
}

export function insertion(at: number, text: string): Edit {
  return { start: at, end: at, text };
}

/** Adds elements or members, separated by commas, after the last one of a container. */
export function addition(
  reader: JsonReader,
  container: JsonNode,
  items: string,
  isEmpty: boolean = reader.isEmpty(container),
): Edit {
  return insertion(reader.end(container) - 1, isEmpty ? items : `,${items}`);
}

/** Removes elements and members with their commas. `count` leaves out those inside other removed ones. */
export function removals(
  reader: JsonReader,
  nodes: readonly JsonNode[],
): { edits: Edit[]; count: number } {
  const items = outermost(
    nodes.map((node) => ({ start: node.from, end: reader.end(node), text: '' })),
  );
  const edits: Edit[] = [];
  let runStart: number | undefined;
  items.forEach(({ start: itemStart, end }, i) => {
    const start = runStart ?? itemStart;
    runStart = items[i + 1]?.start === end + 1 ? start : undefined;
    if (runStart !== undefined) return;
    if (reader.isComma(end)) edits.push({ start, end: end + 1, text: '' });
    else edits.push({ start: reader.isComma(start - 1) ? start - 1 : start, end, text: '' });
  });
  return { edits, count: items.length };
}

/** The edits in the order of the text, without those inside what another one replaces. */
export function outermost(edits: readonly Edit[]): readonly Edit[] {
  if (edits.length < 2) return edits;
  let reached = 0;
  return edits
    .toSorted((a, b) => a.start - b.start)
    .filter(({ start, end }) => {
      if (start < reached) {
        assert(end <= reached, 'edits of a document nest or are apart');
        return false;
      }
      reached = end;
      return true;
    });
}

/** Joins neighbours among ordered edits. */
export function coalesce(body: PagedText, edits: readonly Edit[]): Edit[] {
  const joined: { start: number; end: number; text: string }[] = [];
  for (const edit of edits) {
    const last = joined.at(-1);
    if (last === undefined || edit.start - last.end > NEAR_CHARS) joined.push({ ...edit });
    else {
      last.text += body.slice(last.end, edit.start) + edit.text;
      last.end = edit.end;
    }
  }
  return joined;
}
