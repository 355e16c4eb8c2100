import {
  behind,
  type SnapshotEntry,
  type SnapshotRange,
  type StoreView,
} from '../../../world/snapshot-store.ts';

export { behind };

/**
 * Reads a range of a view from start to end. Only so can a store report, at the end, that something
 * could not be read.
 */
export class RecordScan {
  readonly #view: StoreView;
  readonly #to: Buffer;
  readonly #limit: number;
  readonly #maxBytes: number;
  #from: Buffer;

  /** Each read returns at most `limit` entries, and no more once it has `maxBytes`. */
  constructor(
    view: StoreView,
    range: SnapshotRange,
    most: { readonly limit: number; readonly maxBytes: number },
  ) {
    this.#view = view;
    this.#from = range.from;
    this.#to = range.to;
    this.#limit = most.limit;
    this.#maxBytes = most.maxBytes;
  }

  /** The next entries; none at the end. One call at a time. */
  next(done: (error: Error | null, entries: readonly SnapshotEntry[]) => void): void {
    const query = {
      from: this.#from,
      to: this.#to,
      limit: this.#limit,
      maxBytes: this.#maxBytes,
    };
    this.#view.read(query, (error, entries) => {
      const last = entries.at(-1);
      if (last !== undefined) this.#from = behind(last.key);
      done(error, entries);
    });
  }
}
