import type { UndoLog } from '../undo/undoable.ts';
import type { ListNode } from './node.ts';
import { Ring } from './ring.ts';
import { LISTPACK_EMPTY_BYTES, NODE_BYTES } from './size.ts';
import { NodesUndo } from './undo.ts';

/** Snapshots that hold the list by nodes are told of changes in advance. */
export interface ListWatch {
  /** The node with this part number is about to change. */
  before(part: number): void;
  /** A node is about to be inserted at place `i`; {@link add} says which. */
  beforeInsert(i: number): void;
  add(node: ListNode): void;
  /** The node at place `i` is about to be removed; {@link remove} says which. */
  beforeRemove(i: number): void;
  remove(node: ListNode): void;
  beforeReorder(): void;
  /** The list is stored in another form from now on. */
  abandon(): void;
}

/** Nodes that may stay open at each end, so that pushes and pops at a border do not reopen them. */
export const OPEN_NODES = 2;

/** The nodes of a long list, in order. Tells snapshots what is about to change. */
export class ListNodes {
  readonly #ring: Ring<ListNode>;
  /** Set once a snapshot holds the list. */
  parts: ListWatch | undefined = undefined;
  #undo: NodesUndo | undefined = undefined;
  /** The sum of `counted` over all nodes, which is out of date only for those in `#edited`. */
  #memory = 0;
  readonly #edited: ListNode[] = [];

  constructor(nodes: readonly ListNode[]) {
    this.#ring = new Ring(nodes);
    for (const node of nodes) this.#include(node);
  }

  /** Approximate size in bytes. Visits only the nodes that were edited since the last call. */
  memory(): number {
    for (let node = this.#edited.pop(); node !== undefined; node = this.#edited.pop()) {
      if (node.counted === -1) continue;
      this.#exclude(node);
      this.#include(node);
    }
    return this.#memory;
  }

  track(log: UndoLog): NodesUndo {
    this.#undo = new NodesUndo(log, this.#ring);
    return this.#undo;
  }

  untrack(): void {
    this.#undo = undefined;
  }

  abandon(): void {
    this.#undo?.abandoned(this.memory());
    this.untrack();
  }

  get size(): number {
    return this.#ring.size;
  }

  /** Node `i`, for reading. */
  at(i: number): ListNode {
    return this.#ring.at(i);
  }

  /** Node `i`, for writing. */
  edit(i: number): ListNode {
    const node = this.#ring.at(i);
    this.parts?.before(node.part);
    this.#undo?.beforeEdit(node);
    if (this.#edited.at(-1) !== node) this.#edited.push(node);
    return node;
  }

  pushHead(node: ListNode): void {
    this.#beforeInsert(0, node);
    this.#ring.pushHead(node);
  }

  pushTail(node: ListNode): void {
    this.#beforeInsert(this.size, node);
    this.#ring.pushTail(node);
  }

  /** There must be a first node. Like all removed nodes, it is left unchanged. */
  popHead(): void {
    this.#beforeRemove(0);
    this.#ring.popHead();
  }

  /** There must be a last node. */
  popTail(): void {
    this.#beforeRemove(this.size - 1);
    this.#ring.popTail();
  }

  /** Inserts a node before number `i`, or at the end if `i` is the size. */
  insert(i: number, node: ListNode): void {
    this.#beforeInsert(i, node);
    this.#ring.insert(i, node);
  }

  remove(i: number): void {
    this.#beforeRemove(i);
    this.#ring.remove(i);
  }

  /** Removes the empty nodes. */
  dropEmpty(): void {
    const { parts } = this;
    parts?.beforeReorder();
    this.#undo?.beforeReorder();
    this.#ring.retain((node) => {
      if (node.count > 0) return true;
      parts?.remove(node);
      this.#exclude(node);
      return false;
    });
  }

  toArray(): ListNode[] {
    return this.#ring.toArray();
  }

  /** Merges node `i` and its neighbours, two at a time, where both fit into one. */
  mergeAround(i: number): void {
    let centre = i;
    if (this.#merge(centre - 2)) centre--;
    this.#merge(centre + 1);
    if (this.#merge(centre - 1)) centre--;
    this.#merge(centre);
  }

  settleAround(i: number): void {
    for (let k = i - 2; k <= i + 2; k++) this.settle(k);
  }

  /** Closes node `i` if it exists and is far enough from both ends. */
  settle(i: number): void {
    if (i < OPEN_NODES || i >= this.size - OPEN_NODES) return;
    if (this.at(i).canClose) this.edit(i).close();
  }

  /** Merges node `i` with the next one if both fit into one. */
  #merge(i: number): boolean {
    if (i < 0 || i + 1 >= this.size) return false;
    const both = this.at(i).bytes + this.at(i + 1).bytes - LISTPACK_EMPTY_BYTES;
    if (both > NODE_BYTES) return false;
    this.edit(i).absorb(this.edit(i + 1));
    this.remove(i + 1);
    return true;
  }

  #beforeInsert(i: number, node: ListNode): void {
    this.parts?.beforeInsert(i);
    this.parts?.add(node);
    this.#undo?.beforeInsert(i, node);
    this.#include(node);
  }

  #beforeRemove(i: number): void {
    const node = this.at(i);
    this.parts?.beforeRemove(i);
    this.parts?.remove(node);
    this.#undo?.beforeRemove(i, node);
    this.#exclude(node);
  }

  #include(node: ListNode): void {
    node.counted = node.memory;
    this.#memory += node.counted;
  }

  #exclude(node: ListNode): void {
    this.#memory -= node.counted;
    node.counted = -1;
  }
}
