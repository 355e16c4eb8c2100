import { stringsMemory } from '../string-memory.ts';
import { compareParts, type Uint64 } from './id.ts';
import { IdList, want } from './id-list.ts';
import { NODE_OVERHEAD_BYTES, type StreamNode } from './node.ts';
import type { StreamNodesUndo } from './undo.ts';

/** Snapshots that hold the stream by nodes are told of changes in advance. */
export interface NodeWatch {
  /** The node with this part number is about to change. */
  before(part: number): void;
  add(node: StreamNode): void;
  remove(node: StreamNode): void;
}

/** A copy to another group is told of what is deleted. It finds new entries by itself. */
export interface NodeListener {
  /** The entry at `at` is about to be marked as deleted. */
  beforeKill(node: StreamNode, at: number): void;
  beforeRemove(node: StreamNode, previous: StreamNode | undefined): void;
}

/** Places at the front of the list of nodes that may stay empty before it is shortened. */
const EMPTY_PLACES = 32;
const REFERENCE_BYTES = 8;

/** The nodes of a stream, ordered by their first ids. Tells snapshots what is about to change. */
export class StreamNodes {
  /** The nodes start at `#head`; places before it are empty. */
  #nodes: (StreamNode | undefined)[] = [];
  #head = 0;
  /** The first id of each node, including those removed at the front. */
  #firsts: IdList = new IdList();
  /** Set once a snapshot holds the stream in parts. */
  parts: NodeWatch | undefined = undefined;
  /** Set while a transaction may be rolled back. */
  undo: StreamNodesUndo | undefined = undefined;
  /** Set while the stream is copied to another group. */
  listener: NodeListener | undefined = undefined;
  /** The sum of `used` over all nodes. Whoever appends to a node adds to it. */
  usedBytes = 0;
  #namesBytes = 0;

  /** Approximate size in bytes. */
  get memory(): number {
    return this.count * NODE_OVERHEAD_BYTES + this.usedBytes + this.#namesBytes;
  }

  toArray(): StreamNode[] {
    return this.#nodes.filter((node) => node !== undefined);
  }

  /** Number of the first node, if there is one. */
  get start(): number {
    return this.#head;
  }

  /** One more than the number of the last node. */
  get end(): number {
    return this.#nodes.length;
  }

  get count(): number {
    return this.#nodes.length - this.#head;
  }

  /** Node `i`, from `start` to `end` - 1, for reading. */
  at(i: number): StreamNode {
    // Every place from `#head` on has a node.
    return this.#nodes[i] as StreamNode;
  }

  /** Node `i`, for writing. */
  edit(i: number): StreamNode {
    const node = this.at(i);
    this.parts?.before(node.part);
    this.undo?.beforeEdit(node);
    return node;
  }

  /** Number of the last node that starts at or before an id; less than `start` if there is none. */
  of(ms: Uint64, seq: Uint64): number {
    want(ms, seq);
    return this.#firsts.count() - 1;
  }

  /** Number of the node that starts at exactly this id; -1 if there is none. */
  startingAt(ms: Uint64, seq: Uint64): number {
    let low = this.start;
    let high = this.end;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const { firstMs, firstSeq } = this.at(middle);
      const order = compareParts(firstMs, firstSeq, ms, seq);
      if (order === 0) return middle;
      if (order < 0) low = middle + 1;
      else high = middle;
    }
    return -1;
  }

  /** Appends a node. */
  push(node: StreamNode): void {
    this.parts?.add(node);
    this.undo?.beforeAdd(node);
    this.usedBytes += node.used;
    this.#namesBytes += namesMemory(this.#nodes.at(-1), node);
    this.#nodes.push(node);
    this.#firsts.insert(this.#firsts.length, want(node.firstMs, node.firstSeq), 0);
  }

  /** Removes node `i`, which must not change afterwards. */
  remove(i: number): void {
    const node = this.at(i);
    this.parts?.remove(node);
    this.undo?.beforeRemove(node);
    this.usedBytes -= node.used;
    const previous = i === 0 ? undefined : this.#nodes[i - 1];
    this.listener?.beforeRemove(node, previous);
    const next = this.#nodes[i + 1];
    this.#namesBytes +=
      namesMemory(previous, next) - namesMemory(previous, node) - namesMemory(node, next);
    if (i !== this.#head) {
      this.#nodes.splice(i, 1);
      this.#firsts.remove(i, 1);
      return;
    }
    this.#nodes[this.#head++] = undefined;
    // After XSETID, an emptied stream may go on with ids below those of its removed nodes.
    if (this.count === 0 || (this.#head >= EMPTY_PLACES && this.#head * 2 >= this.#nodes.length)) {
      this.#nodes = this.#nodes.slice(this.#head);
      this.#firsts.remove(0, this.#head);
      this.#head = 0;
    }
  }
}

/** Memory of a node's field names: none if it can share those of the node before it. */
function namesMemory(previous: StreamNode | undefined, node: StreamNode | undefined): number {
  if (node === undefined) return 0;
  const { names } = node;
  const isShared =
    previous?.names.length === names.length && names.every((name, i) => name === previous.names[i]);
  return isShared ? 0 : names.length * REFERENCE_BYTES + stringsMemory(names);
}
