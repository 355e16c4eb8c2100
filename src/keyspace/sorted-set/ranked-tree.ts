import {
  Branch,
  branchesOver,
  childFor,
  firstNot,
  insertInto,
  Leaf,
  leavesOf,
  newScores,
  placeIn,
  removeFrom,
  removeRun,
} from './ranked-nodes.ts';

/**
 * Pairs of a score and a member, ordered by score, then by the member's bytes; no pair occurs
 * twice. A B+ tree that counts: it finds a pair by rank, and the rank of a pair, in O(log n), and
 * continues from there along the leaves. -0 and 0 are equal, NaN is not allowed.
 */
export class RankedTree {
  #root: Leaf | Branch = new Leaf(newScores(), []);
  #size = 0;

  /** A tree of pairs that are in order. `scores` must come from {@link newScores}. */
  static ofSorted(members: readonly string[], scores: readonly number[]): RankedTree {
    const tree = new RankedTree();
    let nodes: readonly (Leaf | Branch)[] = leavesOf(members, scores);
    while (nodes.length > 1) nodes = branchesOver(nodes);
    tree.#root = nodes[0] ?? tree.#root;
    tree.#size = members.length;
    return tree;
  }

  get size(): number {
    return this.#size;
  }

  /** Adds a new pair. */
  insert(score: number, member: string): void {
    const sibling = insertInto(this.#root, score, member);
    if (sibling !== undefined) this.#root = Branch.of(this.#root, sibling);
    this.#size++;
  }

  /** Removes an existing pair. */
  remove(score: number, member: string): void {
    removeFrom(this.#root, score, member);
    this.#shrink(1);
  }

  /** Removes `count` pairs from rank `first` on, a leaf at a time. They must exist. */
  removeSpan(first: number, count: number): void {
    const size = this.#size - count;
    while (this.#size > size) this.#shrink(removeRun(this.#root, first, this.#size - size));
  }

  #shrink(removed: number): void {
    this.#size -= removed;
    const root = this.#root;
    if (root instanceof Branch && root.children.length <= 1) {
      this.#root = root.children[0] ?? new Leaf(newScores(), []);
    }
  }

  /** Changes the score of `member`, which must exist with the score `old`. */
  move(member: string, old: number, score: number): void {
    const leaf = this.#leafOf(old, member);
    const i = placeIn(leaf, old, member);
    // If it stays between its neighbours, as it does for small steps, nothing has to move.
    if (i > 0 && i < leaf.members.length - 1) {
      if (leaf.isBefore(i - 1, score, member) && !leaf.isBefore(i + 1, score, member)) {
        leaf.scores[i] = score;
        return;
      }
    }
    this.remove(old, member);
    this.insert(score, member);
  }

  /** Number of pairs before this one, whether or not it exists. */
  rank(score: number, member: string): number {
    let before = 0;
    let node = this.#root;
    while (node instanceof Branch) {
      const i = childFor(node, score, member);
      for (let k = 0; k < i; k++) before += node.sizes[k] as number;
      node = node.children[i] as Leaf | Branch;
    }
    return before + placeIn(node, score, member);
  }

  /** Number of pairs for which `isBelow` holds; it must hold for the first ones and no others. */
  countWhile(isBelow: (score: number, member: string) => boolean): number {
    let below = 0;
    let node = this.#root;
    while (node instanceof Branch) {
      const i = firstNot(node, 1, isBelow) - 1;
      for (let k = 0; k < i; k++) below += node.sizes[k] as number;
      node = node.children[i] as Leaf | Branch;
    }
    return below + firstNot(node, 0, isBelow);
  }

  /**
   * Like {@link countWhile}, where `isBelow` may hold for some pairs but not for others before
   * them, as a test of members does if scores differ. The result is then meaningless, but depends
   * on the pairs alone, not on how the tree has grown, which differs between nodes.
   */
  countByMember(isBelow: (score: number, member: string) => boolean): number {
    if (this.#size === 0) return 0;
    const first = this.#locate(0);
    const last = this.#locate(this.#size - 1);
    if (first.leaf.scores[first.at] === last.leaf.scores[last.at]) return this.countWhile(isBelow);
    let below = 0;
    for (let end = this.#size; below < end; ) {
      const middle = Math.floor((below + end) / 2);
      const { leaf, at } = this.#locate(middle);
      if (isBelow(leaf.scores[at] as number, leaf.members[at] as string)) below = middle + 1;
      else end = middle;
    }
    return below;
  }

  /** Visits `count` pairs from rank `first` on, in ascending order. They must exist. */
  ascend(first: number, count: number, visit: (member: string, score: number) => void): void {
    if (count === 0) return;
    let { leaf, at } = this.#locate(first);
    for (let left = count; ; at = 0) {
      const end = Math.min(leaf.members.length, at + left);
      for (let i = at; i < end; i++) visit(leaf.members[i] as string, leaf.scores[i] as number);
      left -= end - at;
      if (left === 0 || leaf.next === undefined) return;
      leaf = leaf.next;
    }
  }

  #leafOf(score: number, member: string): Leaf {
    let node = this.#root;
    while (node instanceof Branch) {
      node = node.children[childFor(node, score, member)] as Leaf | Branch;
    }
    return node;
  }

  #locate(rank: number): { leaf: Leaf; at: number } {
    let at = rank;
    let node = this.#root;
    while (node instanceof Branch) {
      let i = 0;
      for (; at >= (node.sizes[i] as number); i++) at -= node.sizes[i] as number;
      node = node.children[i] as Leaf | Branch;
    }
    return { leaf: node, at };
  }
}
