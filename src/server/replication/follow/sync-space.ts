import type { Replica } from '../../../replica/replica.ts';
import { FileRoom, NoRoom } from '../files/file-room.ts';

/** A smaller gain, as a share of the reserve, is not worth another file from the source. */
const LEAST_GAIN = 1 / 16;

/** Divides the leader's disk space among a source's file, the dataset that it makes, and the stream. */
export class SyncSpace {
  readonly #replica: Replica;
  readonly #room: FileRoom;
  /** The least room that there was for the file and all else, while it arrived. */
  #before: number = Number.POSITIVE_INFINITY;
  /** Of the file, stored or not. */
  #fileBytes = 0;
  /** The dataset that is to be loaded; until the file is checked, the size of that stands for it. */
  #dataBytes = 0;

  constructor(replica: Replica) {
    this.#replica = replica;
    this.#room = new FileRoom(replica.snapshots.reserve);
  }

  /** Whether so many more bytes of the file may be stored. */
  takesFile(bytes: number): boolean {
    this.#measure();
    const fits = bytes <= this.#room.bytes;
    if (fits) this.#room.wrote(bytes);
    this.#fileBytes += bytes;
    this.#dataBytes = this.#fileBytes;
    return fits;
  }

  /** Why a file that could not be stored is refused. */
  fileRefusal(): NoRoom {
    const needs = this.#fileBytes + Math.max(0, this.#dataBytes - this.#replaced);
    return this.#refusal('at least', needs - this.#before);
  }

  /** Throws {@link NoRoom} unless a dataset of this size fits beside the file. */
  admit(dataBytes: number): void {
    // Just after a start the volume may not have been read.
    if (this.#before === Number.POSITIVE_INFINITY) this.#measure();
    this.#dataBytes = dataBytes;
    const missing = dataBytes - this.#replaced - this.#room.bytes;
    if (missing > 0) throw this.#refusal('about', missing);
  }

  syncEnds(): void {
    this.#dataBytes = 0;
  }

  /** Whether a backlog's file of this size may grow. It stays until all of it is in the log too. */
  takesStream(size: number): boolean {
    const { keyspace } = this.#replica;
    const coming = this.#dataBytes - (keyspace.isImporting ? keyspace.bytes : this.#replaced);
    return this.#room.bytes > size + Math.max(0, coming);
  }

  /** Whether the space that `refusal` has missed has come since. */
  hasGained({ missing }: NoRoom): boolean {
    const { reserve } = this.#replica.snapshots;
    const least = Math.max(missing, reserve.budget.reserve * LEAST_GAIN);
    return new FileRoom(reserve).bytes >= this.#before + least;
  }

  #measure(): void {
    this.#before = Math.min(this.#before, this.#room.bytes + this.#fileBytes);
  }

  /** What the present dataset takes on the disk, and gives up when it is replaced. */
  get #replaced(): number {
    const { snapshots, store } = this.#replica;
    return store.log.bytes + (snapshots.disk.stored?.meta.facts.totals.bytes ?? 0);
  }

  #refusal(how: 'about' | 'at least', lacking: number): NoRoom {
    const missing = Math.max(1, lacking);
    const { kept } = this.#room;
    const available = this.#before + kept;
    return new NoRoom(
      `no disk space for its file of ${this.#fileBytes} bytes and the dataset in it: ${how} ` +
        `${available + missing} bytes must be available, of which ${kept} stay free for ` +
        `raft.disk-reserve, and ${available} are. Enlarge the volume`,
      missing,
    );
  }
}
