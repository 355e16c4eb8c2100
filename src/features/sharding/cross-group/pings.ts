/** Finds out whether groups work, before other groups are locked for them. */
import type { Contacts } from './contacts.ts';
import { readEach } from './read-round.ts';
import { type GroupAnswer, OWN_READ, type Steps } from './work.ts';

/** While one group is slow to answer, the answers of the others grow old. They are asked once more. */
const ROUNDS = 2;

export interface Pinger {
  readonly contacts: Contacts;
  readonly electionTimeout: number;
  now(): number;
}

/** The groups that have not answered for so many election timeouts. */
export function silentGroups(
  pinger: Pinger,
  groups: readonly string[],
  elections: number,
): string[] {
  const since = pinger.now() - elections * pinger.electionTimeout;
  return groups.filter((group) => !pinger.contacts.hasCommittedSince(group, since));
}

/** Pings the {@link silentGroups}. Returns a failed answer, or null. */
export function* ping(
  pinger: Pinger,
  groups: readonly string[],
  elections: number,
  isImpatient: boolean,
): Steps<GroupAnswer | null> {
  const part = isImpatient ? { ...OWN_READ, answerTimeout: pinger.electionTimeout } : OWN_READ;
  for (let round = 0; round < ROUNDS; round++) {
    const silent = silentGroups(pinger, groups, elections);
    if (silent.length === 0) break;
    const startedAt = pinger.now();
    const answers = yield* readEach(silent.map((group) => ({ group, part })));
    const named = answers.map((answer, i) => ({ ...answer, pinged: silent[i] }));
    const failure = named.find(({ status }) => status !== 'ok');
    if (failure !== undefined) return failure;
    // A distant group is always this slow, and another round would only add to its latency.
    if (pinger.now() - startedAt < pinger.electionTimeout) break;
  }
  return null;
}
