import { messageOf } from '../base/message-of.ts';
import type { Trial } from '../keyspace/snapshot/trial.ts';
import type { SnapshotDisk } from '../replica/snapshot/store/disk.ts';
import { INCOMING_KEY, type StoredMeta } from '../replica/snapshot/store/meta.ts';
import { readPiece, recordRange } from '../replica/snapshot/store/record.ts';
import { RecordScan } from '../replica/snapshot/store/record-scan.ts';
import type { SnapshotEntry } from '../world/snapshot-store.ts';
import { checkBackup, type Place } from './backup-reader.ts';
import { BackupStore } from './backup-store.ts';
import { openDisk, readDataset } from './dataset.ts';
import { damagedTables } from './level-tables.ts';
import { type Damage, type SnapshotReport, snapshotReport } from './report.ts';
import { sizeText } from './sizes.ts';
import { SnapshotCheck } from './snapshot-check.ts';
import { type AdminTools, LookError, type StoreView } from './tools.ts';
import { finished, given } from './waiting.ts';

/** Limits of one read from the store. */
const READ = { limit: 2000, maxBytes: 1024 * 1024 } as const;
/** Further damage is not listed. */
const MOST_DAMAGES = 100;
const PARTIAL_DATASET =
  'it was taken during an import or a full synchronization, and has only a part of the keys. Use another backup';

/** The result of checking a snapshot or a backup. */
export interface VerifiedSnapshot {
  /** Null if its head cannot be read, or the store has no snapshot. */
  readonly report: SnapshotReport | null;
  readonly stored: StoredMeta | null;
  readonly notes: readonly string[];
  readonly damages: readonly Damage[];
}

export interface VerifiedBackup extends VerifiedSnapshot {
  /** Places of some entries in the file. */
  readonly places: readonly Place[];
}

/** Checks the snapshot in a folder without changing anything. Rejects if the folder is in use. */
export async function verifySnapshot(tools: AdminTools, path: string): Promise<VerifiedSnapshot> {
  const damages: Damage[] = [...damagedTables(tools.look, path)];
  let view: StoreView | null;
  try {
    view = await given<StoreView | null>((done) => tools.view(path, done));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'LOCKED') {
      const who = 'a server is running on these files, or another check';
      throw new LookError(`${path} is in use: ${who}. Stop it first`);
    }
    damages.push({ file: path, what: messageOf(error) });
    view = null;
  }
  if (view === null) return { report: null, stored: null, notes: [], damages };
  try {
    return await new SnapshotVerifier(tools, path, view, damages).run();
  } finally {
    const { close } = view;
    await finished((done) => close(done)).catch(() => {});
  }
}

class SnapshotVerifier {
  readonly #tools: AdminTools;
  readonly #path: string;
  readonly #view: StoreView;
  readonly #damages: Damage[];
  readonly #notes: string[] = [];

  constructor(tools: AdminTools, path: string, view: StoreView, damages: Damage[]) {
    this.#tools = tools;
    this.#path = path;
    this.#view = view;
    this.#damages = damages;
  }

  #damaged(what: string): void {
    if (this.#damages.length <= MOST_DAMAGES) {
      const isLast = this.#damages.length === MOST_DAMAGES;
      const text = isLast ? 'further errors omitted' : what;
      this.#damages.push({ file: this.#path, what: this.#view.spell(text) });
    }
  }

  async run(): Promise<VerifiedSnapshot> {
    let disk: SnapshotDisk;
    try {
      disk = await openDisk(this.#view.store, this.#path);
    } catch (error) {
      this.#damaged(messageOf(error));
      return { report: null, stored: null, notes: this.#notes, damages: this.#damages };
    }
    const { stored } = disk;
    await this.#lookForIncoming();
    if (stored === null) {
      this.#notes.push(`${this.#path} holds no snapshot yet`);
      return { report: null, stored, notes: this.#notes, damages: this.#damages };
    }
    await this.#scan(stored);
    const dataset = this.#damages.length > 0 ? null : await this.#load(disk);
    const report = snapshotReport(this.#path, stored.meta, { dataset });
    return { report, stored, notes: this.#notes, damages: this.#damages };
  }

  async #lookForIncoming(): Promise<void> {
    const { store } = this.#view;
    const value = await given<Buffer | null>((done) => store.get(INCOMING_KEY, done)).catch(
      (error: unknown) => {
        this.#damaged(messageOf(error));
        return null;
      },
    );
    if (value !== null) this.#notes.push('a snapshot transfer was interrupted');
  }

  /** Reads every record. */
  async #scan({ generation, meta }: StoredMeta): Promise<void> {
    const view = this.#view.store.view();
    const scan = new RecordScan(view, recordRange(generation), READ);
    const check = new SnapshotCheck(meta);
    try {
      for (;;) {
        const entries = await given<readonly SnapshotEntry[]>((done) => scan.next(done));
        if (entries.length === 0) break;
        for (const entry of entries) this.#check(check, entry, meta.facts.snapshot);
        const { bytes } = meta.facts.totals;
        this.#tools.progress(`checking: ${sizeText(check.bytes)} of ${sizeText(bytes)}`);
      }
      const missing = check.finish();
      if (missing !== null) this.#damaged(missing);
    } catch (error) {
      this.#damaged(messageOf(error));
    } finally {
      view.close();
      this.#tools.progress('');
    }
  }

  #check(check: SnapshotCheck, entry: SnapshotEntry, snapshot: number): void {
    const piece = readPiece(entry);
    // Left by an unfinished checkpoint; the next start removes it.
    if (typeof piece !== 'string' && piece.place.snapshot > snapshot) return;
    const found = check.add(entry);
    if (typeof found === 'string') this.#damaged(found);
  }

  async #load(disk: SnapshotDisk): ReturnType<typeof readDataset> {
    try {
      return await readDataset(this.#tools, disk);
    } catch (error) {
      this.#damaged(messageOf(error));
      return null;
    }
  }
}

/** Checks a backup file. Throws if it cannot be read at all. */
export async function verifyBackup(
  tools: AdminTools,
  path: string,
  trial?: Trial,
): Promise<VerifiedBackup> {
  const found = checkBackup(tools.look, path, (bytes, of) =>
    tools.progress(`checking: ${sizeText(bytes)} of ${sizeText(of)}`),
  );
  tools.progress('');
  const damages: Damage[] = found.damages.map((damage) => ({ file: path, ...damage }));
  const { head, places } = found;
  if (head === null) return { report: null, stored: null, notes: [], damages, places };
  const { nodeId, stored } = head;
  const { timers } = tools.world;
  let dataset: SnapshotReport['dataset'] = null;
  if (damages.length === 0) {
    const store = new BackupStore({ files: tools.look, path, timers, stored, places });
    try {
      dataset = await readDataset(tools, await openDisk(store, path), trial);
    } catch (error) {
      damages.push({ file: path, what: messageOf(error) });
    } finally {
      await finished((done) => store.close(done));
    }
  }
  if (dataset?.isPartial === true) damages.push({ file: path, what: PARTIAL_DATASET });
  const report = snapshotReport(path, stored.meta, {
    nodeId,
    ...(stored.set && { set: stored.set }),
    dataset,
  });
  return { report, stored, notes: [], damages, places };
}
