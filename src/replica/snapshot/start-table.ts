import type { SnapshotMeta } from './store/meta.ts';

/** What a log on disk says about itself. */
export interface LogFound {
  readonly clusterId: string;
  readonly nodeId: number;
  /** Index of the entry before its first. */
  readonly base: number;
  readonly last: number;
  /** Term of an entry from `base` to `last`. */
  readonly term: (index: number) => number;
}

export type StartVerdict =
  /** This node belongs to no cluster. */
  | { readonly kind: 'new'; readonly row: string }
  /**
   * The same, but there is a snapshot whose log is gone: it is moved aside before anything is
   * stored.
   */
  | { readonly kind: 'orphan'; readonly row: string }
  /** Load the snapshot, if there is one, then the log after it. */
  | { readonly kind: 'run'; readonly row: string }
  /** The log does not lead to the snapshot, and restarts after it. */
  | { readonly kind: 'reset-log'; readonly row: string }
  /** The log does not go back to a snapshot: `text` says so. Only another node can fill the gap. */
  | { readonly kind: 'gap'; readonly row: string; readonly text: string }
  /** Continuing could lose or mix up data: `text` says what is wrong and what to do. */
  | { readonly kind: 'fatal'; readonly row: string; readonly text: string };

/**
 * How to start with each pair of log and snapshot. If either cannot be read at all, that was found
 * before (raftlog's recovery table, and the checksums of the snapshot).
 */
export function decideStart(log: LogFound | null, snapshot: SnapshotMeta | null): StartVerdict {
  if (log === null)
    return snapshot === null ? { kind: 'new', row: 'S1' } : { kind: 'orphan', row: 'S2' };
  if (snapshot === null) {
    if (log.base === 0) return { kind: 'run', row: 'S3' };
    return gap(
      'S4',
      `Log refers to snapshot ${log.base} which was not loaded: there is no snapshot`,
    );
  }
  if (log.clusterId !== snapshot.clusterId) {
    return fatal(
      'S5',
      `Log and snapshot have different dbids: ${log.clusterId} and ${snapshot.clusterId}`,
    );
  }
  if (snapshot.index < log.base) {
    return gap(
      'S6',
      `Log starts behind entry ${log.base}, and the snapshot ends at ${snapshot.index}: entries are missing`,
    );
  }
  if (snapshot.index > log.last) return { kind: 'reset-log', row: 'S7' };
  if (log.term(snapshot.index) !== snapshot.term) return { kind: 'reset-log', row: 'S8' };
  return { kind: 'run', row: 'S9' };
}

function gap(row: string, text: string): StartVerdict {
  return { kind: 'gap', row, text };
}

function fatal(row: string, what: string): StartVerdict {
  const help =
    'This node cannot start from these files. Remove it from the cluster (RAFT.NODE REMOVE), ' +
    'move its files away and join it again as a new node.';
  return { kind: 'fatal', row, text: `${what}. ${help}` };
}
