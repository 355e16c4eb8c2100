/** Changes the placement rules of all groups, and takes keys to their new groups: see slots/SPEC.md. */
import {
  type CarryRequest,
  carryRules,
  surveyRules,
} from '../../../commands/slots/carried-keys.ts';
import {
  cannotChangeRules,
  RULES_CHANGED,
  SET_RULES,
} from '../../../commands/slots/placement-entry.ts';
import { isError, OK, type Reply } from '../../../resp/reply.ts';
import { listIn, textIn } from '../../../resp/reply-parts.ts';
import type { Placement } from '../../../slots/placement.ts';
import { holdersOf } from '../cross-group/plan.ts';
import { readEach } from '../cross-group/read-round.ts';
import type { Result } from '../cross-group/result.ts';
import { type Cluster, Transaction } from '../cross-group/transaction.ts';
import { OWN_READ, operation, type Steps, type Word } from '../cross-group/work.ts';

/** Each stops all groups for a moment. The next has twice the time for its locks. */
const MAX_ATTEMPTS = 4;
/** For so many keys in the cluster, any of which may have to move, the locks get another election timeout. */
const KEYS_PER_TIMEOUT = 5000;
/** If this node dies meanwhile, all groups wait that long. */
const MAX_FIRST_TIMEOUTS = 4;

export interface GroupSurvey {
  readonly group: string;
  readonly keys: number;
  readonly hasReplicas: boolean;
  /** The prefixes of its automatic rules that have no keys. */
  readonly unused: readonly string[];
}

/** Asks all groups, also those without slots. Returns null unless each answers, and is at level 4. */
export function* surveyGroups({ view, electionTimeout }: Cluster): Steps<GroupSurvey[] | null> {
  const active = view.state.groups.filter(({ status }) => status === 'active').map(({ id }) => id);
  const groups = [...new Set([...holdersOf(view), ...active])];
  const steps = [{ db: 0, words: [surveyRules.name] }];
  const part = { ...OWN_READ, steps, answerTimeout: 2 * electionTimeout };
  const answers = yield* readEach(groups.map((group) => ({ group, part })));
  if (!answers.every(({ replies }) => Array.isArray(replies[0]))) return null;
  return groups.map((group, i) => {
    const [keys, replicas, ...unused] = listIn(answers[i]?.replies[0]);
    return { group, keys: Number(keys), hasReplicas: replicas === 1, unused: unused.map(textIn) };
  });
}

/** Returns OK or an error. The `surveyed` groups can read its entries, and have just told their clocks. */
export function* carry(
  cluster: Cluster,
  surveyed: readonly GroupSurvey[],
  placement: Placement,
  maxBytes: number,
): Steps<Reply> {
  const groups = surveyed.map(({ group }) => group);
  const offsets = Object.fromEntries(
    groups.map((group) => [group, cluster.contacts.offset(group, groups[0] ?? '') ?? 0]),
  );
  const keys = surveyed.reduce((sum, group) => sum + group.keys, 0);
  const elections = Math.min(1 + Math.floor(keys / KEYS_PER_TIMEOUT), MAX_FIRST_TIMEOUTS);
  const transaction = new Transaction(cluster, 0);
  for (let attempt = 1; ; attempt++) {
    if (!holdersOf(cluster.view).every((group) => groups.includes(group))) return RULES_CHANGED;
    const request: CarryRequest = {
      placement,
      ranges: cluster.view.state.ranges,
      offsets,
      maxBytes,
    };
    const check = operation(cluster.table, 0, [carryRules.name, JSON.stringify(request)]);
    const result = yield* transaction.exchange(check, { elections }, (found) =>
      deliveries(placement, found),
    );
    if (result.kind === 'again' && attempt < MAX_ATTEMPTS) continue;
    if ('error' in result) return result.error;
    return ('replies' in result && result.replies.find(isError)) || OK;
  }
}

/** Returns the command that gives each group the rules, and the keys that the others have for it. */
function deliveries(
  placement: Placement,
  found: ReadonlyMap<string, Reply>,
): Map<string, Word[]> | Result {
  const parcels = [...found.values()].flatMap((reply) => listIn(reply).slice(1).map(listIn));
  if (parcels.some(([target]) => !found.has(textIn(target))))
    return { kind: 'failed', error: RULES_CHANGED };
  const commands = new Map<string, Word[]>();
  for (const [group, reply] of found) {
    const keys = parcels
      .filter(([target]) => textIn(target) === group)
      .map(([, bytes]) => textIn(bytes));
    if (keys.length > 0 && listIn(reply)[0] === 1)
      return {
        kind: 'failed',
        error: cannotChangeRules(`group ${group} is out of memory or disk space`),
      };
    commands.set(group, [SET_RULES, JSON.stringify(placement), ...keys]);
  }
  return commands;
}
