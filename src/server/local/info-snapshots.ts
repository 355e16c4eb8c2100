import type { SnapshotLoader } from '../../replica/snapshot/store/loader.ts';
import { snapshotStatus } from '../status/raft-status.ts';
import type { Fields, InfoSource } from './info-sections.ts';

const NONE = -1;

type Progress = Pick<SnapshotLoader, 'startedAt' | 'totalBytes' | 'loadedBytes'>;

/** The current snapshot, and what was done with snapshots since the process started. */
export function raftSnapshot(source: InfoSource): Fields {
  const snapshot = snapshotStatus(source);
  const running = source.node.member?.snapshots.checkpoints.inProgress ?? null;
  return [
    ['raft_snapshot_filename', source.settings.dbfilename],
    ['raft_snapshot_last_idx', snapshot.index],
    ['raft_snapshot_last_term', snapshot.term],
    ['raft_snapshot_size', snapshot.bytes],
    ['raft_snapshot_time_secs', snapshot.durationSeconds ?? NONE],
    ['raft_snapshots_created', snapshot.created],
    ['raft_snapshots_received', snapshot.received],
    ['raft_snapshot_in_progress', running === null ? 'no' : 'yes'],
    ['raft_snapshot_in_progress_last_idx', running?.index ?? NONE],
    ['raft_snapshot_in_progress_last_term', running?.term ?? NONE],
  ];
}

/** The Redis fields that mean something here: an RDB file is a checkpoint. */
export function persistence(source: InfoSource): Fields {
  const { node, world, saving } = source;
  const snapshot = snapshotStatus(source);
  const snapshots = node.replica?.snapshots;
  const startedAt = snapshots?.checkpoints.startedAt ?? null;
  const seconds =
    startedAt === null ? NONE : Math.floor((world.clock.monotonic() - startedAt) / 1000);
  const fields: Fields = [
    ['loading', node.state === 'loading' || node.replica?.keyspace.isImporting === true ? 1 : 0],
    ['async_loading', 0],
    ['rdb_changes_since_last_save', snapshot.changesSince],
    ['rdb_bgsave_in_progress', snapshot.isRunning ? 1 : 0],
    ['rdb_last_save_time', snapshot.lastSaveSeconds],
    [
      'rdb_last_bgsave_status',
      (snapshot.failure ?? saving.dump?.failure ?? null) === null ? 'ok' : 'err',
    ],
    ['rdb_last_bgsave_time_sec', snapshot.durationSeconds ?? NONE],
    ['rdb_current_bgsave_time_sec', seconds],
    ['rdb_saves', snapshot.created],
    ['aof_enabled', 0],
    ['aof_rewrite_in_progress', saving.isRewriting ? 1 : 0],
    ['aof_rewrite_scheduled', 0],
    ['aof_last_bgrewrite_status', saving.lastRewriteFailed ? 'err' : 'ok'],
    ['aof_last_write_status', 'ok'],
  ];
  if (node.state !== 'loading') return fields;
  const now = world.clock.wall();
  return [...fields, ...loading(snapshots?.progress ?? nothingRead(now), now)];
}

/** The store is being opened, or the snapshot need not be loaded. */
function nothingRead(now: number): Progress {
  return { startedAt: now, totalBytes: 0, loadedBytes: 0 };
}

function loading({ startedAt, totalBytes, loadedBytes }: Progress, now: number): Fields {
  // The total does not include the overhead of records.
  const loaded = Math.min(loadedBytes, totalBytes);
  const elapsed = Math.floor(now / 1000) - Math.floor(startedAt / 1000);
  const part = totalBytes === 0 ? 0 : loaded / totalBytes;
  // In the first second there is nothing to calculate with.
  const eta = elapsed <= 0 ? 1 : Math.floor((elapsed * (totalBytes - loaded)) / (loaded + 1));
  return [
    ['loading_start_time', Math.floor(startedAt / 1000)],
    ['loading_total_bytes', totalBytes],
    ['loading_rdb_used_mem', 0],
    ['loading_loaded_bytes', loaded],
    ['loading_loaded_perc', (part * 100).toFixed(2)],
    ['loading_eta_seconds', eta],
  ];
}
