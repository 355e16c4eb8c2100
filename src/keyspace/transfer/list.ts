import { Quicklist } from '../list/quicklist.ts';
import { Ring } from '../list/ring.ts';
import { ListValue } from '../list/value.ts';
import type { ByteReader } from '../snapshot/byte-reader.ts';
import type { Value } from '../value.ts';
import type { ListListener } from './listeners.ts';
import { demand, MAX_CHANGE_BYTES, MAX_CHANGES, type PatchWriter, type Sender } from './patch.ts';

/** Operations. These numbers are in logs forever. */
const PUSH_HEAD = 1;
const PUSH_TAIL = 2;
const TRIM = 3;
const INSERT = 4;
const REPLACE = 5;
const REMOVE = 6;

/** Cost besides bytes: of a push; of an edit, which rebuilds a node; of each node on the way there. */
const PUSH_COST = 24;
const EDIT_COST = 1024;
const NODE_COST = 0.25;
/** Elements looked up at once. */
const BATCH = 1024;

interface Edit {
  readonly operation: typeof INSERT | typeof REPLACE | typeof REMOVE;
  readonly at: number;
  readonly element: string;
}

/**
 * The target has a window of the list, which grows until it is the whole. Pushes land outside it and
 * pops are only counted, so a queue needs no memory here. Edits inside the window are repeated.
 */
export class ListSender implements Sender, ListListener {
  readonly #list: ListValue;
  readonly #body: Quicklist | undefined;
  /** A short list has no listener: it is compared with these, and sent again if it has changed. */
  readonly #short: readonly string[];
  /** The window, as the target has it after the edits and then the trim. */
  #start = 0;
  #length = 0;
  #edits: Ring<Edit> = new Ring<Edit>([]);
  #editBytes = 0;
  #trimHead = 0;
  #trimTail = 0;

  constructor(list: ListValue) {
    this.#list = list;
    this.#body = list.body instanceof Quicklist ? list.body : undefined;
    this.#short = this.#body === undefined ? list.range(0, list.size) : [];
    if (this.#body !== undefined) this.#body.listener = this;
  }

  get isValid(): boolean {
    const { body, size } = this.#list;
    if (body instanceof Quicklist) return body.listener === this;
    if (this.#body !== undefined || size !== this.#short.length) return false;
    return this.#list.range(0, size).every((element, i) => element === this.#short[i]);
  }

  get backlog(): number {
    const { size } = this.#list;
    const unsent = (size - this.#length) * (PUSH_COST + this.#list.memory() / Math.max(1, size));
    const trim = this.#trimHead + this.#trimTail > 0 ? EDIT_COST : 0;
    return Math.ceil(unsent + trim + this.#edits.size * this.#editCost + this.#editBytes);
  }

  get #editCost(): number {
    return EDIT_COST + this.#list.nodes * NODE_COST;
  }

  inserted(at: number, element: string): void {
    if (at >= this.#start + this.#length) return;
    if (at <= this.#start) {
      this.#start++;
    } else {
      this.#note(INSERT, at, element);
      this.#length++;
    }
  }

  replaced(at: number, element: string): void {
    if (at >= this.#start && at < this.#start + this.#length) this.#note(REPLACE, at, element);
  }

  removed(at: number, count: number): void {
    const end = this.#start + this.#length;
    const inside = Math.max(0, Math.min(at + count, end) - Math.max(at, this.#start));
    if (at <= this.#start) this.#trimHead += inside;
    else if (at + count >= end) this.#trimTail += inside;
    else if (inside > 0) this.#note(REMOVE, at, '');
    this.#length -= inside;
    if (this.#length === 0) this.#start = 0;
    else if (at < this.#start) this.#start = Math.max(at, this.#start - count);
  }

  write(patch: PatchWriter): void {
    if (this.#writeEdits(patch) && this.#writeTrim(patch) && this.#growTail(patch)) {
      this.#growHead(patch);
    }
  }

  close(): void {
    if (this.#body?.listener === this) this.#body.listener = undefined;
    this.#edits = new Ring<Edit>([]);
  }

  #note(operation: Edit['operation'], at: number, element: string): void {
    this.#edits.pushTail({ operation, at: at - this.#start + this.#trimHead, element });
    this.#editBytes += element.length;
    if (this.#edits.size > MAX_CHANGES || this.#editBytes > MAX_CHANGE_BYTES) this.close();
  }

  #writeEdits(patch: PatchWriter): boolean {
    while (this.#edits.size > 0) {
      const { operation, at, element } = this.#edits.at(0);
      if (!patch.begin(operation, this.#editCost + element.length)) return false;
      patch.into.varint(at);
      if (operation !== REMOVE) patch.into.text(element);
      this.#edits.popHead();
      this.#editBytes -= element.length;
    }
    return true;
  }

  #writeTrim(patch: PatchWriter): boolean {
    if (this.#trimHead + this.#trimTail === 0) return true;
    if (!patch.begin(TRIM, PUSH_COST)) return false;
    patch.into.varint(this.#trimHead);
    patch.into.varint(this.#trimTail);
    this.#trimHead = 0;
    this.#trimTail = 0;
    return true;
  }

  #growTail(patch: PatchWriter): boolean {
    const { size } = this.#list;
    for (let from = this.#start + this.#length; from < size; from += BATCH) {
      for (const element of this.#list.range(from, Math.min(size, from + BATCH))) {
        if (!patch.begin(PUSH_TAIL, PUSH_COST + element.length)) return false;
        patch.into.text(element);
        this.#length++;
      }
    }
    return true;
  }

  #growHead(patch: PatchWriter): void {
    while (this.#start > 0) {
      const elements = this.#list.range(Math.max(0, this.#start - BATCH), this.#start);
      for (const element of elements.reverse()) {
        if (!patch.begin(PUSH_HEAD, PUSH_COST + element.length)) return;
        patch.into.text(element);
        this.#start--;
        this.#length++;
      }
    }
  }
}

export function patchList(old: Value | undefined, from: ByteReader): Value {
  const list = old ?? new ListValue();
  demand(list instanceof ListValue, 'the key has no list');
  while (from.remaining > 0) {
    const operation = from.byte();
    if (operation === PUSH_HEAD || operation === PUSH_TAIL) {
      list.push(operation === PUSH_HEAD ? 'head' : 'tail', [from.text()]);
    } else if (operation === TRIM) {
      const head = from.varint();
      const end = list.size - from.varint();
      demand(head <= end, 'a trim of more than the list');
      list.keep(head, end);
    } else {
      edit(list, operation, from);
    }
  }
  return list;
}

function edit(list: ListValue, operation: number, from: ByteReader): void {
  const at = from.varint();
  demand(at < list.size, 'an edit outside the list');
  if (operation === INSERT) {
    list.insert(at, from.text(), 'before');
  } else if (operation === REPLACE) {
    list.set(at, from.text());
  } else {
    demand(operation === REMOVE, 'an unknown operation');
    list.removeAt(at);
  }
}
