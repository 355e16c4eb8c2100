import {
  checkPeerValue,
  Malformed,
  readPeerJson,
  type SchemaName,
} from '../../base/peer-json/read.ts';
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

/** The schema of an answer's value, by the kind of its question. */
const VALUE_SCHEMAS: Readonly<Record<string, SchemaName>> = {
  node: 'nodeStatus',
  group: 'groupReports',
  events: 'events',
  zone: 'text',
  commit: 'count',
  stats: 'samples',
  'group-stats': 'samples',
  slowlog: 'listing',
  clients: 'listing',
  config: 'listing',
  commands: 'listing',
  transfer: 'object',
  snapshot: 'object',
};

/** Null: it is malformed. */
export function readQuestionFrame(header: Buffer): [number, Question] | null {
  const asked = readPeerJson<[number, Question]>('questionFrame', header.toString('utf8'));
  return asked instanceof Malformed ? null : asked;
}

export function malformedAnswer(problem: Malformed): Answer {
  return { status: 500, error: problem.describe("That node's answer is malformed: answer") };
}

/** Turns an answer into an error if its value does not fit. `AllNodes` checks those of its own kind. */
export function checkedAnswer(kind: string, answer: Answer): Answer {
  const schema = VALUE_SCHEMAS[kind];
  if (answer.status !== 200 || schema === undefined) return answer;
  const value = checkPeerValue(schema, answer.value);
  return value instanceof Malformed ? malformedAnswer(value) : answer;
}

/** The only question that a witness is asked. A hosted one answers with the zone of its host. */
export const ZONE_QUESTION: Question = { kind: 'zone', parameters: {}, user: '', from: '' };
