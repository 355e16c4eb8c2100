import { copyBytes, putVarint, type StreamFields, varintBytes } from './fields.ts';
import { compareParts, differenceOf, type StreamId, type Uint64 } from './id.ts';
import { nodeBytes, type StreamLimits } from './limits.ts';
import { EMPTY_LISTPACK_BYTES, integerBytes, textBytes } from './listpack.ts';

/**
 * Flags in the first byte of an entry: it is deleted; its names are those of the node and left out;
 * its names are those of the first entry but included.
 */
export const DEAD = 1;
export const SAME_NAMES = 2;
export const REPEATED_NAMES = 4;

/** Room for what comes before the body of an entry: the flags, its id, and the body's length. */
const HEADER_BYTES = 26;
const MIN_CAPACITY = 64;
const MAX_CAPACITY = 8192;
/** Names with more bytes in total are not kept as strings. */
const MAX_NAMES_BYTES = 4096;
/** A full node frees its unused memory if it is more than this. */
const SPARE_BYTES = 64;

/** Approximate memory of a node besides its bytes: the object, its buffer and its numbers. */
export const NODE_OVERHEAD_BYTES = 400;

const NO_NAMES: readonly string[] = [];

/** What a snapshot holds of a node. */
export interface SavedNode {
  readonly first: StreamId;
  readonly names: readonly string[];
  readonly listpackBytes: number;
  readonly bytes: Uint8Array;
}

/**
 * Some entries ({@link StreamLimits}), one after another in contiguous memory. Each is: flags; its
 * time minus that of the node's first entry; its sequence number; the length of what follows; the
 * number of pairs and the names and values, or only the values if its names are those of the node's
 * first entry. Numbers and lengths are varints.
 *
 * A deleted entry keeps its place until all entries of its node are deleted. Written bytes never
 * change, except flags, so replies may refer to them.
 */
export class StreamNode {
  /** Its part number in snapshots of the stream, while that has parts. */
  part = 0;
  readonly firstMs: Uint64;
  readonly firstSeq: Uint64;
  /** Id and position of the last entry, deleted or not. */
  lastMs: Uint64;
  lastSeq: Uint64;
  lastAt = 0;
  /** Field names of the first entry, unless they are long. Nodes with equal names share one array. */
  readonly names: readonly string[];
  live = 0;
  dead = 0;
  /** Bytes of the listpack that Redis would have here. */
  listpackBytes: number;
  /** Its length is the capacity. */
  bytes: Buffer;
  used = 0;

  private constructor(first: StreamId, names: readonly string[], bytes: Buffer) {
    this.firstMs = first.ms;
    this.firstSeq = first.seq;
    this.lastMs = first.ms;
    this.lastSeq = first.seq;
    this.names = names;
    this.bytes = bytes;
    this.listpackBytes = EMPTY_LISTPACK_BYTES;
  }

  /** A node for an entry with this id and these fields, which the caller must still add. */
  static open(id: StreamId, fields: StreamFields, previous: StreamNode | undefined): StreamNode {
    const capacity = Math.max(MIN_CAPACITY, Math.min(previous?.used ?? 0, MAX_CAPACITY));
    const names = namesFor(fields, previous);
    const node = new StreamNode(id, names, Buffer.allocUnsafeSlow(capacity));
    // Redis starts with the numbers of entries, deleted ones and fields, then the names and a zero.
    let size = EMPTY_LISTPACK_BYTES + 3 * integerBytes(0) + integerBytes(fields.count);
    let at = 0;
    for (let i = 0; i < 2 * fields.count; i++) {
      const start = textStart(fields.bytes, at);
      at = start + textLength(fields.bytes, at);
      if (i % 2 === 0) size += textBytes(fields.bytes, start, at);
    }
    node.listpackBytes = size;
    return node;
  }

  static restore(saved: SavedNode): StreamNode {
    const { first, names } = saved;
    const bytes = Buffer.allocUnsafeSlow(saved.bytes.length);
    bytes.set(saved.bytes);
    const node = new StreamNode(first, names.length === 0 ? NO_NAMES : names, bytes);
    node.listpackBytes = saved.listpackBytes;
    node.used = bytes.length;
    return node;
  }

  /** Approximate size in bytes, without the names. */
  get memory(): number {
    return NODE_OVERHEAD_BYTES + this.used;
  }

  /** The bytes are the node's own, valid until the next change. */
  save(): SavedNode {
    const { names, listpackBytes } = this;
    const first = { ms: this.firstMs, seq: this.firstSeq };
    return { first, names, listpackBytes, bytes: this.bytes.subarray(0, this.used) };
  }

  copy(): StreamNode {
    const copy = StreamNode.restore(this.save());
    copy.lastMs = this.lastMs;
    copy.lastSeq = this.lastSeq;
    copy.lastAt = this.lastAt;
    copy.live = this.live;
    copy.dead = this.dead;
    return copy;
  }

  /** Whether another entry with these fields belongs in this node, by Redis's rule. */
  accepts(fields: StreamFields, limits: StreamLimits): boolean {
    if (this.listpackBytes + fields.payload >= nodeBytes(limits)) return false;
    return limits.entries === 0 || this.live + this.dead < limits.entries;
  }

  /** Adds an entry. Its id must be above all ids here. */
  append(ms: Uint64, seq: Uint64, fields: StreamFields): void {
    const same = areNames(this.names, fields);
    const known = same || this.#repeatsNames(fields);
    const { count, bytes: source } = fields;
    let body = same ? 0 : varintBytes(count) + fields.used;
    let size = known ? 0 : integerBytes(count);
    for (let i = 0, at = 0; i < 2 * count; i++) {
      const start = textStart(source, at);
      const end = start + textLength(source, at);
      if (!known || i % 2 === 1) size += textBytes(source, start, end);
      if (same && i % 2 === 1) body += end - at;
      at = end;
    }
    this.#makeRoom(HEADER_BYTES + body);
    const elapsed = differenceOf(ms, this.firstMs);
    const { bytes } = this;
    this.lastAt = this.used;
    bytes[this.lastAt] = same ? SAME_NAMES : known ? REPEATED_NAMES : 0;
    let at = putVarint(bytes, this.lastAt + 1, elapsed);
    at = putVarint(bytes, at, seq);
    at = putVarint(bytes, at, body);
    if (same) {
      at = putValues(fields, bytes, at);
    } else {
      at = putVarint(bytes, at, count);
      copyBytes(source, 0, fields.used, bytes, at);
      at += fields.used;
    }
    this.used = at;
    // Redis stores the flags and the two parts of the id before these, and the number of elements after.
    size +=
      integerBytes(0) + integerBytes(elapsed) + integerBytes(differenceOf(seq, this.firstSeq));
    this.listpackBytes += size + integerBytes(known ? count + 3 : 2 * count + 4);
    this.lastMs = ms;
    this.lastSeq = seq;
    this.#count(this.live + 1, this.dead);
  }

  /** Adds entries as another node stores them. The caller must count them. */
  extend(entries: Uint8Array): void {
    this.#makeRoom(entries.length);
    this.bytes.set(entries, this.used);
    this.used += entries.length;
  }

  /** Marks the entry at `at` as deleted, which it must not be yet. */
  kill(at: number): void {
    this.bytes[at] = (this.bytes[at] as number) | DEAD;
    this.#count(this.live - 1, this.dead + 1);
  }

  /** Redis stores both numbers in the listpack, where larger ones take more bytes. */
  #count(live: number, dead: number): void {
    this.listpackBytes += integerBytes(live) - integerBytes(this.live);
    this.listpackBytes += integerBytes(dead) - integerBytes(this.dead);
    this.live = live;
    this.dead = dead;
  }

  /** Frees unused memory, because more entries are unlikely. */
  close(): void {
    if (this.bytes.length - this.used <= SPARE_BYTES) return;
    const bytes = Buffer.allocUnsafeSlow(this.used);
    this.bytes.copy(bytes, 0, 0, this.used);
    this.bytes = bytes;
  }

  endsBefore(id: StreamId): boolean {
    return compareParts(this.lastMs, this.lastSeq, id.ms, id.seq) < 0;
  }

  #makeRoom(size: number): void {
    const needed = this.used + size;
    if (needed <= this.bytes.length) return;
    const bytes = Buffer.allocUnsafeSlow(Math.max(needed, this.bytes.length * 2));
    this.bytes.copy(bytes, 0, 0, this.used);
    this.bytes = bytes;
  }

  /** For long names: whether they are those of the first entry, or there is no entry yet. */
  #repeatsNames(fields: StreamFields): boolean {
    if (this.names.length > 0) return false;
    return this.used === 0 || startsWithNames(this.bytes, fields);
  }
}

/** Length of the text whose length is stored at `at`. */
export function textLength(bytes: Uint8Array, at: number): number {
  let byte = bytes[at] as number;
  if (byte < 128) return byte;
  let value = byte & 127;
  for (let next = at + 1, scale = 128; byte >= 128; next++, scale *= 128) {
    byte = bytes[next] as number;
    value += (byte & 127) * scale;
  }
  return value;
}

/** Where the text itself starts. */
export function textStart(bytes: Uint8Array, at: number): number {
  let start = at;
  while ((bytes[start] as number) >= 128) start++;
  return start + 1;
}

function areNames(names: readonly string[], fields: StreamFields): boolean {
  if (names.length !== fields.count) return false;
  const { bytes } = fields;
  let at = 0;
  for (const name of names) {
    const start = textStart(bytes, at);
    const length = textLength(bytes, at);
    if (length !== name.length) return false;
    for (let i = 0; i < length; i++) {
      if (bytes[start + i] !== name.charCodeAt(i)) return false;
    }
    const value = start + length;
    at = textStart(bytes, value) + textLength(bytes, value);
  }
  return true;
}

/** Whether the first entry in `node`, which includes its names, has those of `fields`. */
function startsWithNames(node: Buffer, fields: StreamFields): boolean {
  // After the flags come the two parts of the id and the length of the body.
  let at = textStart(node, textStart(node, textStart(node, 1)));
  if (textLength(node, at) !== fields.count) return false;
  at = textStart(node, at);
  const { bytes } = fields;
  for (let i = 0, from = 0; i < 2 * fields.count; i++) {
    const end = textStart(node, at) + textLength(node, at);
    const to = textStart(bytes, from) + textLength(bytes, from);
    if (i % 2 === 0 && node.compare(bytes, from, to, at, end) !== 0) return false;
    at = end;
    from = to;
  }
  return true;
}

/** The names for a new node. Long ones are kept in the entries alone, as such a node rarely has two. */
function namesFor(fields: StreamFields, previous: StreamNode | undefined): readonly string[] {
  if (previous !== undefined && areNames(previous.names, fields)) return previous.names;
  const { bytes } = fields;
  const names: string[] = [];
  let total = 0;
  for (let i = 0, at = 0; i < fields.count; i++) {
    const start = textStart(bytes, at);
    const end = start + textLength(bytes, at);
    total += end - start;
    if (total > MAX_NAMES_BYTES) return NO_NAMES;
    names.push(bytes.latin1Slice(start, end));
    at = textStart(bytes, end) + textLength(bytes, end);
  }
  return names;
}

/** Writes the values without the names, each preceded by its length. */
function putValues(fields: StreamFields, target: Buffer, at: number): number {
  const { bytes } = fields;
  let to = at;
  for (let i = 0, from = 0; i < fields.count; i++) {
    const value = textStart(bytes, from) + textLength(bytes, from);
    const end = textStart(bytes, value) + textLength(bytes, value);
    copyBytes(bytes, value, end, target, to);
    to += end - value;
    from = end;
  }
  return to;
}
