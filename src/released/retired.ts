/**
 * Exports of releases that the server no longer uses. Only the facades of `tools/released` import this
 * module. What is added here keeps the code that it had in its release.
 */

import { LIMITS } from '../base/limits.ts';
import { Malformed, readPeerJson } from '../base/peer-json/read.ts';
import { type Validator, validators } from '../base/peer-json/validators.js';
import type { Coverage } from '../commands/feed/local-replicas.ts';
import { lastLoadDone } from '../commands/load/state.ts';
import { allFeatures } from '../features/all.ts';
import { restoredGroup } from '../features/replication/cluster/coverage.ts';
import { isOneOfSeveral } from '../features/replication/follow/scope.ts';
import type { Done } from '../features/sharding/host.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import { versionOf } from '../keyspace/rdb/dump.ts';
import { RDB_ARRAY, RDB_VERSION_8_8 } from '../keyspace/rdb/rdb-type.ts';
import { InputFile } from '../redis-files/input.ts';
import type { Reply } from '../resp/reply.ts';
import type { Shared } from '../server/node/shared.ts';
import { Server as BareServer, type ServerSetup } from '../server/server.ts';
import type { Session } from '../server/session/session.ts';
import { type Answer, type Question, readQuestionFrame } from '../server/status/questions.ts';
import { formatRanges, without } from '../slots/ranges.ts';
import type { BlobIo } from '../world/blobs/io.ts';
import { realBlobIo as currentBlobIo } from '../world/blobs/real-io.ts';
import { USUAL_FLAGS } from '../world/service/compiler-flags.ts';
import type { Files } from '../world/world.ts';

// Release 0.4 gave these names of 0.3 to their successors, as docs/upgrading.md says. Do not add to them.
export { assignIfPossible as assignOrFail } from '../commands/json/set.ts';
// These were only renamed.
export {
  flushDatabases as emptyDatabases,
  flushDataset as emptyDataset,
} from '../commands/load/load-entry.ts';
export { Job as CommitBatching } from '../features/sharding/cross-group/job.ts';
export { DiskReserve as FileRoom } from '../replica/space/disk-reserve.ts';
export { LogSpace as Shortage } from '../replica/space/log-space.ts';
export { WaitingShare as WaitingWriters } from '../replica/space/pacing.ts';
export { NO_REPLY_FROM_GROUP as UNKNOWN } from '../server/errors.ts';
export { ProxyClient as GroupProxy, ProxyClient as WaitingLanes } from '../server/proxy/client.ts';
export {
  ClientQueue as GroupLane,
  ClientQueue as Lane,
  ProxiedCommand as Forward,
  ProxiedCommand as Relay,
  queueOf as groupLaneOf,
  queueOf as laneOf,
} from '../server/proxy/client-queue.ts';

import type { ReplicationHost } from '../features/replication/host.ts';

export { judge as resultsOf } from '../server/proxy/in-doubt.ts';
export { LeaderConnection as Way } from '../server/proxy/leader-connection.ts';
export { OwnSession as BorrowedSession } from '../server/session/own-session.ts';
export { Session as ClientState, Session as FlowState } from '../server/session/session.ts';
export { EARLIER_COMMANDS as HOLD_FOR_SESSION } from '../server/session/wait.ts';

/** In releases, a server has all features, but whoever wants the HTTP port constructs that. */
export class Server extends BareServer {
  constructor(setup: Omit<ServerSetup, 'features'>) {
    super({ ...setup, features: (core) => allFeatures(core).filter(({ open }) => !open) });
    Object.assign(this, { groups: this.services.sharding, replication: this.services.replication });
  }

  get isStopping(): boolean {
    return this.lifecycle.isStopping;
  }
}

export const isStandaloneClient = ({ mode }: Session): boolean => mode.seesAllGroups;
export const ALL_GROUPS = 'all-groups';
export const COORDINATOR = 'coordinator';
export const MEASURED_BYTES: number = LIMITS.unmeasuredReplyBytes;
export const MAX_DECISIONS: number = LIMITS.decisions;
export const MAX_LOCKS: number = LIMITS.locks;
export const BUSY_FLAGS: typeof USUAL_FLAGS = { ...USUAL_FLAGS, inlining: 3000, budget: 20_000 };
export const CALM_FLAGS: typeof USUAL_FLAGS = { ...BUSY_FLAGS, checks: 60, small: 0 };

export const addressBook: Validator = validators.addressBook;
export const greeting: Validator = validators.greeting;
export const hello: Validator = validators.hello;
export const news: Validator = validators.news;
export const piece: Validator = validators.piece;
export const report: Validator = validators.report;

export function isLoadDone(keyspace: Keyspace, id: string): boolean {
  return lastLoadDone(keyspace) === id;
}

export function holdForChange(reply: Reply): object {
  return { kind: 'hold-for-leader', atLeast: 3000, reply };
}

export function isListOf<T>(value: unknown, isItem: (item: unknown) => boolean): value is T[] {
  return Array.isArray(value) && value.every(isItem);
}

export function isText(value: unknown): value is string {
  return typeof value === 'string';
}

export function readStatusFrame<T extends Question | Answer>(header: Buffer): [number, T] | null {
  const answer = readPeerJson<[number, T]>('answerFrame', header.toString('utf8'));
  return answer instanceof Malformed ? (readQuestionFrame(header) as [number, T] | null) : answer;
}

/** Reports when the server begins or ceases to handle more than one command a millisecond. */
export function watchLoad(
  source: Pick<Shared, 'now' | 'events' | 'node' | 'statistics'>,
  changed: (isBusy: boolean) => void,
): void {
  let last = { at: source.now(), work: 0, isBusy: false };
  source.events.tick.add(() => {
    const [at, { member }] = [source.now(), source.node];
    if (at < last.at + 500) return;
    const work = source.statistics.commands + (member ? member.applied + member.turns.count : 0);
    const isBusy = work - last.work >= at - last.at;
    if (isBusy !== last.isBusy) changed(isBusy);
    last = { at, work, isBusy };
  });
}

/** The first 16 MiB of a file; empty if it does not exist. */
export function readText(files: Files, path: string): string {
  if (!files.exists(path)) return '';
  const input = new InputFile(files, path);
  try {
    return input.text(0, Math.min(input.size, 16 * 1024 * 1024));
  } finally {
    input.close();
  }
}

/** Passes REPLICAOF NO ONE to the leader of the head, which knows whether all writes have arrived. */
export function askHead({ groups: { calls } }: ReplicationHost, head: string, done: Done): void {
  const options = { timeout: calls.timeout, isSlow: true, callee: head };
  calls.once(() => calls.addresses(head), ['RAFT.SLOTS', 'PROMOTE', head], options, done);
}

/** Why following must halt before it deletes keys that no client has deleted; null: it would not. */
export function lostData(
  keyspace: Keyspace,
  had: Coverage | undefined,
  offered: Coverage | undefined,
): string | null {
  if (had === undefined || offered === undefined) return null;
  const disaster = had.scope === 'cluster' ? disasterBetween(had, offered) : null;
  if (disaster !== null && (keyspace.size > 0 || isOneOfSeveral(keyspace)))
    return (
      `${disaster}, and this copy is kept, because it may be the only one of the latest writes. Export it or ` +
      'promote it with FORCE. REPLICAOF with its address accepts the loss'
    );
  const lost = formatRanges(without(had.slots, offered.slots));
  if (lost === '') return null;
  return (
    `its slots ${lost.slice(0, 200)} have moved to another group, and this copy is kept. Once both sites are at ` +
    'feature level 4, REPLICAOF with its address follows all its groups'
  );
}

function disasterBetween(had: Coverage, offered: Coverage): string | null {
  if ((offered.seized ?? 0) > (had.seized ?? 0)) return 'it has given up the keys of a lost group';
  if (!offered.groups.some((group) => had.groups.includes(group)))
    return 'it has come back as another cluster, as after a restore or a restart without its files';
  const group = restoredGroup(had.clusters, offered.clusters);
  return group === undefined ? null : `it has restored or recovered its group ${group}`;
}

export function holdsArray(payload: Buffer): boolean {
  return payload[0] === RDB_ARRAY && versionOf(payload) === RDB_VERSION_8_8;
}

/** The server reads this bound from `LIMITS.outcomeBytes`. */
export const MAX_OUTCOME_BYTES: number = 16 * 1024 * 1024;

/** The server uses `readInto` instead of `read`. */
export const realBlobIo: BlobIo & { read: typeof readBlob } = {
  ...currentBlobIo,
  read: readBlob,
};

function readBlob(
  path: string,
  position: number,
  length: number,
  done: (error: Error | null, bytes: Buffer | null) => void,
): void {
  const bytes = Buffer.allocUnsafe(length);
  currentBlobIo.readInto(path, position, [bytes], (error, bytesRead) =>
    done(error, bytesRead === null ? null : bytes.subarray(0, bytesRead)),
  );
}
