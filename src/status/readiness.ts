/**
 * Judges whether a node should get traffic. What only refuses writes, such as a full memory or a pause,
 * is no reason: it tends to hit all nodes at once, and clients must still read, delete and see the error.
 */
import type { ProblemCode } from './problems.ts';
import type { NodeStatus, ServingStatus } from './types.ts';

/** A reason in {@link NodeStatus.notReady}. Nodes of all releases use these words. */
export const IMPORTING = 'importing a dataset';

export const COPIED = "its files are a copy of another node's";

export interface Unready {
  readonly code: ProblemCode;
  readonly reason: string;
}

type Report = Pick<NodeStatus, 'raft' | 'log'> & { readonly serving: ServingStatus };

const unready = (code: ProblemCode, reason: string): Unready => ({ code, reason });

/** Null: the node is ready. */
export function whyNotReady(report: Report): Unready | null {
  return ofProcess(report) ?? ofLeader(report) ?? ofStorage(report) ?? ofDataset(report);
}

function ofProcess({ raft: { state }, serving }: Report): Unready | null {
  if (serving.isStopping) return unready('node-stopping', 'shutting down');
  if (serving.isCopy) return unready('copied-files', COPIED);
  if (serving.hasLostEntries) return unready('repairing', 'repairing a damaged log');
  if (state === 'uninitialized') return unready('no-cluster', 'not a member of a cluster');
  if (state === 'joining') return unready('no-cluster', 'joining a cluster');
  if (state === 'loading') return unready('node-loading', 'loading the dataset');
  if (!serving.isQuarantined) return null;
  return unready('quarantined', 'created in the place of a lost group');
}

function ofLeader({ raft, serving }: Report): Unready | null {
  // Its local reads matter most while its region is cut off.
  if (serving.isFreshReader === true) return null;
  if (raft.leaderId === null)
    return unready('no-leader', 'no leader: a majority of the voters is not reachable');
  if (!serving.isLedByWitness) return null;
  return unready('no-leader', 'no leader: a witness is handing over');
}

function ofStorage({ raft, log, serving }: Report): Unready | null {
  if (log.checksum === 'diverged')
    return unready('diverged', 'the dataset has diverged and is replaced');
  // A leader that cannot hand over still serves reads. A follower must hold up a rolling restart.
  const disk = raft.role === 'leader' ? 'ok' : log.disk;
  if (disk === 'full') return unready('disk-full', 'the disk is full');
  if (disk === 'hangs') return unready('disk-hangs', 'the disk does not answer');
  if (!serving.isLeftBehind) return null;
  const code = log.room?.state === 'failing' ? 'log-full' : 'disk-reserve';
  return unready(code, 'no room for more entries');
}

function ofDataset({ raft, log, serving }: Report): Unready | null {
  const behind = (how: string): Unready => unready('catching-up', `catching up: ${how}`);
  if (serving.isImporting) return unready('importing', IMPORTING);
  if (serving.isFreshReader === false)
    return unready('reader-impaired', 'it may be further behind than raft.max-staleness');
  if (!serving.isVoter && !serving.isFreshReader) return behind('not a voter yet');
  if (serving.knowsNoSlots)
    return unready('slots-unassigned', 'no slots: this group is not linked to a cluster');
  if (serving.isFreshReader) return null;
  if (serving.isSlow) return unready('node-slow', 'slow: it is seconds behind its leader');
  if (serving.keepsUp) return null;
  if (!serving.knowsCommit) return behind(`no entry of term ${raft.term} is committed here`);
  const { appliedIndex, commitIndex } = log;
  if (appliedIndex >= commitIndex) return null;
  return behind(`applied entry ${appliedIndex} of ${commitIndex}`);
}
