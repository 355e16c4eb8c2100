import { h, type VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { ClusterView } from '../src/status/api-types.ts';

/** The query that names the chosen group, and the control for it if there are several. */
export function useGroupPicker({ groups }: ClusterView): [query: string, VNode | null] {
  const [query, setQuery] = useState('');
  if (groups.length < 2) return ['', null];
  const picker = (
    <label>
      Group
      <select value={query} onChange={(event) => setQuery(event.currentTarget.value)}>
        {groups.map(({ id, isOwn }) => (
          <option key={id} value={isOwn ? '' : `group=${id}`}>
            {id.slice(0, 8)}
          </option>
        ))}
      </select>
    </label>
  );
  return [query, picker];
}
