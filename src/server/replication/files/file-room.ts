import type { DiskReserve } from '../../../replica/space/disk-reserve.ts';

/**
 * The share of the reserve that files leave free on top of it. The log swings by about half of that, and a
 * node that touches its reserve refuses data.
 */
const HEADROOM = 1 / 4;

type Reserve = Pick<DiskReserve, 'available' | 'budget'>;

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

/** The disk space that a file in `dir` may take, beside the log and the snapshot. */
export class FileRoom {
  readonly #reserve: Reserve;
  /** The volume is read in the background, so a reading lacks the latest writes. */
  #since = { available: 0, written: 0 };

  constructor(reserve: Reserve) {
    this.#reserve = reserve;
  }

  /** Bytes that files must leave free. */
  get kept(): number {
    return Math.ceil(this.#reserve.budget.reserve * (1 + HEADROOM));
  }

  /** Negative close to the reserve, and infinite without one. */
  get bytes(): number {
    return this.#reserve.available - this.#unseen - this.kept;
  }

  get #unseen(): number {
    return this.#reserve.available === this.#since.available ? this.#since.written : 0;
  }

  wrote(bytes: number): void {
    this.#since = { available: this.#reserve.available, written: this.#unseen + bytes };
  }
}
