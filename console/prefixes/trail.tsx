import { h, type VNode } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { RowButton } from '../table.tsx';

interface TrailProps {
  /** The prefixes that lead to the shown level, from the shortest to the longest. */
  readonly trail: readonly string[];
  /** The user has come here by a button that is gone now. */
  readonly takesFocus: boolean;
  readonly go: (trail: readonly string[]) => void;
}

/** Shows where the key browser is, and leads back to the levels above. */
export function Trail({ trail, takesFocus, go }: TrailProps): VNode {
  const list = useRef<HTMLOListElement>(null);
  useLayoutEffect(() => {
    if (takesFocus) list.current?.querySelector<HTMLElement>('li:last-child button')?.focus();
  }, []);
  const parts = ['Top', ...trail.map((prefix, i) => prefix.slice(trail[i - 1]?.length))];
  return (
    <ol class="trail" aria-label="Prefix" ref={list}>
      {parts.map((part, i) => (
        <li key={i}>
          <RowButton
            text={part}
            isCurrent={i === trail.length}
            open={() => go(trail.slice(0, i))}
          />
        </li>
      ))}
    </ol>
  );
}
