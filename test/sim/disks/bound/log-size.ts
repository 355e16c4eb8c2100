import { basename, dirname } from 'node:path';
import type { Replica } from '../../../../src/replica/replica.ts';
import { SimInode } from '../../machine/sim-inode.ts';
import type { SimNode } from '../../sim-cluster.ts';

/** Smaller settings are bounded like this one. */
export const LEAST_LIMIT = 1_000_000;

/** Bytes of a node's log, and of its copy while it is compacted. */
export function logBytes(node: SimNode): number {
  const log = node.machine.running ? node.server?.node.member?.store.log : undefined;
  if (log === undefined) return 0;
  const { names } = node.machine.disk.names.folder(dirname(log.path), 'list');
  const prefix = basename(log.path);
  let bytes = log.isSegmented ? log.waitingBytes : log.bytes;
  for (const [name, file] of names) {
    const counts = name.startsWith(prefix) && /^\.(new|\d+\.seg)$/.test(name.slice(prefix.length));
    if (counts && file instanceof SimInode) bytes += file.size;
  }
  return bytes;
}

/** A witness's smaller snapshot lowers its limit once the log is compacted up to it. */
const snapshotSizes: WeakMap<object, number> = new WeakMap();

/** By machine: the most that it might retain for a member that lags, since its log was last short. */
const retained: WeakMap<object, number> = new WeakMap();

function retainable({ raft, snapshots }: Replica): number {
  const { index = 0, facts } = snapshots.disk.stored?.meta ?? {};
  return [...raft.progress()].some(({ match }) => match < index) ? 2 * facts.totals.bytes : 0;
}

/** How a node's log breaks the bound of docs/persistence.md; null: it does not. */
export function logExcess(node: SimNode, largestEntry = 0): string | null {
  const member = node.machine.running ? (node.server?.node.member ?? null) : null;
  if (member === null) return null;
  if (member.store.log.bytes <= LEAST_LIMIT) {
    retained.delete(node.machine);
    return null;
  }
  const { raftLogMaxFileSize, raftSnapshotDisable } = member.settings;
  if (raftLogMaxFileSize === 0 || raftSnapshotDisable) return null;
  const snapshot = member.isWitness ? member.snapshots.disk.stored?.meta.facts.totals.bytes : 0;
  const earlier = member.snapshots.checkpoints.isBusy ? snapshotSizes.get(member) : 0;
  const size = Math.max(snapshot ?? 0, earlier ?? 0);
  snapshotSizes.set(member, size);
  const limit = Math.max(raftLogMaxFileSize, LEAST_LIMIT, size);
  const bytes = logBytes(node);
  const before = bytes > limit ? (retained.get(node.machine) ?? 0) : 0;
  const extra = Math.max(before, retainable(member));
  retained.set(node.machine, extra);
  if (bytes - extra <= 2 * limit + (largestEntry > limit / 16 ? 2 * largestEntry : 0)) return null;
  return `${node.machine.name}: the log has ${bytes} bytes, with a limit of ${limit}`;
}
