import type { Edit } from '../../keyspace/json/document.ts';
import { addition, removals, replacement } from '../../keyspace/json/edits.ts';
import { isStatic } from '../../keyspace/json/path.ts';
import { type JsonNode, JsonReader, ROOT } from '../../keyspace/json/reader.ts';
import { OK, type Reply } from '../../resp/reply.ts';
import type { Call, DataCommand } from '../command.ts';
import { jsonWrite } from './define.ts';
import type { Draft } from './draft.ts';
import { documentEffect } from './effect.ts';
import { Matches } from './matches.ts';
import { type Assignment, assignIfPossible, readAssignment } from './set.ts';

/** For each member of the patch, wherever it is applied. */
const MEMBER_BYTES = 256;

/** A path without escapes, which servers read differently. */
const PLAIN_PATH = /^[^\\~]{1,1024}$/;

/** A path and its new value; null deletes it. */
type Step = readonly [string, string | null];

interface MergeRequest extends Assignment {
  /** What `run` has done, for replicas. */
  steps: readonly Step[];
}

/** Turns a merge patch (RFC 7396) into edits, which leave the rest of the document alone. */
class Merge {
  readonly edits: Edit[] = [];
  readonly steps: Step[] = [];
  readonly #target: JsonReader;
  readonly #patch: JsonReader;

  constructor(target: JsonReader, patch: JsonReader) {
    this.#target = target;
    this.#patch = patch;
  }

  into(old: JsonNode, change: JsonNode, path: string): void {
    const target = this.#target;
    const patch = this.#patch;
    if (target.kind(old) !== 'object' || patch.kind(change) !== 'object') {
      this.edits.push(replacement(target, old, this.#newValue(path, change)));
      return;
    }
    const removed: JsonNode[] = [];
    const added: string[] = [];
    const find = target.members(old, patch.count(change));
    patch.forEach(change, (member) => {
      patch.meter.spendBytes(MEMBER_BYTES);
      const name = patch.name(member);
      const found = find(name);
      const inner = `${path}[${name}]`;
      if (patch.kind(member) !== 'null') {
        if (found === undefined) added.push(`${name}:${this.#newValue(inner, member)}`);
        else this.into(found, member, inner);
      } else if (found !== undefined) {
        removed.push(found);
        this.steps.push([inner, null]);
      }
    });
    for (const edit of removals(target, removed).edits) this.edits.push(edit);
    if (added.length === 0) return;
    this.edits.push(
      addition(target, old, this.#joined(added), removed.length === target.count(old)),
    );
  }

  #newValue(path: string, change: JsonNode): string {
    const text = this.#withoutNulls(change);
    this.steps.push([path, text]);
    return text;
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

function runMerge(draft: Draft, request: MergeRequest): Reply {
  const { key, path } = request;
  const value = draft.parse(request.value);
  const document = draft.find(key);
  const nodes = document === undefined ? [] : new Matches(document, path, draft).distinct;
  if (document === undefined || nodes.length === 0) {
    if (!assignIfPossible(draft, request, value)) return null;
    request.steps = [[path.text, value.text]];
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
    patching.into(node, ROOT, path.steps.length === 0 ? '$' : path.text);
    following = node.start;
  }
  draft.edit(key, document, patching.edits);
  request.steps = patching.steps;
  return OK;
}

/** Valkey lacks JSON.MERGE. Deletions go last, because one that empties the root would delete the key. */
function repeatInSteps(call: Call): void {
  const { key, path, steps } = call.request as MergeRequest;
  if (!isStatic(path) || !steps.every(([at]) => PLAIN_PATH.test(at))) {
    call.repeat();
    return;
  }
  for (const [at, text] of steps) if (text !== null) call.send(['JSON.SET', key, at, text]);
  for (const [at, text] of steps) if (text === null) call.send(['JSON.DEL', key, at]);
}

export const merge: DataCommand = jsonWrite<MergeRequest>({
  name: 'json.merge',
  arity: 4,
  grows: true,
  effect: (call) => documentEffect(call, false, () => repeatInSteps(call)),
  syntax: 'key path value',
  summary: 'Applies a JSON merge patch to the values at a path.',
  parse: (args) => ({ ...readAssignment(args), steps: [] }),
  run: runMerge,
});
