import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import { LIMITS } from '../../../base/limits.ts';
import { prefixSize } from '../../../commands/cross-group/prefix-size.ts';
import type { KeyInDb } from '../../../commands/slots/keys-of.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Replica } from '../../../replica/replica.ts';
import { isError } from '../../../resp/reply.ts';
import { SLOTS, slotOfKey } from '../../../slots/key-slot.ts';
import { automaticRules, MAX_AUTOMATIC_RULES, type PrefixRule } from '../../../slots/placement.ts';
import { mayPlace, nextPlacement, scopeText, withSpread } from '../../../slots/rule-changes.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import type { Coordinator } from '../cross-group/coordinator.ts';
import { holdersOf } from '../cross-group/plan.ts';
import { readEach } from '../cross-group/read-round.ts';
import { OWN_READ, type Steps } from '../cross-group/work.ts';
import type { GroupsHost } from '../host.ts';
import type { SlotStore } from '../slot-store.ts';
import { type Candidate, Candidates } from './candidates.ts';
import { carry, type GroupSurvey, surveyGroups } from './carrying.ts';

/**
 * Milliseconds between two changes of the rules, and before a rule that could not be dropped is tried
 * again.
 */
const MIN_INTERVAL = 3000;
const FIRST_DROP_RETRY = 10_000;
/** Every group pauses to go through its keys, so it must not have more. */
const MAX_GROUP_KEYS = 500_000;
/** A new rule's keys may take this share of what one command may copy, and of `maxmemory`. */
const SIZE_SHARE = 0.25;
/** A rule is dropped once other commands have added so many keys to it, and more than scripts have. */
const MAX_UNRELATED_KEYS = 2000;
const NOT_ALL_GROUPS = 'a group does not answer, or is below feature level 4';

type Host = Pick<GroupsHost, 'settings' | 'logger' | 'events' | 'facts' | 'now'>;

interface Parts {
  readonly store: Pick<SlotStore, 'isApart' | 'hasCaughtUp'>;
  readonly crossGroup: Coordinator;
}

/** The keys in a rule's slot that scripts have not made, when they were fewest. */
interface Baseline {
  unrelated: number;
  retryAt: number;
  retry: number;
}

/** Adds and drops automatic placement rules: see slots/SPEC.md. */
export class AutoPlacement {
  readonly #host: Host;
  readonly #parts: Parts;
  readonly #candidates: Candidates = new Candidates();
  #baselines: Map<string, Baseline> = new Map();
  /** The counts that the baselines go with. Loading a snapshot makes them start over. */
  #counted: ReadonlyMap<number, number> | null = null;
  #rulesVersion = 0;
  #quietUntil = 0;
  #isChanging = false;

  constructor(host: Host, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    host.events.memberTick.add((replica) => this.#tick(replica));
  }

  /** A sampled script of this node's clients has used keys of several groups. */
  note(keys: readonly KeyInDb[]): void {
    if (this.#host.settings.raftAutoPlacement) this.#candidates.count(keys, this.#host.now());
  }

  #tick({ keyspace, isLeader }: Replica): void {
    const { slots, level } = keyspace;
    const { store } = this.#parts;
    if (slots === null || level < FOURTH_LEVEL || !this.#host.settings.raftAutoPlacement) return;
    const now = this.#host.now();
    if (slots.rulesVersion !== this.#rulesVersion) this.#quietUntil = now + MIN_INTERVAL;
    this.#rulesVersion = slots.rulesVersion;
    const overgrown = this.#overgrown(keyspace, slots);
    if (this.#isChanging || store.isApart || !store.hasCaughtUp || slots.isMoving) return;
    if (overgrown !== undefined && isLeader) this.#run(this.#drop(slots, overgrown));
    else if (now >= this.#quietUntil) {
      const candidate = this.#candidates.take(now);
      if (candidate !== undefined && mayPlace(slots.state.placement, candidate.prefix))
        this.#run(this.#add(slots, candidate));
    }
  }

  #run(change: Steps<void>): void {
    this.#isChanging = true;
    this.#parts.crossGroup.caller.run(change, 'node', () => {
      this.#isChanging = false;
      this.#quietUntil = this.#host.now() + MIN_INTERVAL;
    });
  }

  *#add(view: SlotView, candidate: Candidate): Steps<void> {
    const outcome = yield* this.#place(view, candidate);
    const event = `Scripts keep using keys with ${scopeText({ prefix: candidate.prefix })} across groups`;
    this.#host.logger.notice(
      typeof outcome === 'string'
        ? `${event}, but automatic placement has failed: ${outcome}. To add a rule yourself, use balsa-admin cluster keep`
        : `${event}, so these are now kept in slot ${outcome} of group ${view.holder(outcome)}. ` +
            'To undo that, use balsa-admin cluster unkeep; see also raft.auto-placement',
    );
  }

  /** Returns the slot of the new rule, or why there is none. */
  *#place(view: SlotView, { prefix, db, index }: Candidate): Steps<number | string> {
    const cluster = this.#parts.crossGroup;
    const groups = yield* surveyGroups(cluster);
    if (groups === null) return NOT_ALL_GROUPS;
    const obstacle = obstacleIn(groups);
    if (obstacle !== null) return obstacle;
    const isFull = automaticRules(view.state.placement).length >= MAX_AUTOMATIC_RULES;
    const unused = isFull ? groups.flatMap((group) => group.unused) : [];
    if (isFull && unused.length === 0)
      return `all ${MAX_AUTOMATIC_RULES} automatic rules are in use`;
    const steps = [{ db, words: [prefixSize.name, prefix, `${MAX_GROUP_KEYS}`] }];
    const sizes = yield* readEach(
      groups.map(({ group }) => ({ group, part: { ...OWN_READ, steps } })),
    );
    if (sizes.some(({ replies }) => typeof replies[0] !== 'number')) return NOT_ALL_GROUPS;
    const bytes = sizes.reduce((sum, { replies }) => sum + Number(replies[0]), 0);
    const memory = this.#host.facts.evictor.limit || Number.POSITIVE_INFINITY;
    const maxBytes = Math.floor(SIZE_SHARE * Math.min(LIMITS.lentBytes, memory));
    if (bytes > maxBytes) return `the keys take ${bytes} bytes, and the limit is ${maxBytes}`;
    const slot = slotFor(
      view,
      groups,
      prefix,
      index === undefined ? undefined : view.slotOf(db, index),
    );
    if (slot === undefined) return 'each slot of the emptiest group already has a rule';
    const kept = (view.state.placement?.rules ?? []).filter(
      (rule) =>
        !('prefix' in rule && (rule.prefix.startsWith(prefix) || unused.includes(rule.prefix))),
    );
    const next = nextPlacement(view.state, [...kept, { prefix, slot, isAutomatic: true }]);
    const reply = yield* carry(cluster, groups, next, maxBytes);
    return isError(reply) ? reply.text : slot;
  }

  /** Returns a rule of this group that gathers keys which have nothing to do with its scripts. */
  #overgrown(keyspace: Keyspace, view: SlotView): PrefixRule | undefined {
    if (view.rules === null) return undefined;
    const { scriptKeys } = keyspace.crossGroup;
    const before = scriptKeys === this.#counted ? this.#baselines : undefined;
    this.#counted = scriptKeys;
    this.#baselines = new Map();
    let found: PrefixRule | undefined;
    for (const rule of automaticRules(view.state.placement)) {
      if (!view.serves(rule.slot)) continue;
      const byScripts = scriptKeys.get(rule.slot) ?? 0;
      const keys = keysIn(keyspace, rule.slot);
      const unrelated = keys - byScripts;
      const baseline = before?.get(rule.prefix) ?? {
        unrelated,
        retryAt: 0,
        retry: FIRST_DROP_RETRY,
      };
      this.#baselines.set(rule.prefix, baseline);
      baseline.unrelated = Math.min(baseline.unrelated, unrelated);
      // Scripts may have deleted what other commands have added.
      const added = Math.min(keys, unrelated - baseline.unrelated);
      if (added > Math.max(MAX_UNRELATED_KEYS, keys / 2) && this.#host.now() >= baseline.retryAt)
        found = rule;
    }
    return found;
  }

  *#drop({ state }: SlotView, rule: PrefixRule): Steps<void> {
    const baseline = this.#baselines.get(rule.prefix) as Baseline;
    baseline.retryAt = this.#host.now() + baseline.retry;
    baseline.retry *= 2;
    const cluster = this.#parts.crossGroup;
    const groups = yield* surveyGroups(cluster);
    let problem = groups === null ? NOT_ALL_GROUPS : obstacleIn(groups);
    if (groups !== null && problem === null) {
      const rules = (state.placement?.rules ?? []).filter((other) => other !== rule);
      const next = withSpread(nextPlacement(state, rules), [rule]);
      const reply = yield* carry(cluster, groups, next, LIMITS.lentBytes);
      if (isError(reply)) problem = reply.text;
    }
    const event = `Most keys with ${scopeText(rule)} do not come from scripts`;
    const { logger } = this.#host;
    if (problem === null)
      logger.notice(
        `${event}, so they are spread over all groups again. To keep them together, use balsa-admin cluster keep`,
      );
    else
      logger.warning(
        `${event}, but dropping their automatic rule has failed: ${problem}. Use balsa-admin cluster unkeep`,
      );
  }
}

function obstacleIn(groups: readonly GroupSurvey[]): string | null {
  for (const { group, keys, hasReplicas } of groups) {
    if (keys > MAX_GROUP_KEYS) return `group ${group} has more than ${MAX_GROUP_KEYS} keys`;
    if (hasReplicas) return `group ${group} has replicas, which expect only the keys of its slots`;
  }
  return null;
}

function keysIn(keyspace: Keyspace, slot: number): number {
  return keyspace
    .databases()
    .reduce((sum, db) => sum + (db.size === 0 ? 0 : db.slotKeys.count(slot)), 0);
}

/** Returns a slot without a rule: in the group of `near`, or else that with the fewest rules, then keys. */
function slotFor(
  view: SlotView,
  groups: readonly GroupSurvey[],
  prefix: string,
  near: number | undefined,
): number | undefined {
  const taken = (view.state.placement?.rules ?? []).map(({ slot }) => slot);
  const rulesOf = ({ group }: GroupSurvey): number =>
    taken.filter((slot) => view.holder(slot) === group).length;
  const holders = holdersOf(view);
  const [best] = groups
    .filter(({ group }) => holders.includes(group))
    .sort((a, b) => rulesOf(a) - rulesOf(b) || a.keys - b.keys);
  const group = near === undefined ? best?.group : view.holder(near);
  const first = near ?? slotOfKey(prefix);
  for (let i = 0; i < SLOTS; i++) {
    const slot = (first + i) % SLOTS;
    if (view.holder(slot) === group && !taken.includes(slot)) return slot;
  }
  return undefined;
}
