import type { Base, HardState, Log } from '../../../raftlog/index.ts';
import { assert } from '../../base/assert.ts';
import { messageOf } from '../../base/message-of.ts';
import type { File, Files } from '../../world/world.ts';
import { folderOf } from './damaged-files.ts';
import {
  COPY_OFFSETS,
  disabledMarkPath,
  encodeIdentity,
  encodeState,
  type Mark,
  type MarkState,
  markPath,
  readMarks,
} from './mark.ts';

/** Milliseconds between two syncs while only the last entry changes. */
const MARK_SYNC_INTERVAL = 1000;

interface MarkFileSetup {
  readonly files: Files;
  readonly log: Log;
  /** The mark that the previous process left for this log. */
  readonly found: Mark | null;
  readonly bootId: number;
  readonly settings: { readonly raftLogFsync: boolean };
  readonly hasPeers: () => boolean;
  readonly floor: () => Mark['floor'];
  readonly warn: (text: string) => void;
}

/**
 * Keeps the mark up to date: a second copy of term, vote and the last durable entry, which the node can run
 * without. The entry is written before it is acknowledged, and synced later; term and vote with the log.
 */
export class MarkFile {
  readonly #setup: MarkFileSetup;
  readonly #path: string;
  readonly #bytes: Buffer;
  readonly #state: { -readonly [Field in keyof MarkState]: MarkState[Field] };
  #file: File | null = null;
  #base: Base;
  #isDirty = false;
  #isSyncing = false;
  /** How many syncs must end before term and vote are durable in this file. */
  #syncsNeeded = 0;
  /** The callbacks that wait for those syncs, one for each step in the core's disk queue. */
  readonly #waiting: (() => void)[] = [];
  #syncAt = 0;
  #hasWarned = false;

  constructor(setup: MarkFileSetup) {
    const { log, found, bootId } = setup;
    const { lastIndex: index, lastTerm: term, hardState, contentVersion } = log;
    this.#setup = setup;
    this.#path = markPath(log.path);
    this.#bytes = encodeIdentity(log);
    this.#base = log.base;
    const isSame = found?.index === index && found.term === term;
    const writtenInTerm = isSame ? found.writtenInTerm : hardState.term;
    const needsLogin = found?.needsLogin === true;
    const flags = { isClosed: false, hasPeers: false, waitsForDisk: true, needsLogin, floor: null };
    this.#state = { contentVersion, hardState, index, term, writtenInTerm, bootId, ...flags };
    this.#open();
  }

  /** Whether clients had to log in when the users were last known. */
  get needsLogin(): boolean {
    return this.#state.needsLogin;
  }
  set needsLogin(on: boolean) {
    if (on === this.#state.needsLogin) return;
    this.#state.needsLogin = on;
    this.#write(0);
  }

  /** Stores a term and vote that the log is about to be given. */
  promise(hardState: HardState): void {
    const { term, vote } = this.#state.hardState;
    if (hardState.term === term && hardState.vote === vote) return;
    assert(hardState.term >= term, 'the term in the mark never falls');
    this.#state.hardState = hardState;
    this.syncNow();
  }

  /** Records the log's last durable entry. `term` is the node's term when the log was given that entry. */
  stored(log: Log, term: number): void {
    const state = this.#state;
    state.index = log.durableIndex;
    state.term = log.term(state.index);
    state.writtenInTerm = Math.max(state.writtenInTerm, state.term, term);
    state.contentVersion = log.contentVersion;
    this.#write(0);
  }

  /** The log is discarded, and no other node relies on its entries. */
  forgetEntries(): void {
    this.#state.index = 0;
    this.#state.term = 0;
  }

  /** Whether term and vote are durable here, and no earlier callback waits. */
  get isDurable(): boolean {
    return this.#syncsNeeded === 0 && this.#waiting.length === 0;
  }

  whenDurable(callback: () => void): void {
    if (this.isDurable) callback();
    else this.#waiting.push(callback);
  }

  /** Syncs the mark once a second if it has changed, or tries to open it again after a failure. */
  turn(now: number, log: Log): void {
    // A compaction may have copied entries, under the current term.
    if (log.base !== this.#base) this.stored(log, this.#state.hardState.term);
    this.#base = log.base;
    if (now < this.#syncAt || this.#isSyncing || this.#state.isClosed) return;
    this.#syncAt = now + MARK_SYNC_INTERVAL;
    if (this.#file === null) this.#open();
    else if (this.#isDirty) this.#sync();
  }

  /** Rewrites the file if it is damaged or gone, and says whether it was. */
  scrub(): boolean {
    const { files, log } = this.#setup;
    if (this.#file === null || this.#isSyncing) return false;
    const isInPlace = this.#file.isAt?.(this.#path) !== false;
    if (isInPlace && readMarks(files, log.path).length === COPY_OFFSETS.length) return false;
    this.#closeFile();
    this.#open();
    return true;
  }

  /** Records a clean shutdown, and closes the file. The log must be closed first. */
  close(done: () => void): void {
    this.#state.isClosed = true;
    this.syncNow();
    this.whenDurable(() => {
      this.#closeFile();
      done();
    });
  }

  #open(): void {
    const { files, log } = this.#setup;
    try {
      const isNew = readMarks(files, log.path).length === 0;
      this.#file = files.open(this.#path, { create: true });
      for (const offset of COPY_OFFSETS) this.#write(offset);
      if (isNew && this.#file !== null) {
        // A start refuses a torn log without a mark, so no write may overtake this.
        this.#file.sync();
        files.syncDirectory(folderOf(this.#path));
        if (files.exists(disabledMarkPath(log.path))) files.remove(disabledMarkPath(log.path));
        return;
      }
    } catch (error) {
      this.#failed(error);
    }
    this.syncNow();
  }

  #write(offset: number): void {
    const state = this.#state;
    state.hasPeers = this.#setup.hasPeers();
    state.floor = this.#setup.floor();
    state.waitsForDisk = this.#setup.settings.raftLogFsync;
    state.bootId = offset === 0 ? this.#setup.bootId : 0;
    this.#isDirty = true;
    try {
      this.#file?.write([encodeState(this.#bytes, state)], offset);
    } catch (error) {
      this.#failed(error);
    }
  }

  syncNow(): void {
    if (this.#file === null) return;
    if (this.#setup.settings.raftLogFsync || this.#state.isClosed)
      this.#syncsNeeded = this.#isSyncing ? 2 : 1;
    if (this.#isSyncing) this.#write(0);
    else this.#sync();
  }

  #sync(): void {
    for (const offset of COPY_OFFSETS) this.#write(offset);
    const file = this.#file;
    this.#isDirty = false;
    if (file === null) {
      this.#release();
      return;
    }
    this.#isSyncing = true;
    file.syncCallback((error) => {
      this.#isSyncing = false;
      if (this.#file !== file) file.close();
      else if (error !== null) this.#failed(error);
      if (this.#syncsNeeded > 0) this.#syncsNeeded--;
      if (this.#syncsNeeded > 0) this.#sync();
      else this.#release();
    });
  }

  #release(): void {
    this.#syncsNeeded = 0;
    while (this.#syncsNeeded === 0 && this.#waiting.length > 0) this.#waiting.shift()?.();
  }

  /** Renames the mark away: once it is outdated, it would hide the loss of newer entries. */
  #failed(error: unknown): void {
    const { files, log, warn } = this.#setup;
    this.#closeFile();
    if (files.exists(this.#path)) {
      files.rename(this.#path, disabledMarkPath(log.path));
      files.syncDirectory(folderOf(this.#path));
    }
    if (!this.#hasWarned) {
      warn(
        `Cannot write ${this.#path}: ${messageOf(error)}. Until that works again, a log that is cut ` +
          'short may go unnoticed',
      );
    }
    this.#hasWarned = true;
  }

  #closeFile(): void {
    if (!this.#isSyncing) this.#file?.close();
    this.#file = null;
  }
}
