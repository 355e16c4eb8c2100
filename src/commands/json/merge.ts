import type { Edit } from '../../keyspace/json/document.ts';
import { addition, removals, replacement } from '../../keyspace/json/edits.ts';
import { type JsonNode, JsonReader, ROOT } from '../../keyspace/json/reader.ts';
import { OK, type Reply } from '../../resp/reply.ts';
import type { DataCommand } from '../command.ts';
import { jsonWrite } from './define.ts';
import type { Draft } from './draft.ts';
import { Matches } from './matches.ts';
import { type Assignment, assignOrFail, readAssignment } from './set.ts';

/** For each member of the patch, wherever it is applied. */
const MEMBER_BYTES = 64;

/** Turns a merge patch (RFC 7396) into edits, which leave the rest of the document alone. */
class Merge {
  readonly edits: Edit[] = [];
  readonly #target: JsonReader;
  readonly #patch: JsonReader;

  constructor(target: JsonReader, patch: JsonReader) {
    this.#target = target;
    this.#patch = patch;
  }

  into(old: JsonNode, change: JsonNode): void {
    const target = this.#target;
    const patch = this.#patch;
    if (target.kind(old) !== 'object' || patch.kind(change) !== 'object') {
      this.edits.push(replacement(target, old, this.#withoutNulls(change)));
      return;
    }
    const removed: JsonNode[] = [];
    const added: string[] = [];
    const find = target.members(old, patch.count(change));
    patch.forEach(change, (member) => {
      patch.meter.spendBytes(MEMBER_BYTES);
      const found = find(patch.name(member));
      if (patch.kind(member) === 'null') {
        if (found !== undefined) removed.push(found);
      } else if (found === undefined) added.push(this.#member(member));
      else this.into(found, member);
    });
    for (const edit of removals(target, removed).edits) this.edits.push(edit);
    if (added.length === 0) return;
    this.edits.push(
      addition(target, old, this.#joined(added), removed.length === target.count(old)),
    );
  }

  /** The result of merging into nothing. */
  #withoutNulls(change: JsonNode): string {
    const patch = this.#patch;
    if (patch.kind(change) !== 'object') return patch.text(change);
    const members: string[] = [];
    patch.forEach(change, (member) => {
      patch.meter.spendBytes(MEMBER_BYTES);
      if (patch.kind(member) !== 'null') members.push(this.#member(member));
    });
    return `{${this.#joined(members)}}`;
  }

  #member(member: JsonNode): string {
    return `${this.#patch.name(member)}:${this.#withoutNulls(member)}`;
  }

  /** Unlike `join`, this copies no text before the size of the result is checked. */
  #joined(members: readonly string[]): string {
    return members.reduce((text, member) => (text === '' ? member : `${text},${member}`), '');
  }
}

function runMerge(draft: Draft, request: Assignment): Reply {
  const { key, path } = request;
  const value = draft.parse(request.value);
  const document = draft.find(key);
  const nodes = document === undefined ? [] : new Matches(document, path, draft.budget).distinct;
  if (document === undefined || nodes.length === 0) {
    assignOrFail(draft, request, value);
    return OK;
  }
  const reader = document.reader(draft.budget);
  const patching = new Merge(reader, JsonReader.of(value.text, draft.budget));
  // From the end, so that the remaining nodes keep their offsets when edits are applied.
  let following = document.length;
  for (const node of nodes.toSorted((a, b) => b.start - a.start)) {
    draft.checkDepth(node.depth + value.depth);
    // A match that encloses others is merged with their results.
    if (reader.end(node) > following) draft.edit(key, document, patching.edits.splice(0));
    patching.into(node, ROOT);
    following = node.start;
  }
  draft.edit(key, document, patching.edits);
  return OK;
}

export const merge: DataCommand = jsonWrite<Assignment>({
  name: 'json.merge',
  arity: 4,
  grows: true,
  isPortable: () => false,
  syntax: 'key path value',
  summary: 'Applies a JSON merge patch to the values at a path.',
  parse: readAssignment,
  run: runMerge,
});
