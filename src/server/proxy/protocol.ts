import { Packr } from 'msgpackr/index-no-eval';
import { asLogIndex, asTerm, type Term } from '../../base/ids.ts';
import type { EntryHeader } from '../../replica/entry-header.ts';
import { readNumbers } from '../../replica/links/packed-numbers.ts';

/**
 * Frame headers on a proxy link, all of them lists of numbers. A command's body is the command in
 * RESP; a reply's body is the reply, encoded in the client's protocol.
 */
const packr = new Packr({ useRecords: false });

export interface ProxyCommandHead {
  /** Identifies the client at the relaying node. */
  readonly session: number;
  /** Identifies the command; its reply has the same number. */
  readonly request: number;
  /** Incremented when refused commands of the client are sent again: see {@link ProxyReplyHead}. */
  readonly attempt: number;
  /** The term whose leader it was sent to. No other may run it. */
  readonly term: Term;
  /** By the leader's monotonic clock: after this its client was given up, so it must not run any more. */
  readonly deadline: number;
  readonly db: number;
  readonly protocol: 2 | 3;
  /** From level 2 on, for a write: its entry names this origin, with `request` as its sequence number. */
  readonly origin: Pick<
    EntryHeader,
    'incarnation' | 'acknowledged' | 'waited' | 'timeOffset'
  > | null;
}

const HEAD_NUMBERS = 7;

export function commandNumbers(head: ProxyCommandHead): number[] {
  const { session, request, attempt, term, deadline, db, protocol, origin } = head;
  if (origin === null) return [session, request, attempt, term, deadline, db, protocol];
  const { incarnation, acknowledged, waited, timeOffset } = origin;
  const numbers = [
    session,
    request,
    attempt,
    term,
    deadline,
    db,
    protocol,
    incarnation,
    acknowledged,
    waited,
  ];
  if (timeOffset !== undefined) numbers.push(timeOffset);
  return numbers;
}

export function unpackCommandHead(bytes: Buffer): ProxyCommandHead | null {
  const numbers = readNumbers(bytes);
  if (numbers === null || numbers.length < HEAD_NUMBERS) return null;
  // By position, since an array pattern would make an iterator.
  const { 0: session = 0, 1: request = 0, 2: attempt = 0, 3: term = 0, 4: deadline = 0 } = numbers;
  const { 5: db = 0, 6: protocol, 7: incarnation, 8: acknowledged = 0, 9: waited = 0 } = numbers;
  return {
    session,
    request,
    attempt,
    deadline,
    db,
    term: asTerm(term),
    protocol: protocol === 3 ? 3 : 2,
    origin:
      incarnation === undefined
        ? null
        : {
            incarnation,
            acknowledged: asLogIndex(acknowledged),
            waited,
            timeOffset: numbers.at(10),
          },
  };
}

/** It was run: the body is its reply. */
export const ANSWERED = 0;
/** The same, but it had to wait for what it took. */
export const ANSWERED_LATE = 3;
/** The same, but it has changed nothing and has no entry. Only members get this, from feature level 5 on. */
export const ANSWERED_AS_READ = 5;
/** It was not run, and never will be: this node does not lead the term it was sent for. */
export const NOT_LEADING = 1;
/** It was not run, and never will be: it arrived late, or behind another one that was refused. */
export const NOT_RUN = 2;
/** The same, after it has waited in vain. A command with `HIDES_OUTAGES` gets this in place of an error. */
export const HANDED_BACK = 4;

export interface ProxyReplyHead {
  readonly request: number;
  /**
   * After a refusal the leader refuses all further commands of the same client and attempt;
   * otherwise those under way would overtake the refused one.
   */
  readonly status:
    | typeof ANSWERED
    | typeof ANSWERED_LATE
    | typeof ANSWERED_AS_READ
    | typeof NOT_LEADING
    | typeof NOT_RUN
    | typeof HANDED_BACK;
  /** The leader's applied index: the client must not read anything older from now on. */
  readonly applied: number;
}

export function unpackReplyHead(bytes: Buffer): ProxyReplyHead | null {
  const numbers = unpackNumbers(bytes, 3);
  if (numbers === null) return null;
  const { 0: request = 0, 1: status, 2: applied = 0 } = numbers;
  switch (status) {
    case ANSWERED:
    case ANSWERED_LATE:
    case ANSWERED_AS_READ:
    case NOT_LEADING:
    case NOT_RUN:
    case HANDED_BACK:
      return { request, status, applied };
    default:
      return null;
  }
}

export function packNumbers(numbers: readonly number[]): Buffer {
  return packr.pack(numbers);
}

export function unpackNumbers(bytes: Buffer, count: number): readonly number[] | null {
  const numbers = readNumbers(bytes);
  return numbers?.length === count ? numbers : null;
}

/** Why a blocked client no longer waits: CLIENT UNBLOCK in its two forms, or it has hung up. */
export type UnblockWhy = 'timeout' | 'error' | 'hung-up';
/** Indexed by their number on the wire. */
export const UNBLOCK_WHYS: readonly UnblockWhy[] = ['timeout', 'error', 'hung-up'];
