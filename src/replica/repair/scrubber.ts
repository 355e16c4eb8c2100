import type { SnapshotStore } from '../../world/snapshot-store.ts';
import type { LogStore } from '../log-store.ts';
import type { SnapshotDisk } from '../snapshot/store/disk.ts';
import { SnapshotError } from '../snapshot/store/errors.ts';
import { META_KEY, unpackMeta } from '../snapshot/store/meta.ts';
import { readPiece, recordRange } from '../snapshot/store/record.ts';
import { behind } from '../snapshot/store/record-scan.ts';

/** Limits of one step, which holds up everything else. */
const STEP_BYTES: number = 256 * 1024;
const STEP_RECORDS = 256;
/** Up to this size, a snapshot's files are listed before each step. Listing more costs more than the step. */
const SMALL_SNAPSHOT_BYTES = 100_000_000;
/** Milliseconds from the end of a pass to the next. */
const PASS_INTERVAL = 10_000;

export interface ScrubSettings {
  readonly raftScrubRate: number;
}

interface ScrubberSetup {
  readonly store: LogStore;
  readonly disk: SnapshotDisk;
  readonly settings: ScrubSettings;
  readonly passBegins: () => void;
}

/** Reads log and snapshot slowly, again and again, so that damage is found while other copies exist. */
export class Scrubber {
  readonly #setup: ScrubberSetup;
  /** `files` comes before `records`, because LevelDB does not check what it reads. */
  #phase: 'resting' | 'log' | 'files' | 'records' = 'resting';
  #stepAt: number | null = null;
  /** What the last step counts for. */
  #bytes: number = STEP_BYTES;
  /** The store whose answer is awaited: a closed one never answers. */
  #asked: SnapshotStore | null = null;
  #from: Buffer = META_KEY;
  /** Completed since the process started. */
  passes = 0;

  constructor(setup: ScrubberSetup) {
    this.#setup = setup;
  }

  /** Periodic work. A start has just read everything. */
  turn(now: number): void {
    const { disk, settings } = this.#setup;
    this.#stepAt ??= now;
    const pause =
      this.#phase === 'resting' ? PASS_INTERVAL : (1000 * this.#bytes) / settings.raftScrubRate;
    if (settings.raftScrubRate === 0 || now < this.#stepAt + pause) return;
    if (this.#asked !== null && this.#asked === disk.store) return;
    this.#stepAt = now;
    this.#bytes = STEP_BYTES;
    this.#step();
  }

  #step(): void {
    const { store, disk, passBegins } = this.#setup;
    if (this.#phase === 'resting') {
      passBegins();
      this.#phase = 'log';
    }
    if (this.#phase === 'log') {
      if (store.scrub(STEP_BYTES)) this.#phase = 'files';
    } else if (disk.store === null) this.#endPass();
    else if (this.#phase === 'files' && disk.store.scrub !== undefined)
      this.#checkFiles(disk.store);
    else if (!this.#isReadable(disk.store)) this.#endPass();
    else this.#checkRecords(disk.store);
  }

  /** Reading a table that was cut short can end the process. */
  #isReadable(store: SnapshotStore): boolean {
    const bytes = this.#setup.disk.stored?.meta.facts.totals.bytes;
    if (bytes === undefined) return false;
    return (bytes > SMALL_SNAPSHOT_BYTES && this.#from !== META_KEY) || store.isInPlace();
  }

  #checkFiles(store: SnapshotStore): void {
    this.#asked = store;
    store.scrub?.((error, bytes) => {
      this.#asked = null;
      if (error !== null) this.#setup.disk.failed(error);
      if (error !== null || bytes === 0) this.#phase = 'records';
      this.#bytes = bytes ?? 0;
    });
  }

  /** Each step has a view of its own, since an open view keeps space from being freed. */
  #checkRecords(store: SnapshotStore): void {
    const { disk } = this.#setup;
    const { from, to } = recordRange(disk.generation);
    const isMeta = this.#from === META_KEY;
    const range = isMeta
      ? { from: META_KEY, to: behind(META_KEY) }
      : { from: this.#from.compare(from) > 0 ? this.#from : from, to };
    const view = store.view();
    this.#asked = store;
    view.read({ ...range, limit: STEP_RECORDS, maxBytes: STEP_BYTES }, (error, entries) => {
      view.close();
      this.#asked = null;
      const problem = isMeta
        ? metaProblem(entries[0]?.value)
        : entries.map(readPiece).find((piece) => typeof piece === 'string');
      if (error !== null) disk.failed(error);
      else if (problem !== undefined) disk.failed(new SnapshotError('SNAPSHOT_DAMAGED', problem));
      if (isMeta) this.#bytes = 0;
      const last = entries.at(-1);
      if (last === undefined || problem !== undefined) this.#endPass();
      else this.#from = behind(last.key);
    });
  }

  #endPass(): void {
    this.#phase = 'resting';
    this.#from = META_KEY;
    this.passes++;
  }
}

function metaProblem(value: Buffer | undefined): string | undefined {
  try {
    unpackMeta(value ?? Buffer.alloc(0));
    return undefined;
  } catch {
    return 'the meta record is damaged or missing';
  }
}
