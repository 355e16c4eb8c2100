import { messageOf } from '../../../base/message-of.ts';
import { InputFile } from '../../../redis-files/input.ts';
import { RdbEnvelope } from '../../../redis-files/rdb-writer.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { DiskReserve } from '../../../replica/space/disk-reserve.ts';
import { NoRoom } from '../../../replica/space/sync-space.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';
import type { RdbFile } from '../../../server/node/services/replication.ts';
import type { Shared } from '../../../server/node/shared.ts';
import type { File } from '../../../world/world.ts';
import { type ExportFacts, ExportRun } from './export-run.ts';

/** One long sync at the end would hold up the log on the same disk. */
const SYNC_BYTES: number = 4 * 1024 * 1024;
/** Redis and Valkey name their version within so many bytes. */
const HEAD_BYTES = 64;

/** Without numbers, so that it is logged once however often a rule tries again. */
const NO_ROOM =
  'it does not fit beside raft.disk-reserve. Enlarge the volume, delete keys, or set save to ""';

type Done = (failure: string | null) => void;

interface Writing {
  readonly run: ExportRun;
  readonly envelope: RdbEnvelope;
  readonly temporary: string;
  readonly reserve: DiskReserve;
  /** The dataset's count of changes at the start. */
  readonly dirty: number;
  readonly waiting: readonly Done[];
  file: File | null;
  size: number;
  synced: number;
  isSyncing: boolean;
}

/** Where `save` is set, each save also writes `dbfilename`: an RDB file, for Redis and for backup scripts. */
export class DumpFile implements RdbFile {
  /** When this process last wrote it, in ms since the epoch. */
  savedAt: number | null = null;
  /** Why the last try failed; null: it did not. */
  failure: string | null = null;
  readonly #host: Shared;
  #writing: Writing | null = null;
  /** They need a file that begins later than the one being written. */
  #waiting: Done[] = [];
  #savedDirty: number | null = null;

  constructor(host: Shared) {
    this.#host = host;
    host.events.memberTick.add((replica) => this.#look(replica));
    host.events.closing.add(() => {
      this.#waiting = [];
      if (this.#writing !== null) this.#finish(this.#writing, 'the node is stopping');
    });
  }

  get isWanted(): boolean {
    const { save, raftLogFilename } = this.#host.settings;
    return save !== '' && raftLogFilename !== '';
  }

  get isRunning(): boolean {
    return this.#writing !== null || this.#waiting.length > 0;
  }

  /** Snapshots for the log's sake do not reset this count. */
  get changes(): number {
    const { replica } = this.#host.node;
    if (replica === null) return 0;
    const { dirty } = replica.keyspace;
    return Math.max(replica.snapshots.checkpoints.changes, dirty - (this.#savedDirty ?? dirty));
  }

  /** `done` is called in a later turn. */
  write(done: Done): void {
    this.#waiting.push(done);
  }

  #pathOf(name: string): string {
    const { dir } = this.#host.settings;
    return dir === '' || dir === '.' ? name : `${dir}/${name}`;
  }

  #look(replica: Replica): void {
    const { world, logger } = this.#host;
    const { keyspace, snapshots, self } = replica;
    const temporary = this.#pathOf(`temp-dump-${self}.rdb`);
    if (this.#savedDirty === null && !snapshots.isLoading) {
      this.#savedDirty = keyspace.dirty - snapshots.checkpoints.changes;
      // A crash has left it.
      if (this.#writing === null && world.files.exists(temporary)) world.files.remove(temporary);
    }
    if (this.#writing !== null || this.#waiting.length > 0) replica.idleness.stayAwake();
    if (this.#writing === null && this.#waiting.length > 0) {
      const log = (text: string): void => logger.verbose(`export for dbfilename: ${text}`);
      const begun = (facts: ExportFacts | ErrorReply): void => {
        if (isError(facts)) this.#finish(writing, facts.text);
        else this.#attempt(writing, () => this.#begin(writing, facts));
      };
      const writing: Writing = {
        run: new ExportRun({ replica, world, form: 'redis', log, begun }),
        envelope: new RdbEnvelope(),
        waiting: this.#waiting.splice(0),
        dirty: keyspace.dirty,
        temporary,
        reserve: snapshots.reserve,
        file: null,
        size: 0,
        synced: 0,
        isSyncing: false,
      };
      this.#writing = writing;
    }
    if (this.#writing?.isSyncing === true) this.#writing.run.keep();
    this.#writing?.run.look();
  }

  #begin(writing: Writing, facts: ExportFacts): void {
    writing.file = this.#host.world.files.open(writing.temporary, { create: true });
    writing.file.truncate(0);
    this.#add(writing, writing.envelope.head(facts));
    this.#next(writing);
  }

  #add(writing: Writing, bytes: Buffer): void {
    if (!writing.reserve.takeForFile(bytes.length)) throw new NoRoom(NO_ROOM, bytes.length);
    writing.file?.write([bytes], writing.size);
    writing.size += bytes.length;
  }

  #next(writing: Writing): void {
    writing.run.next((records) =>
      this.#attempt(writing, () => {
        if (isError(records)) this.#finish(writing, records.text);
        else if (typeof records === 'number') {
          this.#add(writing, writing.envelope.end());
          this.#sync(writing, () => this.#publish(writing, records));
        } else {
          this.#add(writing, writing.envelope.body(records));
          if (writing.size - writing.synced < SYNC_BYTES) this.#next(writing);
          else this.#sync(writing, () => this.#next(writing));
        }
      }),
    );
  }

  #sync(writing: Writing, then: () => void): void {
    writing.synced = writing.size;
    writing.isSyncing = true;
    writing.file?.syncCallback((error) => {
      writing.isSyncing = false;
      if (this.#writing !== writing) writing.file?.close();
      else if (error === null) this.#attempt(writing, then);
      else this.#finish(writing, messageOf(error));
    });
  }

  #publish(writing: Writing, keys: number): void {
    const { world, settings, logger } = this.#host;
    const path = this.#pathOf(settings.dbfilename);
    this.#keepRedisFile(path);
    world.files.rename(writing.temporary, path);
    world.files.syncDirectory(settings.dir || '.');
    this.savedAt = world.clock.wall();
    this.#savedDirty = writing.dirty;
    logger.notice(`DB saved on disk: ${keys} keys in ${path}`);
    this.#finish(writing, null);
  }

  /** A file that Redis has written may hold data that this cluster never loaded. */
  #keepRedisFile(path: string): void {
    const { world, logger } = this.#host;
    if (!world.files.exists(path)) return;
    const file = new InputFile(world.files, path);
    try {
      if (!/(redis|valkey)-ver/.test(file.text(0, HEAD_BYTES))) return;
    } finally {
      file.close();
    }
    const kept = `${path}.redis-${Math.floor(world.clock.wall() / 1000)}`;
    world.files.rename(path, kept);
    logger.warning(`${path} was written by Redis, and is kept as ${kept}`);
  }

  /** A full disk fails the save, and nothing else. */
  #attempt(writing: Writing, work: () => void): void {
    try {
      if (this.#writing === writing) work();
    } catch (error) {
      if (!(error instanceof Error && 'code' in error)) throw error;
      this.#finish(writing, error.message);
    }
  }

  #finish(writing: Writing, why: string | null): void {
    if (this.#writing !== writing) return;
    const { world, settings, logger } = this.#host;
    this.#writing = null;
    writing.run.end();
    if (!writing.isSyncing) writing.file?.close();
    if (world.files.exists(writing.temporary)) world.files.remove(writing.temporary);
    const failure = why && `${settings.dbfilename} cannot be written: ${why.replace(/^ERR /, '')}`;
    if (failure !== null && failure !== this.failure) logger.warning(failure);
    this.failure = failure;
    for (const done of writing.waiting) done(failure);
    this.#host.touch();
  }
}
