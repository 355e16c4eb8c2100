import { hasUndeclaredKeys } from '../../../commands/cross-group/confined.ts';
import { type KeyName, nameOf, type Terms } from '../../../commands/cross-group/format.ts';
import { patternOf } from '../../../commands/cross-group/scope.ts';
import { publishes } from '../../../commands/pubsub/publish.ts';
import { ErrorReply, type Reply } from '../../../resp/reply.ts';
import { ALL_SLOTS, formatRanges, normalized, without } from '../../../slots/ranges.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { heldBy } from '../../../slots/state.ts';
import { showsTime } from './clock-use.ts';
import { isPlain } from './reach.ts';
import {
  isSplittable,
  merged,
  type Piece,
  type Split,
  splitByGroup,
  splitByKey,
  whole,
} from './splitting.ts';
import type { GroupPart, Operation, Work } from './work.ts';

/** Stands for the group of a slot that has none. */
const NOWHERE = '';
const KEY_WEIGHT = 256;

/** What earlier runs have shown that a transaction needs. */
export interface Needs {
  readonly keys: Map<string, KeyName>;
  readonly patterns: KeyName[];
  /** The home, if it is among the transaction's groups. */
  home: string | undefined;
  readonly seed: number;
}

/** Divides a transaction among the groups, by one version of the slot map. It is pure. */
export class Plan {
  readonly #view: SlotView;
  readonly #work: Work;
  readonly #needs: Needs;
  /** The keys whose values must be at the home, by {@link nameOf}. */
  readonly #joint: Map<string, KeyName>;
  readonly #isAboutAll: boolean;
  /** Empty unless the transaction is about all keys. */
  readonly #all: string[];
  readonly #splits: readonly Split[];
  readonly #extent: string;
  readonly keys: readonly KeyName[];
  /** Its arguments in bytes, with a share for the work on each key. */
  readonly weight: number;
  readonly home: string;
  /** Values go from one group to another. */
  readonly lends: boolean;
  readonly parts: Map<string, GroupPart> = new Map();

  constructor(view: SlotView, work: Work, needs: Needs) {
    this.#view = view;
    this.#work = work;
    this.#needs = needs;
    const { operations, watches = [] } = work;
    const hasPatterns = needs.patterns.length > 0;
    this.#isAboutAll = hasPatterns || operations.some(isAboutAll);
    this.#all = this.#isAboutAll ? holdersOf(view) : [];
    this.#joint = this.#jointKeys();
    const keys = [...watches, ...needs.keys.values()];
    for (const operation of operations) for (const key of operation.keys) keys.push(key);
    this.keys = keys;
    const groups = [...new Set([...this.#all, ...keys.map(this.ownerOf)])].sort();
    this.#extent = extentOf(needs);
    this.weight = operations.reduce(
      (sum, { args }) => sum + args.totalSize(),
      keys.length * KEY_WEIGHT,
    );
    this.home = this.#chooseHome(groups);
    this.lends = hasPatterns || this.jointKeys.some((key) => this.ownerOf(key) !== this.home);
    this.#splits = operations.map((operation) => this.#split(operation));
    for (const group of new Set([...groups, this.home])) this.parts.set(group, this.#part(group));
  }

  readonly ownerOf = ({ db, key }: KeyName): string =>
    this.#view.destination(this.#view.slotOf(db, key)) ?? NOWHERE;

  isFor(view: SlotView, work: Work, needs: Needs): boolean {
    return view === this.#view && work === this.#work && extentOf(needs) === this.#extent;
  }

  get jointKeys(): KeyName[] {
    return [...this.#joint.values()];
  }

  /** Why it cannot run by this map; null: it can. */
  get unserved(): ErrorReply | null {
    if (this.parts.has(NOWHERE)) return new ErrorReply('CLUSTERDOWN Hash slot not served');
    const free = this.#isAboutAll ? without(ALL_SLOTS, this.#view.state.ranges) : [];
    if (free.length === 0) return null;
    return new ErrorReply(`CLUSTERDOWN Hash slots ${formatRanges(free)} are not served`);
  }

  /** Whether it can do without an entry. */
  get isRead(): boolean {
    const { operations } = this.#work;
    if (this.lends || operations.some(writes)) return false;
    // Only keys that are known in advance, and indexes, tell when they have changed.
    return (
      this.parts.size === 1 ||
      !operations.some((one) => isOpen(one) || (isAboutAll(one) && !searches(one)))
    );
  }

  get hasWrites(): boolean {
    return this.#work.operations.some(writes);
  }

  /** Whether a reply depends on the transaction's time, in any group but `except`. */
  showsTime(except?: string): boolean {
    return this.#work.operations.some(
      (one, i) =>
        showsTime(one, this.#work.isBatch === true) &&
        this.#splits[i]?.pieces.some(({ group }) => group !== except),
    );
  }

  /** The replies of the operations, from those of each group's steps. */
  replies(byGroup: ReadonlyMap<string, readonly Reply[]>): Reply[] {
    const next = new Map([...byGroup].map(([group, replies]) => [group, replies.values()]));
    const replyOf = ({ group }: Piece): Reply => next.get(group)?.next().value ?? null;
    return this.#splits.map((split) => merged(split, split.pieces.map(replyOf)));
  }

  /** An operation on a key that is at the home runs there, and takes its other keys along. */
  #jointKeys(): Map<string, KeyName> {
    const joint = new Map(this.#needs.keys);
    const hasPatterns = this.#needs.patterns.length > 0;
    const users = new Map<string, Operation[]>();
    const add = ({ keys }: Operation): void => {
      for (const key of keys) joint.set(nameOf(key), key);
    };
    for (const operation of this.#work.operations) {
      const { keys } = operation;
      if (hasPatterns || isOpen(operation)) add(operation);
      else if (keys.length < 2 || isSplittable(operation)) continue;
      else if (new Set(keys.map(this.ownerOf)).size > 1) add(operation);
      else
        for (const name of keys.map(nameOf))
          users
            .set(name, users.get(name) ?? [])
            .get(name)
            ?.push(operation);
    }
    // The loop also visits what it adds.
    for (const name of joint.keys()) users.get(name)?.forEach(add);
    return joint;
  }

  /**
   * The group with the most joint keys, or else one that writes. Among equals this node's own, or else the
   * last, which may wait.
   */
  #chooseHome(groups: readonly string[]): string {
    const { home, patterns } = this.#needs;
    if (home !== undefined && this.#work.isBatch === true) return home;
    if (groups.length < 2) return groups[0] ?? this.#view.state.self;
    // A script's SCAN cursor holds in one group only.
    if (patterns.length > 0) return groups.at(-1) ?? NOWHERE;
    if (home !== undefined && groups.includes(home)) return home;
    const counts = new Map<string, number>();
    for (const { keys } of this.#work.operations.filter(writes))
      for (const key of keys) counts.set(this.ownerOf(key), 0.5);
    // If another group fails, this node's own can still end the transaction. If the own group fails,
    // few transactions begin that would wait for it.
    const { self } = this.#view.state;
    counts.set(self, (counts.get(self) ?? 0) + 0.25);
    for (const group of this.jointKeys.map(this.ownerOf))
      counts.set(group, (counts.get(group) ?? 0) + 1);
    const countOf = (group: string): number => counts.get(group) ?? 0;
    return groups.reduce((best, group) => (countOf(group) < countOf(best) ? best : group));
  }

  readonly #placeOf = (key: KeyName): string =>
    this.#joint.size > 0 && this.#joint.has(nameOf(key)) ? this.home : this.ownerOf(key);

  #split(operation: Operation): Split {
    if (isAboutAll(operation)) {
      // A lent key would be counted twice. So the home answers alone, once it has borrowed all that match.
      const groups = this.lends && !writes(operation) ? [this.home] : this.#all;
      return splitByGroup(operation, groups, this.#needs.seed / 2 ** 32);
    }
    const [key] = operation.keys;
    if (key === undefined) return whole(operation, this.home);
    if (isSplittable(operation)) return splitByKey(operation, this.#placeOf);
    return whole(operation, this.#placeOf(key));
  }

  #part(group: string): GroupPart {
    const { operations, watches = [], original } = this.#work;
    const { patterns, seed } = this.#needs;
    const isHome = group === this.home;
    const mine: { operation: Operation; words: Piece['words'] }[] = [];
    this.#splits.forEach(({ pieces }, i) => {
      for (const piece of pieces)
        if (piece.group === group)
          mine.push({ operation: operations[i] as Operation, words: piece.words });
    });
    const keys = this.jointKeys.filter((key) => this.ownerOf(key) === group);
    const hasJoint = keys.length > 0 || patterns.length > 0;
    const checks = mine.filter(({ operation }) => operation.isCheck === true).length;
    const terms: { -readonly [Name in keyof Terms]?: Terms[Name] } = {};
    if (checks > 0) terms.checks = checks;
    if (keys.length > 0 && (!isHome || this.#needs.keys.size > 0)) terms.keys = keys;
    if (patterns.length > 0) terms.patterns = [...patterns];
    if (this.#all.length > 0) terms.ranges = normalized(heldBy(this.#view.state, group));
    if (isHome && operations.some(isOpen)) terms.seed = seed;
    if (original !== undefined) terms.original = original;
    return {
      isShared: !(hasJoint ? operations : mine.map(({ operation }) => operation)).some(writes),
      isBatch: this.#work.isBatch,
      terms,
      watches: watches.filter((watch) => this.ownerOf(watch) === group),
      steps: mine.map(({ operation, words }) => ({ db: operation.db, words })),
    };
  }

  /** Takes the place of the home's part, to lock its slots ahead of the decision. */
  get homeLock(): GroupPart {
    const { isShared, terms, watches } = this.parts.get(this.home) as GroupPart;
    const all = [...this.jointKeys, ...this.#work.operations.flatMap(({ keys }) => keys)];
    const keys = all.filter((key) => this.ownerOf(key) === this.home);
    const { ranges } = terms;
    return { isShared, terms: { keys, ...(ranges && { ranges }) }, watches, steps: [] };
  }

  /** The patterns of operations that list or count keys while others are lent. */
  get lentPatterns(): KeyName[] {
    if (!this.lends) return [];
    const known = new Set(this.#needs.patterns.map(nameOf));
    return this.#work.operations
      .flatMap(
        ({ command, args, db }) => (command.kind === 'read' && patternOf(command, args, db)) || [],
      )
      .filter((pattern) => !known.has(nameOf(pattern)));
  }
}

/** Needs only grow, so their sizes tell them apart. */
function extentOf({ keys, patterns, home }: Needs): string {
  return `${keys.size} ${patterns.length} ${home}`;
}

export function holdersOf({ state }: SlotView): string[] {
  return [...new Set(state.ranges.map(({ group }) => group))].sort();
}

export function searches({ command }: Operation): boolean {
  return command.usesIndex === 'contents';
}

function isAboutAll({ command, args, db, isForAll }: Operation): boolean {
  if (command.usesIndex === 'contents' || isForAll === true) return true;
  if (isPlain(command)) return false;
  return command.name === 'swapdb' || patternOf(command, args, db) !== null;
}

function isOpen({ command, args }: Operation): boolean {
  return hasUndeclaredKeys(command, args);
}

function writes({ command }: Operation): boolean {
  return command.kind === 'write' || publishes(command);
}
