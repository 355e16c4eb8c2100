import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { FOLLOW_STATE_KEY, type Keyspace } from '../../keyspace/keyspace.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Coverage } from '../feed/local-replicas.ts';
import type { Position } from '../feed/position.ts';

export type { Position };

/** The Redis that a cluster follows. It is a key of `keyspace.programs`, so snapshots have it. */
export interface FollowState {
  readonly host: string;
  readonly port: number;
  /** The entry of the last REPLICAOF. Entries that name another attempt do nothing. */
  readonly attempt: number;
  /** Null: a full synchronization must come first. */
  readonly position: Position | null;
  /** Why following has stopped until the next REPLICAOF; null: it has not. */
  readonly halt: string | null;
  /** The nodes of a source that is a balsa group, as `host:port`: they stand in for its address. */
  readonly members?: readonly string[];
  // The rest exists from level 4 on.
  /** Which keys a balsa source has offered. */
  readonly coverage?: Coverage | undefined;
  /** Rises with each REPLICAOF, so that the groups of a standby obey the last one. */
  readonly generation?: number;
  /** If all groups follow together: the one that has the link, and the last batch that it has committed. */
  readonly head?: string | undefined;
  readonly batch?: string | undefined;
  /** They do so whatever the source is. Otherwise only if it is a whole balsa cluster. */
  readonly isForAll?: boolean;
  // The rest exists from level 5 on.
  /** A Sentinel has named this source. */
  readonly isBySentinel?: true | undefined;
  /** The position of a copy that is kept and cannot be continued: after a halt, or beside a load. */
  readonly former?: Position | undefined;
  /** How many writes were skipped since the last full synchronization. Absent: none may be. */
  readonly skippedWrites?: number | undefined;
}

/**
 * The balsa that a dataset was last copied from: the ids of its groups, and of those in which its dataset
 * began.
 */
export interface Provenance {
  readonly groups: readonly string[];
  readonly roots: readonly string[];
}

export const READ_ONLY: ErrorReply = new ErrorReply(
  "READONLY You can't write against a read only replica.",
);

/** The `replicaof` line that a leader has last acted on. */
const LINE_KEY = 'follow:line';
/** The {@link Provenance} as JSON, for when the state no longer has the source's coverage. */
const PROVENANCE_KEY = 'follow:provenance';
const ALIAS_KEY = 'follow:alias';

/** Empty: there was none. */
export function notedLine({ programs }: Keyspace): string {
  const line = programs.peek(LINE_KEY);
  return typeof line === 'string' ? line : '';
}

export function noteLine({ programs }: Keyspace, line: string): void {
  if (line === '') programs.delete(LINE_KEY, 0);
  else programs.set(LINE_KEY, line, 0);
}

export function followState({ programs, isFollowing }: Keyspace): FollowState | null {
  const text = isFollowing ? programs.peek(FOLLOW_STATE_KEY) : undefined;
  return typeof text === 'string' ? (JSON.parse(text) as FollowState) : null;
}

export function provenanceOf({ groups, alias, roots = groups }: Coverage): Provenance {
  return { groups: alias === undefined ? groups : [alias], roots };
}

/**
 * The name that a server has taken when it found its own id at its source. Sharded groups cannot be copied.
 */
export function aliasOf({ programs, slots }: Keyspace): string | undefined {
  const alias = slots === null ? programs.peek(ALIAS_KEY) : undefined;
  return typeof alias === 'string' ? alias : undefined;
}

export function setAlias({ programs, level }: Keyspace, alias: string): void {
  if (level >= FIFTH_LEVEL) programs.set(ALIAS_KEY, alias, 0);
}

/** Null: the dataset was never copied from a balsa. This outlasts a promotion. */
export function copiedFrom(keyspace: Keyspace): Provenance | null {
  const coverage = followState(keyspace)?.coverage;
  if (coverage !== undefined) return provenanceOf(coverage);
  const text = keyspace.programs.peek(PROVENANCE_KEY);
  return typeof text === 'string' ? (JSON.parse(text) as Provenance) : null;
}

/**
 * Halts a standby of several groups whose slots have changed, since its position stood for all their keys.
 */
export function voidPosition(keyspace: Keyspace): void {
  const state = followState(keyspace);
  if (keyspace.level < FIFTH_LEVEL || state?.head === undefined) return;
  const halt =
    'a group of this standby was given up with its keys, so the copy is incomplete. REPLICAOF with the ' +
    "source's address copies everything again";
  setFollowState(keyspace, { ...state, position: null, halt });
}

/** Up to which time the dataset has its source's writes; null: it follows none that tells. */
export function sourceTime(keyspace: Keyspace): number | null {
  return followState(keyspace)?.position?.time ?? null;
}

/** Null: the cluster takes writes again. */
export function setFollowState(keyspace: Keyspace, state: FollowState | null): void {
  const isForgotten = keyspace.level >= FIFTH_LEVEL && state?.coverage === undefined;
  const coverage = isForgotten ? followState(keyspace)?.coverage : undefined;
  if (coverage !== undefined)
    keyspace.programs.set(PROVENANCE_KEY, JSON.stringify(provenanceOf(coverage)), 0);
  keyspace.isFollowing = state !== null;
  if (state === null) keyspace.programs.delete(FOLLOW_STATE_KEY, 0);
  else keyspace.programs.set(FOLLOW_STATE_KEY, JSON.stringify(state), 0);
}

/**
 * Whether the source has continued or replaced the dataset since the last REPLICAOF. Until then the position
 * is that of the source before. Only an answer makes the leader append an entry that stores the state again.
 */
export function hasAnswered({ programs }: Keyspace, { attempt, position }: FollowState): boolean {
  return position !== null && programs.version(FOLLOW_STATE_KEY) > attempt;
}

/** As `source_state` in INFO. */
export function phaseOf(
  keyspace: Keyspace,
  state: FollowState,
): 'halted' | 'following' | 'loading' | 'connecting' {
  if (state.halt !== null) return 'halted';
  if (hasAnswered(keyspace, state)) return 'following';
  return keyspace.isImporting ? 'loading' : 'connecting';
}

export function skipsUnsupported(state: FollowState | null | undefined): boolean {
  return state?.skippedWrites !== undefined;
}

/**
 * What a new REPLICAOF keeps of the state before. The position stays, so that a replica of the old source
 * that was promoted can continue. But without the option, a copy that may lack keys must not go on.
 */
export function inheritedBy(
  state: FollowState | null | undefined,
  skips: boolean,
): Pick<FollowState, 'position' | 'skippedWrites'> {
  const position = state?.position ?? null;
  if (skips) return { position, skippedWrites: state?.skippedWrites ?? 0 };
  return { position: skipsUnsupported(state) ? null : position };
}

export function sourceName({ host, port }: Pick<FollowState, 'host' | 'port'>): string {
  return `${host}:${port}`;
}
