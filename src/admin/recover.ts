import {
  createLog,
  type Log,
  logExists,
  logFiles,
  openLog,
  RECORD_HEADER_BYTES,
  removeLog,
  sealRecord,
} from '../../raftlog/index.ts';
import { FIRST_LEVEL } from '../base/feature-level.ts';
import type { NodeId } from '../base/ids.ts';
import { messageOf } from '../base/message-of.ts';
import { ENTRY_CONFIGURATION, packConfiguration, readTime, TIME_BYTES } from '../replica/entry.ts';
import { newSecret } from '../replica/links/handshake.ts';
import { needsNewerRelease, SEGMENTS_LEVEL } from '../replica/log-version.ts';
import { decideStart } from '../replica/snapshot/start-table.ts';
import { META_KEY, type StoredMeta, unpackMeta } from '../replica/snapshot/store/meta.ts';
import { randomDigits } from '../world/random-digits.ts';
import type { Address } from '../world/world.ts';
import { noWords, readOptions, required } from './options.ts';
import { type NodePaths, nodePaths } from './paths.ts';
import {
  DEFAULT_ADDRESS,
  newNodeId,
  publishLog,
  readAddress,
  refuseIfInUse,
  sayHowToStart,
} from './restore.ts';
import { salvagedLog } from './salvaged-log.ts';
import { countText, plainText, sizeText, timeText } from './sizes.ts';
import { copySnapshot } from './snapshot-copy.ts';
import { readStoredState } from './source/stored-state.ts';
import {
  appendUnfollow,
  type Followed,
  followedIn,
  readFollowing,
  unfollowText,
} from './source/unfollow.ts';
import {
  type AdminCommand,
  AdminError,
  type AdminTools,
  DONE,
  LookError,
  type StoreView,
} from './tools.ts';
import { finished, given } from './waiting.ts';

const HELP = `balsa-admin recover --from DIR --dir NEWDIR [options]

Creates a new one-node cluster from a stopped node, after the permanent loss of the majority.
Copies the snapshot and the log, up to the first entry that is damaged.
DIR is not changed. If the cluster followed another server (REPLICAOF), the new one does not.

  --from DIR            data directory of the surviving node
  --dir NEWDIR          data directory of the new node; created if missing
  --log-filename NAME   raft.log-filename of both; default: redisraft.db
  --addr HOST:PORT      the new node's raft.addr; default: ${DEFAULT_ADDRESS}
  --yes                 do not ask for confirmation

If several nodes survive, use the one with the newest log: see \`balsa-admin verify --dir DIR\`.
If a majority can be restarted, do that instead: it loses nothing.
`;

/** Log bytes read and written at a time. */
const READ_BYTES: number = 4 * 1024 * 1024;

const SEED_DIGITS = 16;

export const recover: AdminCommand = {
  name: 'recover',
  help: HELP,
  run: async (args, tools) => {
    const known = { values: ['from', 'dir', 'log-filename', 'addr'], flags: ['yes'] };
    const options = readOptions(args, known);
    noWords(options);
    const logFilename = options.values.get('log-filename');
    const text = options.values.get('addr') ?? DEFAULT_ADDRESS;
    const address = readAddress(text);
    const dir = required(options, 'dir', 'NEWDIR');
    const recovery = new Recovery(tools, {
      from: nodePaths(required(options, 'from', 'DIR'), logFilename),
      to: nodePaths(dir, logFilename),
      address,
    });
    await recovery.run(dir, options.values.has('yes'));
    sayHowToStart(tools, { dir, address, logFilename });
    return DONE;
  },
};

interface Plan {
  readonly from: NodePaths;
  readonly to: NodePaths;
  readonly address: Address;
}

/** What could be read of the old node. */
interface Found {
  /** Null if none can be read. */
  readonly log: Log | null;
  readonly view: StoreView | null;
  readonly stored: StoredMeta | null;
}

class Recovery {
  readonly #tools: AdminTools;
  readonly #plan: Plan;
  #clusterId = '';

  constructor(tools: AdminTools, plan: Plan) {
    this.#tools = tools;
    this.#plan = plan;
  }

  async run(dir: string, isSure: boolean): Promise<void> {
    const { to } = this.#plan;
    const { world, out, ask } = this.#tools;
    if (logExists(world.files, to.log)) throw new AdminError(`${to.log} already exists`);
    if (world.files.exists(to.snapshot)) throw new AdminError(`${to.snapshot} already exists`);
    const tooNew = needsNewerRelease(this.#tools.look, this.#plan.from.log);
    if (tooNew !== null) throw new AdminError(tooNew);
    await refuseIfInUse(this.#tools, this.#plan.from);
    await refuseIfInUse(this.#tools, to);
    const view = await this.#view();
    const source = `${to.log}.source`;
    try {
      const stored = await storedIn(view);
      world.files.makeDirectory(dir);
      const found = { log: this.#copyLog(source, stored), view, stored };
      this.#explain(found);
      const { attempts } = await this.#findSource(found);
      if (!isSure && (await ask("Type 'yes' to continue: ")).trim() !== 'yes') {
        throw new AdminError('nothing was done');
      }
      const id = await this.#build(found, attempts);
      out(`${dir} holds node ${id} of the new cluster ${this.#clusterId}. Start it:`);
    } finally {
      if (view !== null) await finished((done) => view.close(done));
      removeLog(world.files, source);
      this.#tools.progress('');
    }
  }

  /** The old node's snapshot; null if it has none. */
  async #view(): Promise<StoreView | null> {
    const { from } = this.#plan;
    const { world, look, view } = this.#tools;
    if (!world.snapshots.exists(from.snapshot)) {
      if (!logExists(look, from.log)) throw new LookError(`${from.log}: no such file`);
      return null;
    }
    try {
      return await given<StoreView | null>((done) => view(from.snapshot, done));
    } catch (error) {
      const isInUse = error instanceof Error && 'code' in error && error.code === 'LOCKED';
      if (isInUse) throw new LookError(`a server is running on ${from.log}: stop it first`);
      throw new AdminError(messageOf(error));
    }
  }

  /** Opens a copy of the old log: opening a log repairs its end, and the old folder must not change. */
  #copyLog(path: string, stored: StoredMeta | null): Log | null {
    const { look, out } = this.#tools;
    const { log } = this.#plan.from;
    if (!logExists(look, log)) {
      out(`${log} is missing: only the snapshot can be recovered.`);
      return null;
    }
    try {
      return this.#openCopy(path);
    } catch (error) {
      const why = messageOf(error).replaceAll(path, log);
      removeLog(this.#tools.world.files, path);
      const options = { ...this.#logOptions, path };
      const salvaged = salvagedLog(this.#tools, log, stored?.meta ?? null, options);
      if (salvaged === null && stored === null) throw new AdminError(why);
      out(`The log cannot be read: ${why}`);
      const rest = salvaged === null ? 'the snapshot' : `entries up to ${salvaged.lastIndex}`;
      out(`Only ${rest} can be recovered.`);
      return salvaged;
    }
  }

  #openCopy(path: string): Log {
    const { look, world } = this.#tools;
    const { log } = this.#plan.from;
    removeLog(world.files, path);
    for (const name of new Set([log, ...logFiles(look, log).data])) {
      if (look.exists(name)) this.#copyFile(name, path + name.slice(log.length));
    }
    return openLog({ ...this.#logOptions, path });
  }

  #copyFile(source: string, path: string): void {
    const { look, world } = this.#tools;
    const from = look.open(source, { create: false });
    const to = world.files.open(path, { create: true });
    to.truncate(0);
    const buffer = Buffer.alloc(READ_BYTES);
    const size = from.size();
    for (let at = 0; at < size; ) {
      const length = from.read(buffer, 0, buffer.length, at);
      to.write([buffer.subarray(0, length)], at);
      at += length;
      this.#tools.progress(`copying the log: ${sizeText(at)} of ${sizeText(size)}`);
    }
    from.close();
    to.close();
    this.#tools.progress('');
  }

  get #logOptions(): Pick<Parameters<typeof openLog>[0], 'files' | 'fsync' | 'microseconds'> {
    const { files, clock } = this.#tools.world;
    return { files, fsync: true, microseconds: () => clock.microseconds() };
  }

  #explain({ log, stored }: Found): void {
    const { out } = this.#tools;
    const snapshot = stored?.meta ?? null;
    if (log === null) {
      const { clusterId, index, time } = snapshot ?? { clusterId: '?', index: 0, time: 0 };
      out(
        `The snapshot is of entry ${index} of cluster ${plainText(clusterId)}, made ${timeText(time)}.`,
      );
      out('All later writes are lost.');
      return;
    }
    const found = {
      clusterId: log.clusterId,
      nodeId: log.nodeId,
      base: log.base.index,
      last: log.lastIndex,
      term: (index: number) => log.term(index),
    };
    const verdict = decideStart(found, snapshot);
    if ('text' in verdict) throw new AdminError(verdict.text);
    const known = snapshot?.index ?? 0;
    const last = Math.max(known, log.lastIndex);
    out(`Node ${log.nodeId} of cluster ${log.clusterId} has all entries up to ${last}.`);
    if (last > known) {
      const time = timeText(timeOf(log, log.lastIndex));
      out(
        `Of these, ${countText(last - known, 'entry', 'entries')} after ${known} are in its log only, the last`,
      );
      out(`of ${time}. Writes at the very end may never have been acknowledged.`);
    }
    out('Any later writes that other nodes acknowledged are lost.');
    out('Do not reuse the files of old nodes in the new cluster.');
  }

  /** Tells what becomes of following. */
  async #findSource({ log, view, stored }: Found): Promise<Followed> {
    const { out } = this.#tools;
    const path = this.#plan.from.snapshot;
    const state =
      view === null || stored === null
        ? { source: null, isPartial: false }
        : await readStoredState(this.#tools, { store: view.store, stored, path }).catch(
            (error: unknown) => {
              throw new AdminError(`${path} cannot be read: ${view.spell(messageOf(error))}`);
            },
          );
    if (state.isPartial && state.source === null)
      out(
        'An import was running at the time of the snapshot. If the new cluster answers LOADING, run ' +
          'balsa-admin import with --replace or --abort.',
      );
    const followed = followedIn(state);
    if (log !== null) readFollowing(log, (stored?.meta.index ?? 0) + 1, followed);
    if (followed.source !== null) out(unfollowText(followed.source));
    if (followed.isPartial)
      out(
        'A full synchronization had loaded only a part of the keys: the new cluster starts EMPTY.',
      );
    return followed;
  }

  async #build({ log, view, stored }: Found, attempts: readonly number[]): Promise<NodeId> {
    const { to } = this.#plan;
    const { world } = this.#tools;
    // The first half of the id seeds the hash of keys, on which the replayed entries depend.
    const seed = (log ?? stored?.meta)?.clusterId.slice(0, SEED_DIGITS) ?? '';
    this.#clusterId = seed + randomDigits(world.random, 4).slice(seed.length);
    const id = newNodeId(world.random, [log?.nodeId ?? 0, ...(stored?.meta.usedIds ?? [])]);
    if (view !== null && stored !== null) {
      const { generation, meta } = stored;
      const made = { generation: 1, meta: { ...meta, clusterId: this.#clusterId } };
      await copySnapshot(this.#tools, { from: view.store, generation, made, into: to.snapshot });
    }
    await this.#writeLog(log, stored, id, attempts);
    return id;
  }

  /** Writes all later entries, and one that makes the new node the only member. Renamed last. */
  async #writeLog(
    old: Log | null,
    stored: StoredMeta | null,
    id: NodeId,
    attempts: readonly number[],
  ): Promise<void> {
    const { world, progress } = this.#tools;
    const { to } = this.#plan;
    const meta = stored?.meta;
    const last = old?.lastIndex ?? 0;
    const isBehind = meta !== undefined && meta.index >= last;
    const { index, chain } = meta ?? { index: 0, chain: 0 };
    const start = { index, term: meta?.term ?? 0, chain };
    const base = isBehind ? start : (old?.base ?? start);
    const term = Math.max(old?.hardState.term ?? 0, base.term) + 1;
    const building = `${to.log}.recovering`;
    const log = createLog({
      ...this.#logOptions,
      path: building,
      replace: true,
      segmentsFrom: SEGMENTS_LEVEL,
      contentVersion: old?.contentVersion ?? meta?.keyspace.level ?? FIRST_LEVEL,
      base,
      clusterId: this.#clusterId,
      nodeId: id,
      secret: newSecret(world.random),
      hardState: { term: base.term, vote: 0 },
    });
    for (let first = log.lastIndex + 1; old !== null && first <= last; first = log.lastIndex + 1) {
      const { buffer, last: end } = old.read(first, last, READ_BYTES);
      const hardState = { term: old.term(end), vote: 0 };
      await appended(log, { hardState, first, count: end - first + 1, buffer });
      progress(`writing the log: entry ${end} of ${last}`);
    }
    const record = this.#onlyMember(log, term, id);
    const hardState = { term, vote: id };
    await appended(log, { hardState, first: log.lastIndex + 1, count: 1, buffer: record });
    await appendUnfollow(log, attempts, readTime(record, RECORD_HEADER_BYTES));
    await finished((done) => log.close(done));
    old?.abandon();
    publishLog(world.files, building, to.log);
  }

  #onlyMember(log: Log, term: number, id: NodeId): Buffer {
    const { host, port } = this.#plan.address;
    const payload = packConfiguration({
      change: { kind: 'bootstrap', id },
      members: [{ id, host, port, voting: true }],
    });
    const record = Buffer.alloc(RECORD_HEADER_BYTES + TIME_BYTES + payload.length);
    const time = log.lastIndex > log.base.index ? timeOf(log, log.lastIndex) : 0;
    record.writeDoubleLE(time, RECORD_HEADER_BYTES);
    record.set(payload, RECORD_HEADER_BYTES + TIME_BYTES);
    const bytes = record.length - RECORD_HEADER_BYTES;
    sealRecord(record, 0, log.lastIndex + 1, term, ENTRY_CONFIGURATION, bytes, log.chain);
    return record;
  }
}

async function storedIn(view: StoreView | null): Promise<StoredMeta | null> {
  if (view === null) return null;
  const value = await given<Buffer | null>((done) => view.store.get(META_KEY, done));
  return value === null ? null : unpackMeta(value);
}

function appended(
  log: Log,
  batch: {
    readonly hardState: Log['hardState'];
    readonly first: number;
    readonly count: number;
    readonly buffer: Buffer;
  },
): Promise<void> {
  const { buffer, ...rest } = batch;
  return finished((done) =>
    log.append({ ...rest, truncateFrom: 0, pieces: [buffer], bytes: buffer.length }, done),
  );
}

/** When an entry happened, in ms since the epoch. */
function timeOf(log: Log, index: number): number {
  return readTime(log.read(index, index, 1).buffer, RECORD_HEADER_BYTES);
}
