import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { DiskReserve } from './disk-reserve.ts';

/** A smaller gain, as a share of the reserve, is not worth another file from the source. */
const LEAST_GAIN = 1 / 16;

/** Work was given up, because it would have taken the disk reserve. */
export class NoRoom extends Error {
  override readonly name = 'NoRoom';
  readonly code = 'NO_ROOM';
  /** So many more bytes would have been enough, as far as is known. */
  readonly missing: number;

  constructor(message: string, missing: number) {
    super(message);
    this.missing = missing;
  }
}

/** Divides the leader's disk space among a source's file, the dataset that it makes, and the stream. */
export class SyncSpace {
  readonly #reserve: DiskReserve;
  readonly #keyspace: Pick<Keyspace, 'bytes' | 'isImporting'>;
  /** The least room that there was for the file and all else, while it arrived. */
  #before: number = Number.POSITIVE_INFINITY;
  /** Of the file, stored or not. */
  #fileBytes = 0;
  /** The dataset that is to be loaded; until the file is checked, the size of that stands for it. */
  #dataBytes = 0;

  constructor(reserve: DiskReserve, keyspace: Pick<Keyspace, 'bytes' | 'isImporting'>) {
    this.#reserve = reserve;
    this.#keyspace = keyspace;
  }

  /** Whether so many more bytes of the file may be stored. */
  takesFile(bytes: number): boolean {
    this.#measure();
    this.#fileBytes += bytes;
    this.#dataBytes = this.#fileBytes;
    return this.#reserve.takeForFile(bytes);
  }

  /** Why a file that could not be stored is refused. */
  fileRefusal(): NoRoom {
    const needs = this.#fileBytes + Math.max(0, this.#dataBytes - this.#reserve.stored);
    return this.#refusal('at least', needs - this.#before);
  }

  /** Throws {@link NoRoom} unless a dataset of this size fits beside the file. */
  admit(dataBytes: number): void {
    // Just after a start the volume may not have been read.
    if (this.#before === Number.POSITIVE_INFINITY) this.#measure();
    this.#dataBytes = dataBytes;
    const missing = dataBytes - this.#reserve.stored - this.#reserve.forFiles;
    if (missing > 0) throw this.#refusal('about', missing);
  }

  syncEnds(): void {
    this.#dataBytes = 0;
  }

  /** Whether a backlog's file of this size may grow. It stays until all of it is in the log too. */
  takesStream(size: number): boolean {
    const { isImporting, bytes } = this.#keyspace;
    const coming = this.#dataBytes - (isImporting ? bytes : this.#reserve.stored);
    return this.#reserve.forFiles > size + Math.max(0, coming);
  }

  /** Whether the space that `refusal` has missed has come since. */
  hasGained({ missing }: NoRoom): boolean {
    const { forFiles, budget } = this.#reserve;
    return forFiles >= this.#before + Math.max(missing, budget.reserve * LEAST_GAIN);
  }

  #measure(): void {
    this.#before = Math.min(this.#before, this.#reserve.forFiles + this.#fileBytes);
  }

  #refusal(how: 'about' | 'at least', lacking: number): NoRoom {
    const missing = Math.max(1, lacking);
    const kept = this.#reserve.keptByFiles;
    const available = this.#before + kept;
    return new NoRoom(
      `no disk space for its file of ${this.#fileBytes} bytes and the dataset in it: ${how} ` +
        `${available + missing} bytes must be available, of which ${kept} stay free for ` +
        `raft.disk-reserve, and ${available} are. Enlarge the volume`,
      missing,
    );
  }
}
