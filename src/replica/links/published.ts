import { asLogIndex, type LogIndex } from '../../base/ids.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import type { Message } from '../../keyspace/outbox.ts';
import {
  FRAME_MESSAGE_STATE,
  FRAME_PUBLISHED,
  FRAME_SUBSCRIBERS,
  type Frame,
  frameHead,
  numbersFrame,
  readNumbers,
} from './frame.ts';
import type { PeerLink } from './peer-link.ts';

/** Names of about this length go into one frame. */
const PORTION_CHARS: number = 1024 * 1024;
const KINDS: readonly Message['kind'][] = ['channel', 'shard'];

/** What clients of a node have subscribed to: kind, name, number of clients. */
export interface SubscriberReport {
  /** It has everything, not only what has changed. */
  readonly isWhole: boolean;
  readonly counts: readonly (readonly [kind: string, name: string, count: number])[];
}

/** Added to the kind, from feature level 3 on. */
const FOR_MAIN_PORT = 2;

/** Of a message: its kind, and the entry that it comes after. */
const HEAD_BYTES = 9;

/** Added to the kind, from feature level 4 on: the message's id follows the head. */
const HAS_ID = 4;
const ID_BYTES = 16;

/** A leader numbers the messages that it publishes without an entry, from 1 in each term. */
export type MessageId = readonly [term: number, number: number];

/** A message without an entry. */
export interface DirectMessage {
  readonly message: Message;
  /** What this entry has published comes first. */
  readonly after: LogIndex;
  /** Null below feature level 4. */
  readonly id: MessageId | null;
}

/** What a leader and a follower tell each other whenever it changes. */
export interface MessageState {
  readonly term: number;
  /** The latest message without an entry that the sender knows of. */
  readonly latest: MessageId;
  /** A follower numbers its requests, and the leader names the one that it answers. */
  readonly serial: number;
  /** A follower asks that messages go through the log. A leader says that they do. */
  readonly usesLog: boolean;
}

export function messageStateFrame({ term, latest, serial, usesLog }: MessageState): Buffer {
  return numbersFrame(FRAME_MESSAGE_STATE, [term, ...latest, serial, Number(usesLog)]);
}

/** Null: no other node sends this. */
export function readMessageState({ header }: Frame): MessageState | null {
  const [term = 0, latestTerm = 0, number = 0, serial = 0, usesLog] = readNumbers(header);
  if (usesLog === undefined) return null;
  return { term, latest: [latestTerm, number], serial, usesLog: usesLog === 1 };
}

/** A message for the subscribers of other nodes, as it goes over their links. */
export function messageFrame(
  { kind, channel, text, isForMainPort }: Message,
  after: LogIndex,
  id: MessageId | null = null,
): readonly Uint8Array[] {
  const channelAt = HEAD_BYTES + (id === null ? 0 : ID_BYTES);
  const header = Buffer.alloc(channelAt + channel.length);
  header[0] =
    KINDS.indexOf(kind) + (isForMainPort === true ? FOR_MAIN_PORT : 0) + (id === null ? 0 : HAS_ID);
  header.writeDoubleLE(after, 1);
  if (id !== null) header.writeDoubleLE(id[1], header.writeDoubleLE(id[0], HEAD_BYTES));
  header.latin1Write(channel, channelAt);
  const body = typeof text === 'string' ? Buffer.from(text, 'latin1') : text;
  return [frameHead(FRAME_PUBLISHED, header, body.length), body];
}

/** Null: no other node sends this. */
export function readMessageFrame({ header, body }: Frame): DirectMessage | null {
  const first = header[0] ?? 0;
  const kind = KINDS[first & ~(FOR_MAIN_PORT | HAS_ID)];
  const hasId = (first & HAS_ID) !== 0;
  const channelAt = HEAD_BYTES + (hasId ? ID_BYTES : 0);
  if (kind === undefined || header.length < channelAt) return null;
  const message = {
    kind,
    channel: header.latin1Slice(channelAt),
    text: body,
    isForMainPort: (first & FOR_MAIN_PORT) !== 0,
  };
  const id: MessageId | null = hasId
    ? [header.readDoubleLE(HEAD_BYTES), header.readDoubleLE(HEAD_BYTES + ID_BYTES / 2)]
    : null;
  return { message, after: asLogIndex(header.readDoubleLE(1)), id };
}

export function sendSubscribers(link: PeerLink, report: SubscriberReport): void {
  if (link.connected) for (const frame of subscriberFrames(report)) link.send([frame]);
}

export function* subscriberFrames({ isWhole, counts }: SubscriberReport): Iterable<Uint8Array> {
  let at = 0;
  do {
    const from = at;
    for (let chars = 0; at < counts.length && chars < PORTION_CHARS; at++) {
      chars += counts[at]?.[1].length ?? 0;
    }
    const portion = { isWhole: isWhole && from === 0, counts: counts.slice(from, at) };
    yield frameHead(FRAME_SUBSCRIBERS, Buffer.from(JSON.stringify(portion)), 0);
  } while (at < counts.length);
}

/** Null: no other node sends this. */
export function readSubscribers({ header }: Frame): SubscriberReport | null {
  const report = readPeerJson<SubscriberReport>('subscribers', header.toString('utf8'));
  return report instanceof Malformed ? null : report;
}
