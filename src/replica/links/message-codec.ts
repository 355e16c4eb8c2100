import { unreachable } from '../../base/assert.ts';
import { asLogIndex, asNodeId, asTerm, type LogIndex } from '../../base/ids.ts';
import type { EntryBatch, Message } from '../../raft/message.ts';
import { readNumbers } from './packed-numbers.ts';

/**
 * Messages between cores as arrays of numbers: kind, from, to, term, then the fields of that kind.
 * An append's entries follow the header as raw records.
 */
const VOTE_REQUEST = 0;
const VOTE_RESPONSE = 1;
const APPEND = 2;
const APPEND_RESPONSE = 3;
const HEARTBEAT = 4;
const HEARTBEAT_RESPONSE = 5;
const TIMEOUT_NOW = 6;
/** Only for builds with feature level 4. */
const COMMIT_REQUEST = 7;
const COMMIT_NOTICE = 8;
const REPLAY_NOTICE = 9;
/** How many numbers each kind has. */
const LENGTHS: readonly number[] = [9, 6, 10, 10, 8, 8, 4, 4, 5, 5];

/** `chain`: that of the record before an append's entries. */
export function numbersOf(message: Message, chain: number): number[] {
  const { from, to, term } = message;
  switch (message.kind) {
    case 'vote-request': {
      const { preVote, transfer, lastIndex, lastTerm, unasked } = message;
      return [VOTE_REQUEST, from, to, term, +preVote, +transfer, lastIndex, lastTerm, +unasked];
    }
    case 'vote-response':
      return [VOTE_RESPONSE, from, to, term, +message.preVote, +message.granted];
    case 'append': {
      const { previousIndex, previousTerm, commit, first, last } = message;
      return [APPEND, from, to, term, previousIndex, previousTerm, commit, first, last, chain];
    }
    case 'append-response': {
      const { success, match, refused, hintIndex, hintTerm, mayForget } = message;
      return [
        APPEND_RESPONSE,
        from,
        to,
        term,
        +success,
        match,
        refused,
        hintIndex,
        hintTerm,
        +mayForget,
      ];
    }
    case 'heartbeat': {
      const { commit, readSequence, lease, leaseEnd } = message;
      return [HEARTBEAT, from, to, term, commit, readSequence, lease, leaseEnd];
    }
    case 'heartbeat-response': {
      const { readSequence, lastIndex, mayForget, leaseEnd } = message;
      return [HEARTBEAT_RESPONSE, from, to, term, readSequence, lastIndex, +mayForget, leaseEnd];
    }
    case 'timeout-now':
      return [TIMEOUT_NOW, from, to, term];
    case 'commit-request':
      return [COMMIT_REQUEST, from, to, term];
    case 'replay-notice':
      return [REPLAY_NOTICE, from, to, term, +message.isReplaying];
    case 'commit-notice':
      return [COMMIT_NOTICE, from, to, term, message.commit];
    default:
      return unreachable(message);
  }
}

/** The numbers of a message; null: not those of {@link numbersOf}. */
export function decodeHead(bytes: Buffer): readonly number[] | null {
  const head = readNumbers(bytes);
  return head !== null && LENGTHS[number(head, 0)] === head.length ? head : null;
}

/** The message of a decoded head. `entries`: those of an append, once they are checked. */
export function buildMessage(head: readonly number[], entries: EntryBatch | null): Message {
  const from = asNodeId(number(head, 1));
  const to = asNodeId(number(head, 2));
  const term = asTerm(number(head, 3));
  switch (head[0]) {
    case APPEND:
      return {
        kind: 'append',
        from,
        to,
        term,
        previousIndex: index(head, 4),
        previousTerm: asTerm(number(head, 5)),
        commit: index(head, 6),
        first: index(head, 7),
        last: index(head, 8),
        entries,
      };
    case APPEND_RESPONSE:
      return {
        kind: 'append-response',
        from,
        to,
        term,
        success: head[4] === 1,
        match: index(head, 5),
        refused: index(head, 6),
        hintIndex: index(head, 7),
        hintTerm: asTerm(number(head, 8)),
        mayForget: head[9] === 1,
      };
    case HEARTBEAT:
      return {
        kind: 'heartbeat',
        from,
        to,
        term,
        commit: index(head, 4),
        readSequence: number(head, 5),
        lease: number(head, 6),
        leaseEnd: number(head, 7),
      };
    case HEARTBEAT_RESPONSE:
      return {
        kind: 'heartbeat-response',
        from,
        to,
        term,
        readSequence: number(head, 4),
        leaseEnd: number(head, 7),
        lastIndex: index(head, 5),
        mayForget: head[6] === 1,
      };
    default:
      return otherMessage(head, { from, to, term });
  }
}

function otherMessage(
  head: readonly number[],
  envelope: Pick<Message, 'from' | 'to' | 'term'>,
): Message {
  if (head[0] === TIMEOUT_NOW) return { kind: 'timeout-now', ...envelope };
  if (head[0] === COMMIT_REQUEST) return { kind: 'commit-request', ...envelope };
  if (head[0] === COMMIT_NOTICE)
    return { kind: 'commit-notice', ...envelope, commit: index(head, 4) };
  if (head[0] === REPLAY_NOTICE)
    return { kind: 'replay-notice', ...envelope, isReplaying: head[4] === 1 };
  const preVote = head[4] === 1;
  if (head[0] === VOTE_RESPONSE) {
    return { kind: 'vote-response', ...envelope, preVote, granted: head[5] === 1 };
  }
  return {
    kind: 'vote-request',
    ...envelope,
    preVote,
    transfer: head[5] === 1,
    lastIndex: index(head, 6),
    lastTerm: asTerm(number(head, 7)),
    unasked: head[8] === 1,
  };
}

/** Chain of the record before an append's entries, according to its head. */
export function previousChainOf(head: readonly number[]): number {
  return number(head, 9);
}

function number(head: readonly number[], at: number): number {
  return head[at] ?? 0;
}

function index(head: readonly number[], at: number): LogIndex {
  return asLogIndex(number(head, at));
}
