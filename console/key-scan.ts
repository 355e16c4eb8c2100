import { useEffect, useState } from 'preact/hooks';
import type { KeyPage, KeyView } from '../src/status/api-data-types.ts';
import { post } from './api.ts';

export const PAGE_KEYS = 50;

export interface Filter {
  readonly db: string;
  readonly pattern: string;
  readonly type: string;
  readonly order: 'scan' | 'biggest';
}

/** All pages so far, as one. */
export interface KeyScan extends KeyPage {
  readonly isRunning: boolean;
  readonly isPaused: boolean;
  readonly error: string;
  pause(isPaused: boolean): void;
  /** Takes newer facts about a key; null: it is gone. */
  update(key: string, view: KeyView | null): void;
}

const START: KeyPage = { items: [], cursor: '0', scanned: 0, hidden: 0, total: null };
const collator = new Intl.Collator('en', { numeric: true });

function merged(known: KeyPage, page: KeyPage, order: Filter['order']): KeyPage {
  const added = page.items.toSorted((a, b) => collator.compare(a.key, b.key));
  // SCAN may return a key twice.
  const items = [...new Map([...known.items, ...added].map((one) => [one.key, one])).values()];
  if (order === 'biggest') items.sort((a, b) => (b.bytes ?? 0) - (a.bytes ?? 0)).splice(PAGE_KEYS);
  return {
    items,
    cursor: page.cursor,
    scanned: known.scanned + page.scanned,
    hidden: known.hidden + page.hidden,
    total: known.total ?? page.total,
  };
}

/** Scans until it has `wanted` keys; for the biggest ones, to the end. The filter must not change. */
export function useKeyScan({ order, ...filter }: Filter, wanted: number): KeyScan {
  const [known, setKnown] = useState(START);
  const [isPaused, setPaused] = useState(false);
  const [error, setError] = useState('');
  const { cursor, items } = known;
  const isRunning = cursor !== null && !isPaused && (order === 'biggest' || items.length < wanted);
  useEffect(() => {
    if (!isRunning) return;
    let isOver = false;
    setError('');
    post<KeyPage>(`keys/${order}`, { ...filter, cursor }).then(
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
    }));
  return { ...known, isRunning, isPaused, error, pause: setPaused, update };
}
