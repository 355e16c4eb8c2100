import { type Budget, charsOf } from '../../budget/budget.ts';
import { SetValue } from '../../keyspace/set/value.ts';
import type { SortedSet } from '../../keyspace/sorted-set/sorted-set.ts';
import { Entries, MEMBER_WORDS } from '../../keyspace/tables/entries.ts';
import type { KeyHash } from '../../keyspace/tables/key-hash.ts';
import { KeyTable } from '../../keyspace/tables/key-table.ts';
import { Elements } from './replies.ts';

/** How two scores of the same member become one. `count` is a sum in which every score is 1. */
export type Aggregate = 'sum' | 'min' | 'max' | 'count';

/** An input: a sorted set, or a set, in which every score is 1. Scores are multiplied by the weight. */
export interface Source {
  readonly size: number;
  readonly weight: number;
  /** Without the weight. */
  score(member: string): number | undefined;
  /** With scores without the weight. */
  forEach(visit: (member: string, score: number) => void): void;
  /** Visits members in any order until `visit` returns false. */
  everyMember(visit: (member: string) => boolean): void;
}

const NOTHING: Source = {
  size: 0,
  weight: 1,
  score: () => undefined,
  forEach: () => {},
  everyMember: () => {},
};

/** Bytes per element while a result is built. */
const ELEMENT_BYTES = 30;

/** The value at a key as an input, whose use is charged to `budget`; a missing one is empty. */
export function sourceOf(
  value: SortedSet | SetValue | undefined,
  weight: number,
  budget: Budget,
): Source {
  if (value === undefined) return { ...NOTHING, weight };
  const found = (member: string): string => {
    budget.find(1, member.length);
    return member;
  };
  if (!(value instanceof SetValue)) {
    return {
      size: value.size,
      weight,
      score: (member) => value.score(found(member)),
      forEach: (visit) => {
        budget.look(value.size);
        value.forEach(visit);
      },
      everyMember: (visit) => value.everyMember((member) => visit(found(member))),
    };
  }
  return {
    size: value.size,
    weight,
    score: (member) => (value.has(found(member)) ? 1 : undefined),
    forEach: (visit) => {
      budget.look(value.size);
      value.forEach((member) => {
        visit(member, 1);
      });
    },
    everyMember: (visit) => {
      value.every((member) => visit(found(member)));
    },
  };
}

/** The members of all sources, in order. */
export function union(
  hash: KeyHash,
  sources: readonly Source[],
  aggregate: Aggregate,
  budget: Budget,
): Elements {
  const scores = new KeyTable<number>(hash, new Entries(MEMBER_WORDS, Number.NaN));
  for (const source of bySize(sources)) {
    source.forEach((member, unweighted) => {
      const score = weighted(counted(unweighted, aggregate), source.weight);
      const id = scores.find(member);
      budget.find(1, member.length);
      budget.spendBytes(id === -1 ? ELEMENT_BYTES : 0);
      if (id === -1) scores.add(member, score);
      else scores.entries.setValue(id, aggregated(scores.entries.value(id), score, aggregate));
    });
  }
  return sorted(elementsOf(scores), budget);
}

/** The members common to all sources, in order. */
export function intersection(
  sources: readonly Source[],
  aggregate: Aggregate,
  budget: Budget,
): Elements {
  const [smallest, ...others] = bySize(sources);
  const elements = new Elements();
  smallest?.forEach((member, unweighted) => {
    let score = weighted(counted(unweighted, aggregate), smallest.weight);
    for (const other of others) {
      const found = other.score(member);
      if (found === undefined) return;
      score = aggregated(score, counted(found, aggregate) * other.weight, aggregate);
    }
    budget.spendBytes(ELEMENT_BYTES);
    elements.add(member, score);
  });
  return sorted(elements, budget);
}

/** Counts the members common to all sources, up to `limit`; 0: no limit. */
export function intersectionSize(sources: readonly Source[], limit: number): number {
  const [smallest, ...others] = bySize(sources);
  let size = 0;
  smallest?.everyMember((member) => {
    if (others.every((other) => other.score(member) !== undefined)) size++;
    return size !== limit || limit === 0;
  });
  return size;
}

/** The members of the first source that are in no other, in order. */
export function difference(hash: KeyHash, sources: readonly Source[], budget: Budget): Elements {
  const [first, ...others] = sources;
  if (first === undefined || first.size === 0) return new Elements();
  let total = 0;
  for (const source of sources) total += source.size;
  budget.spendBytes(first.size * ELEMENT_BYTES);
  // Looking up each member in the others ends early for those not wanted.
  if ((first.size * sources.length) / 2 <= total) {
    const elements = new Elements();
    const largestFirst = bySize(others).reverse();
    first.forEach((member, score) => {
      if (largestFirst.some((other) => other.score(member) !== undefined)) return;
      elements.add(member, score);
    });
    return sorted(elements, budget);
  }
  budget.find(total);
  const left = new KeyTable<number>(hash, new Entries(MEMBER_WORDS, Number.NaN));
  first.forEach((member, score) => {
    budget.text(member.length);
    left.add(member, score);
  });
  for (const other of others) {
    other.forEach((member) => {
      budget.text(member.length);
      const id = left.find(member);
      if (id !== -1) left.remove(id);
    });
  }
  return sorted(elementsOf(left), budget);
}

/** Smallest first: the order in which Redis adds up scores. */
function bySize(sources: readonly Source[]): Source[] {
  return [...sources].sort((a, b) => a.size - b.size);
}

function counted(score: number, aggregate: Aggregate): number {
  return aggregate === 'count' ? 1 : score;
}

/** Infinity times zero is zero here. */
function weighted(score: number, weight: number): number {
  const product = score * weight;
  return Number.isNaN(product) ? 0 : product;
}

/** `b` may be NaN: a sum is then 0, and `b` is neither smaller nor greater. */
function aggregated(a: number, b: number, aggregate: Aggregate): number {
  if (aggregate === 'min') return b < a ? b : a;
  if (aggregate === 'max') return b > a ? b : a;
  const sum = a + b;
  return Number.isNaN(sum) ? 0 : sum;
}

function elementsOf({ entries }: KeyTable<number>): Elements {
  const elements = new Elements();
  for (let id = 0; id < entries.count; id++) elements.add(entries.key(id), entries.value(id));
  return elements;
}

/** The same elements in the order of a sorted set. */
export function sorted({ members, scores }: Elements, budget: Budget): Elements {
  budget.sort(members.length);
  budget.text(charsOf(members));
  const order = new Uint32Array(members.length).map((_, i) => i);
  order.sort((i, k) => {
    const difference = (scores[i] as number) - (scores[k] as number);
    if (difference < 0 || difference > 0) return difference;
    // The difference of two equal infinities is NaN.
    return (members[i] as string) < (members[k] as string) ? -1 : 1;
  });
  const elements = new Elements();
  for (const i of order) elements.add(members[i] as string, scores[i] as number);
  return elements;
}
