/** The commands and answers of the commit protocol, as FORMAT.md describes them. They are in logs. */

import type { Args } from '../../resp/args.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { Answer, Status } from '../../slots/commit/calls.ts';
import type { Timing } from '../../slots/commit/time.ts';
import type { SlotRange } from '../../slots/ranges.ts';
import type { KeyInDb } from '../slots/keys-of.ts';
import type { Step } from '../step.ts';
import type { Watch } from '../transactions/exec.ts';
import { areTerms, areTexts, isCount, isText } from './terms-check.ts';

export const PART_WRITE = 'raft.part';
export const PART_READ = 'raft.part.read';
export const OUTCOME = 'raft.outcome';
/** Arguments of a part between its name and those that it shares with `raft.exec`. */
export const PART_HEAD = 2;
/** In place of a pattern's database. */
export const ALL_DATABASES = -1;

export function isPart(name: string): boolean {
  return name === PART_WRITE || name === PART_READ;
}

/** A key, or a pattern of keys. */
export type KeyName = KeyInDb;

export function nameOf({ db, key }: KeyName): string {
  return `${db}:${key}`;
}

/** Keys that a group has locked and sent to the home. Missing ones count too. */
export interface Loan {
  readonly group: string;
  readonly keys: readonly KeyName[];
  /** The lender's time. */
  readonly time: number;
  /** Bytes of the values: encoded, and in memory. */
  readonly size: number;
  readonly memory: number;
  /** The lender is out of memory. */
  readonly isShort: boolean;
}

/** What one group is to do for a transaction, besides its watches and steps. */
export interface Terms {
  readonly isShared: boolean;
  /** So many of the first steps are checks. One fails with an error, or if EXISTS finds a key. */
  readonly checks?: number;
  /** Locked too. Unless this group is the home, they are lent. */
  readonly keys?: readonly KeyName[];
  /** The same for all keys that match. */
  readonly patterns?: readonly KeyName[];
  /** The group must serve these slots, and all its slots are locked. */
  readonly ranges?: readonly SlotRange[];
  /** More memory than this is not lent. */
  readonly maxLoan?: number;
  readonly loans?: readonly Loan[];
  /** By hash: sources that other groups have cached; null: none has. */
  readonly scripts?: Readonly<Record<string, string | null>>;
  /** Of random numbers, so that a script that runs again makes the same keys. */
  readonly seed?: number;
  /** The time of an earlier run, for the same reason. */
  readonly time?: number;
  /** At level 3, a script gets "1" for a missing key instead of nil, with which it may get further. */
  readonly guesses?: boolean;
  /** The client's command, if the steps are others. Permissions are checked against it. */
  readonly original?: readonly string[];
  /** From level 4 on. */
  readonly timing?: Timing;
}

export interface PartHead extends Terms {
  readonly call: 'prepare' | 'decide' | 'read';
  readonly id: string;
  readonly home?: string;
  /** Absent in a read that need not fit those of other groups. */
  readonly since?: number | undefined;
  readonly writers?: readonly string[];
  readonly mayWait: boolean;
  readonly timeout?: number;
  readonly protocol?: 2 | 3;
  /** Later commands of its client follow under the same id. If it does not run, neither do they. */
  readonly isChained?: boolean;
  /** Its answer has the span of its keys, and its lock holds back their expiry. Level 3 ignores this. */
  readonly isTimed?: boolean;
  /** Its transaction writes nothing, so its lock ends by its timeout. Level 3 ignores this too. */
  readonly isRead?: boolean;
  /** Its steps are those of pipelines: see `batch.ts`. Level 3 ignores this as well. */
  readonly isBatch?: boolean;
  /** Milliseconds that a distant coordinator's calls take. Only a leader's queue for locks uses it. */
  readonly roundTrip?: number;
  /** Milliseconds for which its command has been under way, if that is long. It has the same use. */
  readonly age?: number;
}

const CALLS = ['prepare', 'decide', 'read'] as const;
const [IS_SHARED, MAY_WAIT, IS_CHAINED, IS_RESP3, IS_TIMED, IS_READ] = [4, 8, 16, 32, 64, 128];
const IS_BATCH = 256;

/** What every part has goes by position, because it is often longer than the commands. */
export function encodeHead(head: PartHead, terms: Omit<Terms, 'isShared'>): string {
  const { call, id, isShared, mayWait, isChained, protocol, timeout, since, home, writers } = head;
  const flags =
    CALLS.indexOf(call) |
    (isShared ? IS_SHARED : 0) |
    (mayWait ? MAY_WAIT : 0) |
    (isChained ? IS_CHAINED : 0) |
    (protocol === 3 ? IS_RESP3 : 0) |
    (head.isTimed ? IS_TIMED : 0) |
    (head.isRead ? IS_READ : 0) |
    (head.isBatch ? IS_BATCH : 0);
  const fields = [flags, id, timeout ?? since, home ?? writers, terms];
  const { roundTrip = 0, age = 0 } = head;
  if (roundTrip + age > 0) fields.push(roundTrip, age);
  return JSON.stringify(fields);
}

/** Null: it is malformed. */
export function decodeHead(json: string): PartHead | null {
  try {
    const [flags, id, number, groups, terms, roundTrip, age] = JSON.parse(json);
    const call = CALLS[flags & 3];
    const isPrepare = call === 'prepare';
    if (call === undefined || !isText(id) || !isCount(number ?? 0) || !areTerms(terms)) return null;
    if (terms.timing !== undefined && (flags & IS_TIMED) === 0) return null;
    if (!(isPrepare ? isText(groups) : areTexts(groups ?? []))) return null;
    return {
      call,
      id,
      isShared: (flags & IS_SHARED) !== 0,
      mayWait: (flags & MAY_WAIT) !== 0,
      isChained: (flags & IS_CHAINED) !== 0,
      isTimed: (flags & IS_TIMED) !== 0,
      isRead: (flags & IS_READ) !== 0,
      isBatch: (flags & IS_BATCH) !== 0,
      roundTrip: isCount(roundTrip) ? roundTrip : 0,
      age: isCount(age) ? age : 0,
      protocol: (flags & IS_RESP3) === 0 ? 2 : 3,
      timeout: isPrepare ? (number ?? 0) : undefined,
      since: isPrepare ? undefined : (number ?? undefined),
      home: isPrepare ? groups : undefined,
      writers: call === 'decide' ? (groups ?? []) : undefined,
      ...terms,
    };
  } catch {
    return null;
  }
}

export interface PartStep extends Step {
  readonly source: Args;
}

export interface PartRequest {
  readonly head: PartHead;
  readonly watches: readonly Watch[];
  readonly steps: readonly PartStep[];
  /** Those that its group must serve. */
  readonly keys: readonly KeyName[];
  /** All its arguments. */
  readonly args: Args;
}

/** A read without steps asks whether a group can commit. It waits for all entries that its leader has. */
export function isPing(name: string, request: unknown): boolean {
  return name === PART_READ && (request as PartRequest).steps.length === 0;
}

/** What a script has used and was not given. */
export interface Missing {
  readonly keys: readonly KeyName[];
  readonly patterns: readonly KeyName[];
  readonly scripts: readonly string[];
  /** When it ran. */
  readonly time?: number;
  /** From level 4 on: so many of the last `keys` are only likely to be used. */
  readonly predicted?: number;
  /** From level 4 on: the work of the run. */
  readonly steps?: number;
}

export interface Detail extends Pick<Answer, 'span' | 'times'> {
  /**
   * - `error`: the first reply says why. `large`: see {@link Terms.maxLoan}.
   * - `loan-limit`: from level 4 on, an `error` because too much would be copied.
   * - `paused`: by a backup or by CLIENT PAUSE. `stuck`: a lock in its way is older than its timeout.
   * - `oversized`: the replies were too large to send, and an error stands in their place.
   */
  readonly reason?:
    | 'watch'
    | 'check'
    | 'missing'
    | 'large'
    | 'loan-limit'
    | 'error'
    | 'paused'
    | 'stuck'
    | 'oversized';
  /** The status of this oversized answer was `ok`. */
  readonly hasRun?: boolean;
  readonly missing?: Missing;
  readonly loan?: Loan;
}

/** `values`: a group's id and its encoded keys, in turns. */
export function answer(
  status: Status,
  detail: Detail | null = null,
  replies: Reply = [],
  values: readonly Reply[] = [],
): Reply[] {
  return [status, detail === null ? '' : JSON.stringify(detail), replies, ...values];
}

export function refusedWith(error: ErrorReply): Reply[] {
  return answer('refused', { reason: 'error' }, [error]);
}
