import { asLogIndex, type LogIndex } from '../../base/ids.ts';
import type { Message } from '../../keyspace/outbox.ts';
import { FRAME_PUBLISHED, FRAME_SUBSCRIBERS, type Frame, frameHead } from './frame.ts';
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

/** A message for the subscribers of other nodes, as it goes over their links. */
export function messageFrame(
  { kind, channel, text, isForMainPort }: Message,
  after: LogIndex,
): readonly Uint8Array[] {
  const header = Buffer.alloc(HEAD_BYTES + channel.length);
  header[0] = KINDS.indexOf(kind) + (isForMainPort === true ? FOR_MAIN_PORT : 0);
  header.writeDoubleLE(after, 1);
  header.latin1Write(channel, HEAD_BYTES);
  const body = typeof text === 'string' ? Buffer.from(text, 'latin1') : text;
  return [frameHead(FRAME_PUBLISHED, header, body.length), body];
}

/** Null: no other node sends this. */
export function readMessageFrame({
  header,
  body,
}: Frame): { readonly message: Message; readonly after: LogIndex } | null {
  const first = header[0] ?? 0;
  const kind = KINDS[first & ~FOR_MAIN_PORT];
  if (kind === undefined || header.length < HEAD_BYTES) return null;
  const message = {
    kind,
    channel: header.latin1Slice(HEAD_BYTES),
    text: body,
    isForMainPort: first >= FOR_MAIN_PORT,
  };
  return { message, after: asLogIndex(header.readDoubleLE(1)) };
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
  try {
    const report: SubscriberReport = JSON.parse(header.toString('utf8'));
    return Array.isArray(report.counts) ? report : null;
  } catch {
    return null;
  }
}
