import type { TableParts } from '../snapshot/table-parts.ts';
import type { KeyHash } from '../tables/key-hash.ts';
import { MemberTable } from '../tables/member-table.ts';
import type { MemberListener } from '../transfer/listeners.ts';
import type { Span } from './range.ts';
import { newScores } from './ranked-nodes.ts';
import { RankedTree } from './ranked-tree.ts';

/** A large sorted set: the table finds an element by its member, the tree by its rank. */
export interface Large {
  readonly table: MemberTable<number>;
  readonly tree: RankedTree;
  /** Set once a snapshot holds the table. */
  parts: TableParts | undefined;
  /** Set while the table is copied to another group. */
  listener: MemberListener | undefined;
}

export function newLarge(hash: KeyHash): Large {
  return { table: newTable(hash), tree: new RankedTree(), parts: undefined, listener: undefined };
}

function newTable(hash: KeyHash): MemberTable<number> {
  // NaN, which is never stored, makes the value columns arrays of doubles.
  return new MemberTable<number>(hash, Number.NaN);
}

/** A large set of these elements, which must be in order; faster than adding them one by one. */
export function largeOf(
  hash: KeyHash,
  members: readonly string[],
  scores: ArrayLike<number>,
): Large {
  const table = newTable(hash);
  // The tree keeps slices of this array, which must be of the kind that the tree makes itself.
  const ordered = newScores();
  members.forEach((member, i) => {
    const score = scores[i] as number;
    table.add(member, score);
    ordered.push(score);
  });
  return {
    table,
    tree: RankedTree.ofSorted(members, ordered),
    parts: undefined,
    listener: undefined,
  };
}

/** Adds a new member. */
export function addLarge({ table, tree, parts }: Large, member: string, score: number): void {
  parts?.beforeEntry(table.entries.count);
  table.add(member, score);
  tree.insert(score, member);
}

/** Adds a member or changes its score. Returns whether it is new. */
export function setLarge(large: Large, member: string, score: number): boolean {
  const { table, tree } = large;
  const { entries } = table;
  const id = table.find(member);
  if (id === -1) {
    addLarge(large, member, score);
    return true;
  }
  const old = entries.value(id);
  if (old !== score) {
    large.parts?.beforeEntry(id);
    large.listener?.beforeChange(id);
    entries.setValue(id, score);
    tree.move(entries.key(id), old, score);
  }
  return false;
}

/** Returns whether the member existed. */
export function deleteLarge({ table, tree, parts, listener }: Large, member: string): boolean {
  const id = table.find(member);
  if (id === -1) return false;
  parts?.beforeRemoval(id);
  listener?.beforeRemoval(id);
  tree.remove(table.entries.value(id), member);
  table.remove(id);
  return true;
}

/** Removes existing elements by rank. The others get the numbers that single removals would give. */
export function deleteLargeSpan({ table, tree, parts, listener }: Large, span: Span): void {
  tree.ascend(span.first, span.count, (member) => {
    const id = table.find(member);
    parts?.beforeRemoval(id);
    listener?.beforeRemoval(id);
    table.remove(id);
  });
  tree.removeSpan(span.first, span.count);
}

/**
 * A large set under construction: elements are first added in number order, to the table alone. The
 * tree is built at the end, in a fraction of the time that adding to it one by one takes.
 */
export class LargeBuilding {
  readonly table: MemberTable<number>;

  constructor(hash: KeyHash) {
    this.table = newTable(hash);
  }

  finish(): Large {
    const { table } = this;
    const { entries } = table;
    const { count } = entries;
    const ids = new Uint32Array(count);
    const names = new Array<string>(count);
    const numbers = new Float64Array(count);
    for (let id = 0; id < count; id++) {
      ids[id] = id;
      names[id] = entries.key(id);
      numbers[id] = entries.value(id);
    }
    // The difference of equal infinities is NaN, which like 0 leaves the order to the members.
    ids.sort(
      (a, b) =>
        (numbers[a] as number) - (numbers[b] as number) ||
        ((names[a] as string) < (names[b] as string) ? -1 : 1),
    );
    const members: string[] = [];
    const scores = newScores();
    for (const id of ids) {
      members.push(names[id] as string);
      scores.push(numbers[id] as number);
    }
    return {
      table,
      tree: RankedTree.ofSorted(members, scores),
      parts: undefined,
      listener: undefined,
    };
  }
}
