/** One round of a read without locks: see "Reads" in slots/commit/SPEC.md. */
import { hasEnded, overlap, type Span, shifted } from '../../../slots/commit/time.ts';
import type { Contacts } from './contacts.ts';
import type { GroupAnswer, GroupPart, Steps } from './work.ts';

/** In place of an index: the read need not fit those of other groups. */
export const ANY_INDEX = -1;

interface Read {
  readonly group: string;
  readonly part: GroupPart;
}

interface Groups {
  readonly contacts: Pick<Contacts, 'offset'>;
  /** An index that the group has applied. */
  applied(group: string): number;
}

/** Reads each group at a moment of its own. */
export function* readEach(reads: readonly Read[]): Steps<readonly GroupAnswer[]> {
  return yield reads.map(({ group, part }) => ({ kind: 'read', group, part, since: ANY_INDEX }));
}

/**
 * Reads all groups as they were at one moment. Returns null if a key's deadline lies between their times.
 * If replies show the time, the groups are read once more, at a common one.
 */
export function* readAtOnce(
  groups: Groups,
  reads: readonly Read[],
  showsTime: boolean,
): Steps<readonly GroupAnswer[] | null> {
  const calls = reads.map(
    ({ group, part }) => ({ kind: 'read', group, part, since: groups.applied(group) }) as const,
  );
  const answers = yield calls;
  const base = reads[0]?.group ?? '';
  const offsets = reads.map(({ group }) => groups.contacts.offset(group, base));
  const spans: Span[] = [];
  for (const [i, { span }] of answers.entries()) {
    const offset = offsets[i];
    // The read has failed, or a group is below feature level 4.
    if (span === undefined || offset === undefined) return answers;
    spans.push(shifted(span, -offset));
  }
  const { time, until } = overlap(spans);
  if (hasEnded({ until }, time)) return null;
  if (!showsTime || spans.every((span) => span.time === time)) return answers;
  return yield calls.map((call, i) => ({ ...call, timing: { time: time + (offsets[i] ?? 0) } }));
}
