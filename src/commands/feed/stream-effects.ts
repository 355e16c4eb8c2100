import type { StreamTrim } from '../../keyspace/stream/entries.ts';
import { compareIds, type StreamId } from '../../keyspace/stream/id.ts';
import { trimLimit } from '../../keyspace/stream/limits.ts';
import type { References } from '../../keyspace/stream/references.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import type { Call } from '../command.ts';
import type { Deletion } from '../stream/references.ts';
import { idReply } from '../stream/replies.ts';
import type { Word } from './effect-writer.ts';
import { GroupChanges, positionOf } from './group-changes.ts';
import { changedProducers } from './producer-notes.ts';

interface Trimming {
  readonly key: string;
  readonly trim: StreamTrim | undefined;
  readonly references: References;
}

function streamAt({ db }: Call, key: string): Stream | undefined {
  const value = db.peek(key);
  return value instanceof Stream ? value : undefined;
}

/** The command changes consumer groups. Returns whether it has changed anything. */
export function groups(call: Call): boolean {
  const request = call.request as { readonly key: string } | { readonly keys: readonly string[] };
  const all: GroupChanges[] = [];
  for (const key of 'keys' in request ? new Set(request.keys) : [request.key]) {
    const stream = streamAt(call, key);
    if (stream !== undefined) all.push(new GroupChanges(key, stream));
  }
  try {
    if (!call.run()) return false;
  } finally {
    for (const changes of all) changes.close();
  }
  for (const changes of all) changes.send(call);
  return true;
}

/** XGROUP CREATE and SETID: servers differ in what they make of a count that is too high. */
export function groupPosition(call: Call): void {
  if (!call.run()) return;
  const { key, group: name } = call.request as { readonly key: string; readonly group: string };
  const group = streamAt(call, key)?.group(name);
  if (group === undefined) call.sendResults();
  else if (call.command.name === 'xgroup|setid')
    call.send(['XGROUP', 'SETID', key, ...positionOf(group)]);
  else call.send(['XGROUP', 'CREATE', key, ...positionOf(group), 'MKSTREAM']);
}

/** XDELEX and XACKDEL. */
export function deletion(call: Call): void {
  const { key, ids } = call.request as Deletion & { readonly key: string };
  const entries = streamAt(call, key)?.entries;
  const present = ids.filter((id) => entries?.find(id) !== undefined);
  if (!groups(call)) return;
  const gone = present.filter((id) => entries?.find(id) === undefined);
  if (gone.length > 0) call.send(['XDEL', key, ...gone.map(idReply)]);
}

/** XADD and XTRIM. */
export function addOrTrim(call: Call): void {
  changedProducers(call, sendEntries);
}

/**
 * An approximate trim depends on a server's nodes, so it becomes an exact one. Returns whether anything
 * has changed.
 */
function sendEntries(call: Call): boolean {
  const { key, trim, references } = call.request as Trimming;
  const adds = call.command.name === 'xadd';
  const old = streamAt(call, key);
  const lastId = old?.lastId;
  const untrimmed = (old?.size ?? 0) + Number(adds);
  const mayLeaveGaps = references === 'acknowledged' && old !== undefined && trim !== undefined;
  const front = mayLeaveGaps ? frontOf(call, old, trim) : [];
  if (!(references === 'delete' ? groups(call) : call.run())) return false;
  const isDuplicate = adds && old !== undefined && old.lastId === lastId;
  if (isDuplicate) return true;
  if (adds) call.send(['XADD', key, call.reply as string, ...fieldsOf(call)]);
  const stream = trim === undefined ? undefined : streamAt(call, key);
  if (stream === undefined || stream.size === untrimmed) return true;
  if (adds && mayLeaveGaps) front.push(stream.lastId);
  const { entries, size } = stream;
  const gaps = front.filter(
    (id) => size > 0 && compareIds(id, entries.first) > 0 && entries.find(id) === undefined,
  );
  if (size + gaps.length < untrimmed) call.send(['XTRIM', key, 'MAXLEN', `${size + gaps.length}`]);
  if (gaps.length > 0) call.send(['XDEL', key, ...gaps.map(idReply)]);
  return true;
}

function fieldsOf(call: Call): Word[] {
  const { count } = (call.request as { readonly fields: { readonly count: number } }).fields;
  const words = call.words();
  const fields: Word[] = [];
  for (let i = words.count - 2 * count; i < words.count; i++) fields.push(words.string(i));
  return fields;
}

/** At least the entries that a trim looks at, even after one more is added. */
function frontOf(call: Call, stream: Stream, { bound, limit }: StreamTrim): StreamId[] {
  const most = limit === 'default' ? trimLimit(call.keyspace.streamLimits) : limit;
  const ids: StreamId[] = [];
  stream.entries.walk(({ id }) => {
    const stays =
      bound.kind === 'max-length'
        ? stream.size - ids.length < bound.maxLength
        : compareIds(id, bound.minId) >= 0;
    return !stays && ids.push(id) !== most;
  });
  return ids;
}
