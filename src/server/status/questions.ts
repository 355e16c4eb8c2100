import { frameHead } from '../../replica/links/frame.ts';

/**
 * The only frame on a link of purpose `status`. Its header is JSON: a {@link Question} with an `id`,
 * or the {@link Answer} with the same `id`.
 */
export const FRAME_STATUS = 64;

/** What one node asks another, for the HTTP API or for a client of the standalone port. */
export interface Question {
  readonly kind: string;
  readonly parameters: Readonly<Record<string, string>>;
  /** The ACL user who asks, and the address of that client. */
  readonly user: string;
  readonly from: string;
}

/** `status` is that of HTTP. */
export type Answer =
  | { readonly status: 200; readonly value: unknown }
  | { readonly status: 400 | 403 | 404 | 409 | 500 | 503; readonly error: string };

export type Answerer = (question: Question, done: (answer: Answer) => void) => void;

export function statusFrame(id: number, message: Question | Answer): Buffer {
  return frameHead(FRAME_STATUS, Buffer.from(JSON.stringify([id, message]), 'utf8'), 0);
}

/** Null: malformed. The sender has proved that it is a member, so its fields are trusted. */
export function readStatusFrame<T extends Question | Answer>(header: Buffer): [number, T] | null {
  try {
    const [id, message] = JSON.parse(header.toString('utf8'));
    const isSound = typeof id === 'number' && typeof message === 'object' && message !== null;
    return isSound ? [id, message] : null;
  } catch {
    return null;
  }
}

/** The only question that a witness is asked. A hosted one answers with the zone of its host. */
export const ZONE_QUESTION: Question = { kind: 'zone', parameters: {}, user: '', from: '' };
