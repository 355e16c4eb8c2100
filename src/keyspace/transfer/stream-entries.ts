import { Ring } from '../list/ring.ts';
import { ByteReader } from '../snapshot/byte-reader.ts';
import { readCount } from '../snapshot/numbered-parts.ts';
import { StreamCursor } from '../stream/cursor.ts';
import type { StreamEntries } from '../stream/entries.ts';
import { compareIds, compareParts, type StreamId } from '../stream/id.ts';
import { DEAD, REPEATED_NAMES, SAME_NAMES, type StreamNode } from '../stream/node.ts';
import type { NodeListener, StreamNodes } from '../stream/nodes.ts';
import { decodeId, encodeId } from '../stream/snapshot-records.ts';
import { demand, MAX_CHANGES, type PatchWriter, type Sender } from './patch.ts';

/** Operations. These numbers are in logs forever. */
export const ADD_NODE = 2;
export const EXTEND_NODE = 3;
export const KILL_ENTRIES = 4;
export const REMOVE_NODE = 5;

/** Cost of an operation on a node besides its bytes, and of each deleted entry. */
const NODE_COST = 256;
const KILL_COST = 8;
const MAX_KILLS_AT_ONCE = 256;
const MAX_UINT64_BYTES = 10;

function firstOf({ firstMs, firstSeq }: StreamNode): StreamId {
  return { ms: firstMs, seq: firstSeq };
}

/**
 * Sends nodes as they are stored, because their borders decide what an approximate trim removes.
 * Entries are only added at the end, so apart from deletions the target has all up to one position.
 */
export class EntriesSender implements Sender, NodeListener {
  readonly #nodes: StreamNodes;
  /** The target's last node, how many of its bytes the target has, and how many of all nodes. */
  #last: StreamNode | undefined = undefined;
  #lastBytes = 0;
  #sentBytes = 0;
  #sentNodes = 0;
  #removed: Ring<StreamId> = new Ring<StreamId>([]);
  /** Positions of entries deleted since they were sent. */
  readonly #killed: Map<StreamNode, number[]> = new Map();
  #kills = 0;

  constructor(nodes: StreamNodes) {
    this.#nodes = nodes;
    nodes.listener = this;
  }

  get isValid(): boolean {
    return this.#nodes.listener === this;
  }

  get backlog(): number {
    const nodes = this.#nodes.count - this.#sentNodes + this.#removed.size + this.#killed.size;
    return this.#nodes.usedBytes - this.#sentBytes + nodes * NODE_COST + this.#kills * KILL_COST;
  }

  beforeKill(node: StreamNode, at: number): void {
    if (at >= this.#sentOf(node)) return;
    const killed = this.#killed.get(node);
    if (killed === undefined) this.#killed.set(node, [at]);
    else killed.push(at);
    if (++this.#kills > MAX_CHANGES) this.close();
  }

  beforeRemove(node: StreamNode, previous: StreamNode | undefined): void {
    const sent = this.#sentOf(node);
    if (sent === 0) return;
    this.#sentBytes -= sent;
    this.#sentNodes--;
    this.#kills -= this.#killed.get(node)?.length ?? 0;
    this.#killed.delete(node);
    if (node === this.#last) {
      this.#last = previous;
      this.#lastBytes = previous?.used ?? 0;
    }
    this.#removed.pushTail(firstOf(node));
    if (this.#removed.size > MAX_CHANGES) this.close();
  }

  write(patch: PatchWriter): void {
    if (!this.#writeRemoved(patch) || !this.#writeKilled(patch)) return;
    const nodes = this.#nodes;
    for (let i = nodes.start + Math.max(0, this.#sentNodes - 1); i < nodes.end; i++) {
      if (!this.#writeRest(nodes.at(i), patch)) return;
    }
  }

  close(): void {
    if (this.isValid) this.#nodes.listener = undefined;
    this.#removed = new Ring<StreamId>([]);
    this.#killed.clear();
  }

  /** How many bytes of a node were sent. */
  #sentOf(node: StreamNode): number {
    const last = this.#last;
    if (last === undefined) return 0;
    if (node === last) return this.#lastBytes;
    return compareParts(node.firstMs, node.firstSeq, last.firstMs, last.firstSeq) < 0
      ? node.used
      : 0;
  }

  #writeRemoved(patch: PatchWriter): boolean {
    while (this.#removed.size > 0) {
      if (!patch.begin(REMOVE_NODE, NODE_COST)) return false;
      encodeId(this.#removed.popHead(), patch.into);
    }
    return true;
  }

  #writeKilled(patch: PatchWriter): boolean {
    for (const [node, killed] of this.#killed) {
      while (killed.length > 0) {
        const count = Math.min(killed.length, MAX_KILLS_AT_ONCE);
        if (!patch.begin(KILL_ENTRIES, NODE_COST + count * KILL_COST)) return false;
        encodeId(firstOf(node), patch.into);
        patch.into.varint(node.listpackBytes);
        patch.into.varint(count);
        for (const at of killed.splice(-count).sort((a, b) => a - b)) patch.into.varint(at);
        this.#kills -= count;
      }
      this.#killed.delete(node);
    }
    return true;
  }

  /** Writes unsent entries of a node. Returns whether none is left. */
  #writeRest(node: StreamNode, patch: PatchWriter): boolean {
    const start = node === this.#last ? this.#lastBytes : 0;
    if (start === node.used) return true;
    const cost = node.names.reduce((sum, name) => sum + name.length + 1, NODE_COST);
    const end = endWithin(node, start, patch.room - cost);
    if (!patch.begin(start === 0 ? ADD_NODE : EXTEND_NODE, cost + end - start)) return false;
    const { into } = patch;
    if (start === 0) {
      encodeId(firstOf(node), into);
      into.varint(node.names.length);
      for (const name of node.names) into.text(name);
      this.#sentNodes++;
    }
    into.varint(node.listpackBytes);
    into.varint(end - start);
    into.raw(node.bytes.subarray(start, end));
    this.#last = node;
    this.#lastBytes = end;
    this.#sentBytes += end - start;
    return end === node.used;
  }
}

/** Where the entries from `start` on end that fit into `room` bytes; at least one. */
function endWithin(node: StreamNode, start: number, room: number): number {
  if (node.used - start <= room) return node.used;
  const cursor = new StreamCursor(node);
  cursor.read(start);
  for (;;) {
    const { end } = cursor;
    if (end === node.used) return end;
    cursor.read(end);
    if (cursor.end - start > room) return end;
  }
}

function lastNode({ nodes }: StreamEntries): StreamNode | undefined {
  return nodes.count === 0 ? undefined : nodes.at(nodes.end - 1);
}

export function addNode(entries: StreamEntries, from: ByteReader): void {
  const last = lastNode(entries);
  const first = decodeId(from);
  demand(last === undefined || compareIds(firstOf(last), first) < 0, 'a node out of order');
  const names = Array.from({ length: readCount(from) }, () => from.text());
  const listpackBytes = from.varint();
  const bytes = readEntries(from, names.length);
  const isShared =
    last?.names.length === names.length && names.every((name, i) => name === last.names[i]);
  last?.close();
  entries.restoreNode({ first, names: isShared ? last.names : names, listpackBytes, bytes });
}

export function extendNode(entries: StreamEntries, from: ByteReader): void {
  const last = lastNode(entries);
  demand(last !== undefined, 'no node to extend');
  const listpackBytes = from.varint();
  entries.extendLast(readEntries(from, last.names.length));
  last.listpackBytes = listpackBytes;
}

export function killEntries(entries: StreamEntries, from: ByteReader): void {
  const i = readNode(entries, from);
  const node = entries.nodes.edit(i);
  const listpackBytes = from.varint();
  const cursor = new StreamCursor(node);
  try {
    for (let left = readCount(from); left > 0; left--) {
      const at = from.varint();
      demand(at >= cursor.end && at < node.used, 'a position out of order');
      while (cursor.end <= at) cursor.read(cursor.end);
      demand(cursor.at === at && !cursor.dead, 'no entry to delete');
      entries.killAt(i, at);
    }
  } finally {
    // Each kill adjusts it, and might leave a negative number, which no snapshot can hold.
    node.listpackBytes = listpackBytes;
  }
}

export function removeNode(entries: StreamEntries, from: ByteReader): void {
  entries.removeNode(readNode(entries, from));
}

function readNode({ nodes }: StreamEntries, from: ByteReader): number {
  const { ms, seq } = decodeId(from);
  const i = nodes.startingAt(ms, seq);
  demand(i !== -1, 'no such node');
  return i;
}

/** Entries of a node with so many names. Checked here, because those who read a node trust it. */
function readEntries(from: ByteReader, names: number): Buffer {
  const bytes = from.raw(from.varint());
  const entries = new ByteReader(bytes);
  do {
    const flags = entries.byte();
    demand(flags <= (DEAD | SAME_NAMES | REPEATED_NAMES), 'unknown flags');
    skipUint64(entries);
    skipUint64(entries);
    const length = entries.varint();
    const after = entries.remaining - length;
    const texts = (flags & SAME_NAMES) !== 0 ? names : 2 * entries.varint();
    for (let i = 0; i < texts; i++) entries.span();
    demand(texts > 0 && entries.remaining === after, 'an entry of another length');
  } while (entries.remaining > 0);
  return bytes;
}

function skipUint64(from: ByteReader): void {
  for (let bytes = 1; from.byte() >= 0x80; bytes++) {
    demand(bytes < MAX_UINT64_BYTES, 'a number is too long');
  }
}
