import type { BufferLimits } from '../../../config/settings.ts';

/** Unread bytes that a client may leave before login; it gets no more than this in one turn. */
export const MAX_UNREAD_BEFORE_LOGIN: number = 16 * 1024;
/** Before login, a client that reads so little that the system accepts no more data for it is closed. */
const NOTHING_UNREAD = { hard: 1, soft: 0, seconds: 0 };
/** For those who need not log in: a slow network is no reason to close. */
const LITTLE_UNREAD = { hard: 256 * 1024, soft: 0, seconds: 0 };
/**
 * Bytes a client may send while one of its commands waits for a leader, the log, or its reply. More
 * fills the client's own buffers.
 */
const MAX_WAITING_INPUT_BYTES: number = 1024 * 1024;
/** The same while it only waits for its turn. What has been read runs even if the client then resets. */
const MAX_READ_AHEAD_BYTES: number = 4 * 1024 * 1024;
/** Reading ahead takes at most this part of a client's share of the memory for all clients. */
const READ_AHEAD_PART: number = 1 / 16;
/**
 * Bytes a client may send without reading its replies before the next ones are produced all the
 * same: it may send everything before it reads anything.
 */
export const MAX_UNANSWERED_INPUT_BYTES: number = 64 * 1024 * 1024;

/** Returns how much is read of a client whose commands wait. That must not get it closed or evicted. */
export function inputLimit(isHeld: boolean, queryBufferLimit: number, clientBytes: number): number {
  const most = isHeld
    ? MAX_WAITING_INPUT_BYTES
    : Math.min(MAX_READ_AHEAD_BYTES, clientBytes * READ_AHEAD_PART);
  return Math.min(most, queryBufferLimit / 2);
}

interface Reader {
  readonly subscriptions: object | null;
  readonly port: { readonly answersStrangers: boolean };
}

/** Returns how many bytes of replies a client may leave unread. */
export function outputLimit(
  { subscriptions, port }: Reader,
  isLoggedIn: boolean,
  limits: BufferLimits,
): BufferLimits['normal'] {
  if (!isLoggedIn) return port.answersStrangers ? LITTLE_UNREAD : NOTHING_UNREAD;
  return subscriptions === null ? limits.normal : limits.pubsub;
}
