import { payloadStart, recordKind } from '../../../raftlog/index.ts';
import { requireSupported } from '../../base/feature-level.ts';
import { asLogIndex, asUnixMs, type LogIndex } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Configuration } from '../../raft/configuration.ts';
import {
  ENTRY_ADVANCE,
  ENTRY_CONFIGURATION,
  ENTRY_LEVEL,
  readTime,
  TIME_BYTES,
  unpackConfiguration,
  unpackLevel,
  unpackTimeOffset,
} from '../entry.ts';
import type { LogStore } from '../log-store.ts';

/** Entries read between two looks at the clock. */
const SLICE_ENTRIES = 1024;

interface LogWalkerSetup {
  readonly store: LogStore;
  /** Stays empty. It keeps the feature level and the log's time. */
  readonly keyspace: Keyspace;
  readonly applied: LogIndex;
  readonly onConfiguration: (configuration: Configuration, index: LogIndex) => void;
}

/** A witness's applier: of committed entries it takes the members, the level and the time, and runs none. */
export class LogWalker {
  readonly #setup: LogWalkerSetup;
  applied: LogIndex;

  constructor(setup: LogWalkerSetup) {
    this.#setup = setup;
    this.applied = setup.applied;
  }

  /** A snapshot has replaced the log. */
  continueAfter(index: LogIndex): void {
    this.applied = index;
  }

  /** Reads up to `commit`, or less once `expired` says that the turn has been long enough. */
  apply(commit: LogIndex, expired: () => boolean): void {
    while (this.applied < commit) {
      const until = Math.min(commit, this.applied + SLICE_ENTRIES);
      const isRead = this.#setup.store.visit(
        this.applied + 1,
        until,
        (index, buffer, start, end) => {
          this.#entry(asLogIndex(index), buffer, start, end);
        },
      );
      if (!isRead || expired()) return;
    }
  }

  #entry(index: LogIndex, buffer: Buffer, start: number, end: number): void {
    const { keyspace, onConfiguration } = this.#setup;
    const payload = payloadStart(start);
    const kind = recordKind(buffer, start);
    this.applied = index;
    keyspace.advance(asUnixMs(readTime(buffer, payload)), index);
    if (kind === ENTRY_CONFIGURATION) {
      onConfiguration(unpackConfiguration(buffer.subarray(payload + TIME_BYTES, end)), index);
    } else if (kind === ENTRY_ADVANCE) {
      keyspace.timeOffset = unpackTimeOffset(buffer.subarray(payload + TIME_BYTES, end));
    } else if (kind === ENTRY_LEVEL) {
      const level = unpackLevel(buffer.subarray(payload + TIME_BYTES, end));
      requireSupported(`entry ${index}`, level);
      keyspace.raiseLevel(level);
    }
  }
}
