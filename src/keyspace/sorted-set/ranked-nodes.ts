/** Most elements of a leaf and most children of a branch. */
const NODE_ITEMS = 64;
/** A node with fewer items looks for a neighbour to merge with. */
const FEW_ITEMS = 16;
/** Most items of a merged node, so that it does not split again at once. */
const MERGED_ITEMS = 48;
/** Approximate items of a node built in bulk, which leaves room for more. */
const FULL_ITEMS = 48;

/** What leaves and branches have in common: pairs to search by. */
class Node {
  readonly scores: number[];
  readonly members: string[];

  constructor(scores: number[], members: string[]) {
    this.scores = scores;
    this.members = members;
  }

  /** Whether pair `i` comes before the pair of `score` and `member`. */
  isBefore(i: number, score: number, member: string): boolean {
    const other = this.scores[i] as number;
    return other < score || (other === score && (this.members[i] as string) < member);
  }
}

/** Pairs in order. Leaves are linked, also in order. */
export class Leaf extends Node {
  next: Leaf | undefined = undefined;
}

/**
 * All pairs of child `i - 1` come before the pair at `i`, and none of child `i` does. The pair at 0
 * is meaningless.
 */
export class Branch extends Node {
  readonly children: (Leaf | Branch)[];
  /** Number of pairs below each child. */
  readonly sizes: number[];

  constructor(pairs: Node, children: (Leaf | Branch)[], sizes: number[]) {
    super(pairs.scores, pairs.members);
    this.children = children;
    this.sizes = sizes;
  }

  static of(left: Leaf | Branch, right: Leaf | Branch): Branch {
    const scores = newScores();
    scores.push(left.scores[0] as number, right.scores[0] as number);
    const members = [left.members[0] as string, right.members[0] as string];
    return new Branch(new Node(scores, members), [left, right], [sizeOf(left), sizeOf(right)]);
  }
}

/** An array of doubles from the start, so that V8 need not convert it later. */
export function newScores(): number[] {
  const scores = [0.5];
  scores.length = 0;
  return scores;
}

function sizeOf(node: Leaf | Branch): number {
  if (node instanceof Leaf) return node.members.length;
  let size = 0;
  for (const part of node.sizes) size += part;
  return size;
}

/** The child under which a pair is or belongs. */
export function childFor(branch: Branch, score: number, member: string): number {
  let low = 1;
  let high = branch.children.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const other = branch.scores[middle] as number;
    if (other < score || (other === score && (branch.members[middle] as string) <= member)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low - 1;
}

/** The place in a leaf where a pair is or belongs. */
export function placeIn(leaf: Leaf, score: number, member: string): number {
  let low = 0;
  let high = leaf.members.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (leaf.isBefore(middle, score, member)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The first pair from `from` on that is not below. */
export function firstNot(
  node: Node,
  from: number,
  isBelow: (score: number, member: string) => boolean,
): number {
  let low = from;
  let high = node.members.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBelow(node.scores[middle] as number, node.members[middle] as string)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Adds a pair under a node. If the node had to be split, returns the new node that follows it. */
export function insertInto(
  node: Leaf | Branch,
  score: number,
  member: string,
): Leaf | Branch | undefined {
  if (node instanceof Leaf) {
    const at = placeIn(node, score, member);
    insertPair(node, at, score, member);
    if (node.members.length <= NODE_ITEMS) return undefined;
    // Pairs that arrive in order fill leaves completely.
    const atEnd = node.next === undefined && at === NODE_ITEMS;
    return splitLeaf(node, atEnd ? NODE_ITEMS : NODE_ITEMS >>> 1);
  }
  const i = childFor(node, score, member);
  const child = node.children[i] as Leaf | Branch;
  const sibling = insertInto(child, score, member);
  node.sizes[i] = (node.sizes[i] as number) + 1;
  if (sibling === undefined) return undefined;
  const size = sizeOf(sibling);
  node.sizes[i] = (node.sizes[i] as number) - size;
  node.children.splice(i + 1, 0, sibling);
  node.sizes.splice(i + 1, 0, size);
  insertPair(node, i + 1, sibling.scores[0] as number, sibling.members[0] as string);
  return node.children.length <= NODE_ITEMS ? undefined : splitBranch(node);
}

/** Linked leaves with these pairs, which must be in order. */
export function leavesOf(members: readonly string[], scores: readonly number[]): Leaf[] {
  const leaves: Leaf[] = [];
  eachShare(members.length, (from, to) => {
    const leaf = new Leaf(scores.slice(from, to), members.slice(from, to));
    const last = leaves.at(-1);
    if (last !== undefined) last.next = leaf;
    leaves.push(leaf);
  });
  return leaves;
}

/** Branches with these children, which must come from {@link leavesOf} or this function. */
export function branchesOver(children: readonly (Leaf | Branch)[]): Branch[] {
  const branches: Branch[] = [];
  eachShare(children.length, (from, to) => {
    const below = children.slice(from, to);
    const pairs = new Node(newScores(), []);
    for (const child of below) {
      pairs.scores.push(child.scores[0] as number);
      pairs.members.push(child.members[0] as string);
    }
    branches.push(new Branch(pairs, below, below.map(sizeOf)));
  });
  return branches;
}

/** Visits ranges that divide `count` items evenly, so that no node has few. */
function eachShare(count: number, visit: (from: number, to: number) => void): void {
  const shares = Math.ceil(count / FULL_ITEMS);
  for (let i = 0; i < shares; i++) {
    visit(Math.floor((i * count) / shares), Math.floor(((i + 1) * count) / shares));
  }
}

function splitLeaf(leaf: Leaf, at: number): Leaf {
  const sibling = new Leaf(leaf.scores.splice(at), leaf.members.splice(at));
  sibling.next = leaf.next;
  leaf.next = sibling;
  return sibling;
}

function splitBranch(branch: Branch): Branch {
  const at = NODE_ITEMS >>> 1;
  const pairs = new Node(branch.scores.splice(at), branch.members.splice(at));
  return new Branch(pairs, branch.children.splice(at), branch.sizes.splice(at));
}

/** Removes an existing pair under a node, which may be left with few items, or none. */
export function removeFrom(node: Leaf | Branch, score: number, member: string): void {
  if (node instanceof Leaf) {
    removePair(node, placeIn(node, score, member));
    return;
  }
  const i = childFor(node, score, member);
  const child = node.children[i] as Leaf | Branch;
  removeFrom(child, score, member);
  node.sizes[i] = (node.sizes[i] as number) - 1;
  if (itemsOf(child) < FEW_ITEMS) thinOut(node, i);
}

/** Removes up to `count` pairs from `rank` on, as far as one leaf holds them. Returns how many. */
export function removeRun(node: Leaf | Branch, rank: number, count: number): number {
  if (node instanceof Leaf) {
    const removed = Math.min(count, node.members.length - rank);
    if (removed === 1) {
      removePair(node, rank);
    } else {
      node.scores.splice(rank, removed);
      node.members.splice(rank, removed);
    }
    return removed;
  }
  let i = 0;
  let at = rank;
  for (; at >= (node.sizes[i] as number); i++) at -= node.sizes[i] as number;
  const child = node.children[i] as Leaf | Branch;
  const removed = removeRun(child, at, count);
  node.sizes[i] = (node.sizes[i] as number) - removed;
  if (itemsOf(child) < FEW_ITEMS) thinOut(node, i);
  return removed;
}

/** Merges child `i` of a branch, which has few items, with a neighbour that has room, if any. */
function thinOut(branch: Branch, i: number): void {
  const items = itemsOf(branch.children[i] as Leaf | Branch);
  const right = branch.children[i + 1];
  const left = branch.children[i - 1];
  if (right !== undefined && (items === 0 || items + itemsOf(right) <= MERGED_ITEMS)) {
    merge(branch, i);
  } else if (left !== undefined && (items === 0 || items + itemsOf(left) <= MERGED_ITEMS)) {
    merge(branch, i - 1);
  }
}

function itemsOf(node: Leaf | Branch): number {
  return node instanceof Leaf ? node.members.length : node.children.length;
}

/** Moves the content of child `i + 1` of a branch into child `i`. */
function merge(branch: Branch, i: number): void {
  const left = branch.children[i] as Leaf | Branch;
  const right = branch.children[i + 1] as Leaf | Branch;
  if (left instanceof Branch && right instanceof Branch) {
    // The pair of a branch's first child is one level up.
    right.scores[0] = branch.scores[i + 1] as number;
    right.members[0] = branch.members[i + 1] as string;
    left.children.push(...right.children);
    left.sizes.push(...right.sizes);
  } else if (left instanceof Leaf && right instanceof Leaf) {
    left.next = right.next;
  }
  left.scores.push(...right.scores);
  left.members.push(...right.members);
  branch.sizes[i] = (branch.sizes[i] as number) + (branch.sizes[i + 1] as number);
  branch.children.splice(i + 1, 1);
  branch.sizes.splice(i + 1, 1);
  removePair(branch, i + 1);
}

/**
 * `splice` creates an array of what it removes, and takes three times as long. A helper for any kind of array
 * would not do either: once it has seen strings, V8 makes an object of each score.
 */
function insertPair({ scores, members }: Node, at: number, score: number, member: string): void {
  scores.push(score);
  members.push(member);
  for (let i = members.length - 1; i > at; i--) {
    scores[i] = scores[i - 1] as number;
    members[i] = members[i - 1] as string;
  }
  scores[at] = score;
  members[at] = member;
}

function removePair({ scores, members }: Node, at: number): void {
  for (let i = at + 1; i < members.length; i++) {
    scores[i - 1] = scores[i] as number;
    members[i - 1] = members[i] as string;
  }
  scores.pop();
  members.pop();
}
