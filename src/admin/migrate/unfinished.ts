/**
 * Ends imports that were interrupted. An import ends in the first group first, and only once all groups
 * have all their keys. So that group decides: what it has completed is completed everywhere, and the rest
 * is undone.
 */
import { fieldsOf } from '../connection.ts';
import { AdminError } from '../tools.ts';
import type { LoadLink } from './load-link.ts';

/** Releases before 0.4 tell only whether they follow or load. */
export interface LoadStatus {
  readonly isFollowing: boolean;
  readonly isLoading: boolean;
  /** Empty if the load cannot go on. */
  readonly id: string;
  readonly pieces: string;
  readonly isUndoable: boolean;
  /** The id of the last import that was completed, or empty. */
  readonly completed: string;
}

export async function loadStatus(link: LoadLink): Promise<LoadStatus> {
  const fields = fieldsOf(await link.ask(['STATUS']));
  const text = (name: string): string => String(fields.get(name) ?? '');
  return {
    isFollowing: text('state') === 'following',
    isLoading: text('state') === 'loading',
    id: text('id'),
    pieces: text('pieces'),
    isUndoable: text('undoable') === '1',
    completed: text('completed'),
  };
}

/** Completes in all groups what one has completed. */
export async function completeDecided(links: readonly LoadLink[]): Promise<void> {
  const all = await Promise.all(links.map(loadStatus));
  for (const [i, { id, pieces }] of all.entries()) {
    if (id === '' || !all.some(({ completed }) => completed === id)) continue;
    await links[i]?.ask(['END', id, pieces]);
  }
}

export const FOLLOWS = 'the cluster follows a Redis: end that with REPLICAOF NO ONE';
const COMPLETED =
  'The import had already replaced the data of a group, so it is now complete in all';
const UNDONE = 'Import aborted: the earlier keys and functions are back';
const DELETED = 'Import aborted: what it had loaded is deleted';

/** Returns what has happened, as lines for the user. */
export async function abortImport(links: readonly LoadLink[]): Promise<string[]> {
  const lines = new Set<string>();
  /** Imports that can no longer be completed. For these, a group that is down holds up no earlier one. */
  const failed = new Set(['']);
  for (const link of links) {
    const { isFollowing, isLoading, id, isUndoable } = await loadStatus(link);
    if (isFollowing) throw new AdminError(FOLLOWS);
    if (link !== links[0] && !failed.has(id)) {
      // Its tool may still be running.
      await links[0]?.ask(['ABORT', id]);
      await completeDecided(links);
    }
    if (!isLoading) continue;
    await link.ask(['ABORT', ...(id === '' ? [] : [id])]);
    if (id !== '' && (await loadStatus(link)).completed === id) lines.add(COMPLETED);
    else {
      failed.add(id);
      lines.add(isUndoable ? UNDONE : DELETED);
    }
  }
  if (lines.has(DELETED)) lines.delete(UNDONE);
  return lines.size === 0 ? ['No import is under way'] : [...lines];
}
