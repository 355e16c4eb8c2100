import { Malformed, readPeerJson } from '../../../../base/peer-json/read.ts';
import type { KeyName } from '../../../../commands/cross-group/format.ts';
import type { GroupFacts } from '../../../../commands/follow/group-part.ts';
import { FOLLOW_CHECK, FOLLOW_PART } from '../../../../commands/follow/source-parts.ts';
import type { FollowState } from '../../../../commands/follow/state.ts';
import { ErrorReply } from '../../../../resp/reply.ts';
import { listIn, textIn } from '../../../../resp/reply-parts.ts';
import type { Result } from '../../../sharding/cross-group/result.ts';
import type { Transaction } from '../../../sharding/cross-group/transaction.ts';
import { operation, type Steps, type Word } from '../../../sharding/cross-group/work.ts';
import { bytesIn } from '../../cluster/leaders.ts';
import type { ReplicationHost } from '../../host.ts';
import type { Proposed } from '../full-sync.ts';

/** In election timeouts: how long the groups stay locked if this node dies. */
const LOCK_TIMEOUT = 2;

export interface Checked extends GroupFacts {
  /** Those of the keys that were asked for; null: they are too large. */
  readonly values: Buffer | null;
}

/** What one group is to commit. */
export interface Share {
  readonly state: FollowState | null;
  readonly steps: readonly Proposed[];
  readonly keys?: Buffer | undefined;
}

export type Divide = (groups: ReadonlyMap<string, Checked>) => ((group: string) => Share) | Result;

export function refusal(why: string): Result {
  return { kind: 'failed', error: new ErrorReply(`ERR ${why}`) };
}

/**
 * Locks all slots, reads each group's state and `keys`, and commits the shares that `divide` makes of
 * that. The locks last long enough to store `bytes`.
 */
export function exchange(
  { table }: ReplicationHost,
  transaction: Transaction,
  keys: readonly KeyName[],
  divide: Divide,
  bytes = 0,
): Steps<Result> {
  const check = operation(table, 0, [FOLLOW_CHECK, JSON.stringify(keys)]);
  return transaction.exchange(check, { elections: LOCK_TIMEOUT, bytes }, (replies) => {
    const groups = new Map<string, Checked>();
    for (const [group, reply] of replies) {
      const [text, values] = listIn(reply);
      const facts = readPeerJson<GroupFacts>('followCheck', textIn(text));
      if (facts instanceof Malformed) return refusal(facts.describe(`the state of group ${group}`));
      groups.set(group, { ...facts, values: values === null ? null : bytesIn(values) });
    }
    const shareOf = divide(groups);
    if (typeof shareOf !== 'function') return shareOf;
    return new Map([...groups.keys()].map((group) => [group, wordsOf(shareOf(group))]));
  });
}

function wordsOf({ state, steps, keys }: Share): Word[] {
  const entries = steps.flatMap(({ step, bytes }) => [
    JSON.stringify({ ...step, attempt: state?.attempt }),
    bytes ?? '',
  ]);
  return [FOLLOW_PART, JSON.stringify(state), keys ?? '', ...entries];
}
