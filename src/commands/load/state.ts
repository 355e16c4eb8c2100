import { type Keyspace, LOAD_STATE_KEY } from '../../keyspace/keyspace.ts';

/** A load that has begun and not ended. It is a key of `keyspace.programs`, so snapshots have it. */
export interface LoadState {
  /** Chosen by the sender; empty while a new cluster waits for its `founder` to begin. */
  readonly id: string;
  /** The number of the next piece. */
  readonly next: number;
  /** The node whose files a new cluster starts with; 0: a client sends the pieces. */
  readonly founder: number;
  /** From level 4 on: the sender has asked to replace what the cluster has. */
  readonly replaces?: true;
}

/** The id of the last load that was completed. */
const DONE_KEY = 'load:done';
/** The large value whose parts are arriving. Here it is neither evicted nor seen. */
export const PARTIAL_KEY = 'load:value';

export function loadState({ programs }: Keyspace): LoadState | null {
  const text = programs.peek(LOAD_STATE_KEY);
  return typeof text === 'string' ? (JSON.parse(text) as LoadState) : null;
}

/** Null: no load is under way any more. */
export function setLoadState(keyspace: Keyspace, state: LoadState | null): void {
  const { programs } = keyspace;
  if (keyspace.isImporting) keyspace.importedAt = keyspace.index;
  keyspace.isImporting = state !== null;
  if (state === null) programs.delete(LOAD_STATE_KEY, 0);
  else programs.set(LOAD_STATE_KEY, JSON.stringify(state), 0);
}

/** The id of the last load that was completed, or null. */
export function lastLoadDone({ programs }: Keyspace): string | null {
  const id = programs.peek(DONE_KEY);
  return typeof id === 'string' ? id : null;
}

export function noteLoadDone({ programs }: Keyspace, id: string): void {
  programs.set(DONE_KEY, id, 0);
}

/** If its first configuration names an importer, a cluster serves no data until that has loaded its files. */
export function awaitImporter(
  keyspace: Keyspace,
  change: { readonly kind: string; readonly importer?: number } | null,
): void {
  const founder = change?.importer;
  if (founder !== undefined) setLoadState(keyspace, { id: '', next: 0, founder });
}
