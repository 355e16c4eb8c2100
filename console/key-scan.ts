import { useEffect, useState } from 'preact/hooks';
import type { KeyPage, KeyView, PrefixPage } from '../src/status/api-data-types.ts';
import { post } from './api.ts';
import { addedPrefixes, collator, fullness, literalPattern } from './prefixes/levels.ts';

export const PAGE_KEYS = 50;

export interface Filter {
  readonly db: string;
  readonly pattern: string;
  readonly type: string;
  readonly order: 'prefixes' | 'scan' | 'biggest';
  readonly separator: string;
  /** The prefixes that lead to the shown level. Only the order `prefixes` has levels. */
  readonly trail: readonly string[];
}

/** All pages so far, as one. */
export interface KeyScan extends PrefixPage {
  readonly isRunning: boolean;
  readonly isPaused: boolean;
  readonly error: string;
  pause(isPaused: boolean): void;
  /** Takes newer facts about a key; null: it is gone. */
  update(key: string, view: KeyView | null): void;
}

const START: PrefixPage = {
  items: [],
  prefixes: [],
  cursor: '0',
  scanned: 0,
  hidden: 0,
  total: null,
};

type Stretch = KeyPage & Partial<PrefixPage>;

function parametersOf({ order, separator, trail, ...filter }: Filter): object {
  if (order !== 'prefixes') return filter;
  const prefix = trail.at(-1) ?? '';
  return { ...filter, pattern: filter.pattern || `${literalPattern(prefix)}*`, prefix, separator };
}

function merged(known: PrefixPage, page: Stretch, order: Filter['order']): PrefixPage {
  const added = page.items.toSorted((a, b) => collator.compare(a.key, b.key));
  // SCAN may return a key twice.
  const items = [...new Map([...known.items, ...added].map((one) => [one.key, one])).values()];
  if (order === 'biggest') items.sort((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0)).splice(PAGE_KEYS);
  return {
    items,
    prefixes: addedPrefixes(known.prefixes, page.prefixes ?? []),
    cursor: page.cursor,
    scanned: known.scanned + page.scanned,
    hidden: known.hidden + page.hidden,
    total: known.total ?? page.total,
  };
}

/**
 * Scans until it has `wanted` keys; for the biggest ones, to the end; for prefixes, until it pauses at a
 * level's bounds. The filter must not change.
 */
export function useKeyScan(filter: Filter, wanted: number): KeyScan {
  const { order } = filter;
  const [known, setKnown] = useState(START);
  const [isStopped, setPaused] = useState(false);
  const [maxFullness, setMaxFullness] = useState(1);
  const isFull = order === 'prefixes' && fullness(known) >= maxFullness;
  const isPaused = isStopped || isFull;
  const [error, setError] = useState('');
  const { cursor, items } = known;
  const isRunning = cursor !== null && !isPaused && (order !== 'scan' || items.length < wanted);
  useEffect(() => {
    if (!isRunning) return;
    let isOver = false;
    setError('');
    post<Stretch>(`keys/${order}`, { ...parametersOf(filter), cursor }).then(
      (page) => isOver || setKnown((last) => merged(last, page, order)),
      ({ message }: Error) => {
        if (isOver) return;
        setError(message);
        setPaused(true);
      },
    );
    return () => {
      isOver = true;
    };
  }, [isRunning, cursor, known.scanned]);
  const update: KeyScan['update'] = (key, view) =>
    setKnown((last) => ({
      ...last,
      items: last.items.flatMap((one) => (one.key === key ? (view ?? []) : one)),
      prefixes: last.prefixes.flatMap((one) =>
        one.only?.key !== key ? one : view ? { ...one, only: view } : [],
      ),
    }));
  const pause = (stops: boolean): void => {
    setPaused(stops);
    if (!stops && isFull) setMaxFullness(2 * fullness(known));
  };
  return { ...known, isRunning, isPaused, error, pause, update };
}
