import { LARGE_STRING_BYTES } from '../string/value.ts';
import { canonical, compareParts, type StreamId, sumOf, type Uint64 } from './id.ts';
import { DEAD, SAME_NAMES, type SavedNode, StreamNode, textLength, textStart } from './node.ts';

/** Bytes of a node decoded at once when several entries are read. */
const WINDOW_BYTES = 1024;
/** Below this scale, a number holds a varint exactly. */
const SAFE_SCALE = 2 ** 49;

/** Reads the entries of nodes one at a time. */
export class StreamCursor {
  node: StreamNode;
  /** Position of the entry in its node, and of the next one. */
  at = 0;
  end = 0;
  ms: Uint64 = 0;
  seq: Uint64 = 0;
  /** Whether the entry is deleted. */
  dead = false;
  #same = false;
  /** Where the names and values start or, while reading, what is read next. */
  #body = 0;
  /** The node's bytes from `#textFrom` to `#textTo`, as text. */
  #text = '';
  #textFrom = 0;
  #textTo = 0;
  #decoded = false;

  constructor(node: StreamNode) {
    this.node = node;
  }

  get id(): StreamId {
    return { ms: this.ms, seq: this.seq };
  }

  /** Moves to the entry at `at`. */
  read(at: number): void {
    const flags = this.node.bytes[at] as number;
    this.at = at;
    this.dead = (flags & DEAD) !== 0;
    this.#same = (flags & SAME_NAMES) !== 0;
    this.#body = at + 1;
    const elapsed = this.#number();
    const { firstMs } = this.node;
    this.ms = elapsed === 0 ? firstMs : sumOf(firstMs, elapsed);
    this.seq = this.#number();
    const length = Number(this.#number());
    this.end = this.#body + length;
  }

  /** Continues in another node. */
  enter(node: StreamNode): void {
    if (node === this.node) return;
    this.node = node;
    this.#text = '';
    this.#textFrom = 0;
    this.#textTo = 0;
  }

  /** Number of names and values in the entry. */
  get parts(): number {
    if (this.#same) return 2 * this.node.names.length;
    const start = this.#body;
    const count = Number(this.#number());
    this.#body = start;
    return 2 * count;
  }

  /**
   * The names and values of the entry in turn, as bulk replies. Short ones may be views on a longer
   * text, which they keep alive.
   */
  fields(): (string | Uint8Array)[] {
    const { names } = this.node;
    const start = this.#body;
    const parts: (string | Uint8Array)[] = [];
    if (this.#same) {
      for (const name of names) parts.push(name, this.#part());
    } else {
      const count = Number(this.#number());
      for (let i = 0; i < 2 * count; i++) parts.push(this.#part());
    }
    this.#body = start;
    return parts;
  }

  #part(): string | Uint8Array {
    const { bytes } = this.node;
    const start = textStart(bytes, this.#body);
    const end = start + textLength(bytes, this.#body);
    this.#body = end;
    if (end - start > LARGE_STRING_BYTES) return bytes.subarray(start, end);
    if (start < this.#textFrom || end > this.#textTo) this.#decode(start, end);
    return this.#text.slice(start - this.#textFrom, end - this.#textFrom);
  }

  /** One engine call for a lot of text is cheaper than one for each part. */
  #decode(start: number, end: number): void {
    const wanted = this.#decoded ? start + WINDOW_BYTES : Math.min(this.end, start + WINDOW_BYTES);
    this.#decoded = true;
    this.#textFrom = start;
    this.#textTo = Math.max(end, Math.min(wanted, this.node.used));
    this.#text = this.node.bytes.latin1Slice(start, this.#textTo);
  }

  #number(): Uint64 {
    const { bytes } = this.node;
    const start = this.#body;
    let byte = bytes[start] as number;
    if (byte < 128) {
      this.#body = start + 1;
      return byte;
    }
    let at = start + 1;
    let value = byte & 127;
    for (let scale = 128; byte >= 128; scale *= 128) {
      if (scale >= SAFE_SCALE) return this.#wide();
      byte = bytes[at++] as number;
      value += (byte & 127) * scale;
    }
    this.#body = at;
    return value;
  }

  #wide(): Uint64 {
    const { bytes } = this.node;
    let value = 0n;
    for (let shift = 0n; ; shift += 7n) {
      const byte = bytes[this.#body++] as number;
      value |= BigInt(byte & 127) << shift;
      if (byte < 128) return canonical(value);
    }
  }
}

/** Positions of the live entries before `end` in the cursor's node whose ids are not above `to`. */
export function placesUpTo(cursor: StreamCursor, to: StreamId, end: number): number[] {
  const places: number[] = [];
  for (let at = 0; at < end; at = cursor.end) {
    cursor.read(at);
    // Ids of deleted entries may be out of order: XSETID can set the last id below them.
    if (cursor.dead) continue;
    if (compareParts(cursor.ms, cursor.seq, to.ms, to.seq) > 0) break;
    places.push(at);
  }
  return places;
}

/** Restores a saved node and counts its entries. */
export function restoredNode(saved: SavedNode): StreamNode {
  const node = StreamNode.restore(saved);
  countEntries(node, 0);
  return node;
}

/** Counts the entries from position `from` on, which were added as bytes. */
export function countEntries(node: StreamNode, from: number): void {
  const cursor = new StreamCursor(node);
  for (let at = from; at < node.used; at = cursor.end) {
    cursor.read(at);
    if (cursor.dead) node.dead++;
    else node.live++;
  }
  node.lastAt = cursor.at;
  node.lastMs = cursor.ms;
  node.lastSeq = cursor.seq;
}
