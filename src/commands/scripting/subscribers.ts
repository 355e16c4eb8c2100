import { Budget, DEFAULT_ENTRY_BYTES, Overspent } from '../../budget/budget.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Message } from '../../keyspace/outbox.ts';
import { OK, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { Glob } from '../glob.ts';
import type { SubscriptionKind } from '../pubsub/kinds.ts';

export const SET_SUBSCRIBERS = 'raft.subscribers';
/** With a kind, the key among the programs of a hash from names to numbers of subscribers. */
const SUBSCRIBERS = 'subscribers:';
/** As for delivery: a pattern that takes longer matches nothing. */
const MAX_STEPS_PER_MATCH = 10_000_000;

/** Scripts must see the same subscribers on all nodes, so the leader appends changes ahead of them. */
export const setSubscribers: DataCommand = dataCommand<readonly string[]>({
  name: SET_SUBSCRIBERS,
  kind: 'write',
  arity: -4,
  flags: ['write'],
  group: 'scripting',
  since: '0.2.0',
  summary: 'Sets the numbers of subscribers that scripts see.',
  complexity: 'O(N) for N names',
  syntax: 'kind name count [name count ...]',
  effect: null,
  parse: (args) => readStrings(args, 1),
  run({ keyspace: { programs } }, [kind, ...words]): Reply {
    const key = SUBSCRIBERS + kind;
    const found = programs.lookupWrite(key);
    const counts = found instanceof HashValue ? found : new HashValue(programs.hash);
    for (let i = 0; i < words.length; i += 2) {
      const [name = '', count = '0'] = words.slice(i, i + 2);
      if (count === '0') counts.delete(name);
      else counts.set(name, count);
    }
    if (counts.size === 0) programs.delete(key, 0);
    else if (counts === found) programs.touch(key, 0);
    else programs.set(key, counts, 0);
    return OK;
  },
});

/** Numbers of subscribers by name, as the log has told them. */
export function loggedCounts(keyspace: Keyspace, kind: SubscriptionKind): HashValue | undefined {
  const counts = keyspace.programs.peek(SUBSCRIBERS + kind);
  return counts instanceof HashValue ? counts : undefined;
}

export function subscribersOf(keyspace: Keyspace, kind: SubscriptionKind, name: string): number {
  return Number(loggedCounts(keyspace, kind)?.get(name) ?? 0);
}

/** The names with subscribers; with a pattern, those that match it. */
export function subscribedNames(
  { keyspace, budget }: RunContext,
  kind: SubscriptionKind,
  pattern: string | undefined,
): readonly string[] {
  const glob = pattern === undefined ? undefined : new Glob(pattern, budget);
  const names: string[] = [];
  loggedCounts(keyspace, kind)?.forEach((name) => {
    budget.look(1);
    if (glob?.matches(name) !== false) names.push(name);
  });
  return names;
}

/** What PUBLISH returns in a script. */
export function receiversOf({ keyspace, budget }: RunContext, { kind, channel }: Message): number {
  let receivers = subscribersOf(keyspace, kind, channel);
  const patterns = kind === 'channel' ? loggedCounts(keyspace, 'pattern') : undefined;
  if (patterns === undefined) return receivers;
  const matching = new Budget(DEFAULT_ENTRY_BYTES, undefined, MAX_STEPS_PER_MATCH);
  patterns.forEach((pattern, count) => {
    matching.begin(DEFAULT_ENTRY_BYTES);
    try {
      if (new Glob(pattern, matching).matches(channel)) receivers += Number(count);
    } catch (error) {
      if (!(error instanceof Overspent)) throw error;
    }
    budget.find(1);
    budget.spendSteps(Math.min(matching.spentSteps, MAX_STEPS_PER_MATCH));
  });
  return receivers;
}
