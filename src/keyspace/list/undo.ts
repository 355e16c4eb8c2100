import type { UndoLog } from '../undo/undoable.ts';
import type { ListNode } from './node.ts';
import type { Ring } from './ring.ts';

const REFERENCE_BYTES = 8;

/** Records changes to the nodes of a long list, from which the earlier nodes can be rebuilt. */
export class NodesUndo {
  readonly #log: UndoLog;
  readonly #current: Ring<ListNode>;
  /** Each edited node as it was; null for one that was added. */
  readonly #originals: Map<ListNode, ListNode | null> = new Map();
  #rewound: Ring<ListNode> | undefined = undefined;

  constructor(log: UndoLog, current: Ring<ListNode>) {
    this.#log = log;
    this.#current = current;
  }

  /** A rollback works on a copy: a snapshot being written may still need the list as it is. */
  get #ring(): Ring<ListNode> {
    this.#rewound ??= this.#current.copy();
    return this.#rewound;
  }

  beforeEdit(node: ListNode): void {
    if (this.#originals.has(node)) return;
    this.#originals.set(node, node.copy());
    this.#log.retain(node.copyMemory);
  }

  beforeInsert(i: number, node: ListNode): void {
    this.#originals.set(node, null);
    this.#log.record(0, () => this.#ring.remove(i));
  }

  beforeRemove(i: number, node: ListNode): void {
    this.#log.record(this.#original(node).memory, () => this.#ring.insert(i, node));
  }

  beforeReorder(): void {
    const ring = this.#current.copy();
    this.#log.record(ring.size * REFERENCE_BYTES, () => {
      this.#rewound = ring;
    });
  }

  /** The list has dropped all its nodes at once, which take `bytes`. */
  abandoned(bytes: number): void {
    this.#log.retain(bytes);
  }

  /** Copies of the nodes as they were, once the log is undone. */
  restore(): ListNode[] {
    return this.#ring.toArray().map((node) => this.#original(node).copy());
  }

  #original(node: ListNode): ListNode {
    return this.#originals.get(node) ?? node;
  }
}
