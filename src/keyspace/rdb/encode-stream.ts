import { StreamCursor } from '../stream/cursor.ts';
import { type ConsumerGroup, UNKNOWN_READ } from '../stream/group.ts';
import { canonical, differenceOf, MAX_UINT64, type StreamId } from '../stream/id.ts';
import {
  DEAD,
  REPEATED_NAMES,
  SAME_NAMES,
  type SavedNode,
  StreamNode,
  textLength,
  textStart,
} from '../stream/node.ts';
import { encodeProducers } from '../stream/producers-rdb.ts';
import type { Stream } from '../stream/stream.ts';
import { ListpackWriter } from './listpack-writer.ts';
import { packId } from './packed-id.ts';
import type { Writer } from './writer.ts';

/**
 * That of Redis 7.0, of 7.2, which has consumers' active times, or of 8.8, which has released entries
 * and producers.
 */
type WrittenForm = 2 | 3 | 5;

export function encodeStream(stream: Stream, form: WrittenForm, writer: Writer): void {
  writer.length(stream.entries.nodeCount);
  stream.entries.forEachNode((saved) => encodeStreamNode(saved, writer));
  encodeStreamEnd(stream, form, writer);
}

export function encodeStreamNode(saved: SavedNode, writer: Writer): void {
  writer.bytes(packId(saved.first));
  writer.bytes(encodeNode(saved));
}

/** What follows the nodes. */
export function encodeStreamEnd(stream: Stream, form: WrittenForm, writer: Writer): void {
  writer.length(stream.size);
  writeId(stream.lastId, writer);
  writeId(stream.entries.first, writer);
  writeId(stream.maxDeletedId, writer);
  writer.length(stream.entriesAdded);
  writer.length(stream.groups.length);
  for (const group of stream.groups) encodeGroup(group, form, writer);
  if (form === 5) encodeProducers(stream.producers, writer);
}

function encodeNode(saved: SavedNode): Buffer {
  const node = StreamNode.restore(saved);
  const cursor = new StreamCursor(node);
  let live = 0;
  let dead = 0;
  for (let at = 0; at < node.used; at = cursor.end) {
    cursor.read(at);
    if (cursor.dead) dead++;
    else live++;
  }
  const listpack = new ListpackWriter(saved.listpackBytes);
  listpack.integer(live);
  listpack.integer(dead);
  const names = node.names.length > 0 ? node.names : namesOfFirst(cursor);
  listpack.integer(names.length);
  for (const name of names) {
    const bytes = Buffer.from(name, 'latin1');
    listpack.text(bytes, 0, bytes.length);
  }
  listpack.integer(0);
  for (let at = 0; at < node.used; at = cursor.end) {
    cursor.read(at);
    encodeEntry(cursor, saved.first, listpack);
  }
  return listpack.finish();
}

/** The names of the first entry, for a node that does not keep them because they are long. */
function namesOfFirst(cursor: StreamCursor): string[] {
  cursor.read(0);
  const names = cursor.fields().filter((_part, i) => i % 2 === 0);
  return names.map((name) => (typeof name === 'string' ? name : Buffer.from(name).latin1Slice()));
}

function encodeEntry(cursor: StreamCursor, first: StreamId, listpack: ListpackWriter): void {
  const { bytes, names } = cursor.node;
  const flags = bytes[cursor.at] as number;
  // Redis stores equal names once, even where every entry here repeats them.
  const repeats = (flags & REPEATED_NAMES) !== 0;
  const same = repeats || (flags & SAME_NAMES) !== 0;
  listpack.integer((flags & DEAD) | (same ? SAME_NAMES : 0));
  listpack.integer(signed(differenceOf(cursor.ms, first.ms)));
  listpack.integer(signed(differenceOf(cursor.seq, first.seq)));
  // After the flags come the two parts of the id and the length of the body.
  let at = textStart(bytes, textStart(bytes, textStart(bytes, cursor.at + 1)));
  let pairs = names.length;
  if (repeats || !same) {
    pairs = textLength(bytes, at);
    at = textStart(bytes, at);
  }
  if (!same) listpack.integer(pairs);
  const step = same && !repeats ? 1 : 2;
  for (let i = 0; i < step * pairs; i++) {
    const start = textStart(bytes, at);
    const end = start + textLength(bytes, at);
    if (!repeats || i % 2 === 1) listpack.text(bytes, start, end);
    at = end;
  }
  listpack.integer(same ? pairs + 3 : 2 * pairs + 4);
}

/** An unsigned 64-bit difference, reinterpreted as signed. */
function signed(difference: number | bigint): number | bigint {
  return typeof difference === 'number' ? difference : canonical(BigInt.asIntN(64, difference));
}

function encodeGroup(group: ConsumerGroup, form: WrittenForm, writer: Writer): void {
  writer.text(group.name);
  writeId(group.lastId, writer);
  writer.length(group.entriesRead === UNKNOWN_READ ? MAX_UINT64 : group.entriesRead);
  writer.length(group.pending.size);
  group.forEachPending((id, { time, count, released }) => {
    writer.rawBytes(packId(id));
    writer.int64(form === 5 ? time : (released ?? time));
    writer.length(count);
    return true;
  });
  const released = group.releasedIds();
  // In older forms the consumer "" stands in as their owner.
  const adopted = form === 5 ? [] : released;
  const needsStandIn = adopted.length > 0 && group.consumer('') === undefined;
  const consumers = needsStandIn ? [group.nobody, ...group.consumers] : group.consumers;
  writer.length(consumers.length);
  for (const consumer of consumers) {
    writer.text(consumer.name);
    writer.int64(consumer.seenTime);
    if (form >= 3) writer.int64(consumer.activeTime);
    const more = consumer.name === '' && !needsStandIn ? adopted : [];
    writer.length(consumer.pending.size + more.length);
    consumer.forEachPending((id) => {
      writer.rawBytes(packId(id));
      return true;
    });
    for (const id of more) writer.rawBytes(packId(id));
  }
  if (form !== 5) return;
  writer.length(released.length);
  for (const id of released) writer.rawBytes(packId(id));
}

function writeId(id: StreamId, writer: Writer): void {
  writer.length(id.ms);
  writer.length(id.seq);
}
