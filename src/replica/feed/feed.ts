import { crc32c } from '../../../raftlog/index.ts';
import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { sha1 } from '../../base/sha1.ts';
import { endFeed, idMark, renewId, replicationId } from '../../commands/feed/ancestry.ts';
import { FEED_FORMAT } from '../../commands/feed/effect-writer.ts';
import { sendNewMap } from '../../commands/feed/move-marks.ts';
import { Recorder } from '../../commands/feed/recorder.ts';
import { sourceTime } from '../../commands/follow/state.ts';
import type { FeedState } from '../../keyspace/feed.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { encodeCommand } from '../../resp/command-encoder.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import { Backlog } from './backlog.ts';

const MULTI: Buffer = encodeCommand(['MULTI']);
const EXEC: Buffer = encodeCommand(['EXEC']);
const GETACK: Buffer = encodeCommand(['REPLCONF', 'GETACK', '*']);
const SELECT: Buffer = encodeCommand(['SELECT', '0']);
const SECOND = 1000;
/** The stream's offset is remembered for this many of the latest entries. */
const REMEMBERED = 16_384;

/** The replication stream as this node has derived it, since it began or a snapshot was loaded. */
export class RunningFeed {
  readonly state: FeedState;
  readonly backlog: Backlog;
  readonly recorder: Recorder;
  readonly #offsets: Float64Array = new Float64Array(REMEMBERED);
  readonly #first: number;
  #last: number;

  constructor(keyspace: Keyspace, state: FeedState, keepsFrom: (end: number) => number) {
    this.state = state;
    this.backlog = new Backlog(state.offset, keepsFrom);
    this.recorder = new Recorder(keyspace);
    this.recorder.onBlock = () => this.#appendBlock(keyspace.clock);
    this.#first = keyspace.index;
    this.#last = keyspace.index;
    this.#offsets[this.#last % REMEMBERED] = state.offset;
  }

  /** The earliest entry of which {@link offsetAfter} knows. */
  get oldest(): number {
    return Math.max(this.#first, this.#last - REMEMBERED + 1);
  }

  /** The last entry whose effects are in the backlog. */
  get newest(): number {
    return this.#last;
  }

  /** The offset after an entry, or after the nearest one that is known. */
  offsetAfter(index: number): number {
    return this.#offsets[Math.min(this.#last, Math.max(index, this.oldest)) % REMEMBERED] as number;
  }

  /** Appends an entry's effects. They begin and end in database 0, so a reader can start at any entry. */
  finish(index: number, clock: number): void {
    this.#appendBlock(clock);
    this.recorder.reset();
    this.#last = index;
    this.#offsets[index % REMEMBERED] = this.state.offset;
  }

  /** Gives the stream a new replication id, and announces it ahead of the current entry's effects. */
  renew(id: string): void {
    renewId(this.recorder.keyspace, this.state, id);
    this.#append(encodeCommand(idMark(id)));
  }

  #appendBlock(clock: number): void {
    const { state, recorder } = this;
    const { out, wants } = recorder;
    const isNewSecond = clock - (clock % SECOND) > state.pingedAt;
    // A standby passes on its source's time, because its own replicas are no more recent than it is.
    const relayed = recorder.keyspace.isFollowing ? sourceTime(recorder.keyspace) : null;
    const hasNewTime = relayed !== null && relayed - (relayed % SECOND) > (state.relayedAt ?? 0);
    if (hasNewTime) state.relayedAt = relayed;
    if (hasNewTime || (isNewSecond && (out.count > 0 || wants === 'ping'))) {
      state.pingedAt = clock;
      this.#append(encodeCommand(['PING', String(relayed ?? clock)]));
    }
    if (out.count > 1) this.#append(MULTI);
    this.#append(out.buffer, out.length);
    if (out.count > 1) this.#append(EXEC);
    if (wants === 'acks') this.#append(GETACK);
    if (wants === 'select') this.#append(SELECT);
    if (out.hasFieldDeadlines) state.fieldsAt = state.offset;
  }

  #append(bytes: Buffer, length: number = bytes.length): void {
    const { state } = this;
    state.crc = crc32c(bytes, 0, length, state.crc) >>> 0;
    state.offset += length;
    this.backlog.append(bytes, length);
  }
}

/** Derives the replication stream from applied entries. Without a stream, each costs a few comparisons. */
export class Feed {
  /** Returns the lowest offset that a backlog which ends at `end` must keep. The server sets this. */
  keepsFrom: (end: number) => number = () => 0;
  readonly #keyspace: Keyspace;
  #running: RunningFeed | null = null;
  /** The state that {@link #running} was made for. */
  #state: FeedState | null = null;

  constructor(keyspace: Keyspace) {
    this.#keyspace = keyspace;
  }

  /** The stream, or null. Loading a snapshot replaces the object. Read this only between entries. */
  get running(): RunningFeed | null {
    if (this.#keyspace.feed !== this.#state) this.#adopt();
    return this.#running;
  }

  /** Ends the stream. Call this only between entries. */
  end(): void {
    endFeed(this.#keyspace);
    this.#adopt();
  }

  /** Derives a new id from an entry's nonce, so that what follows cannot pass for a rolled-back history. */
  renew(nonce: Buffer): void {
    const { feed, level } = this.#keyspace;
    if (feed === null || level < FIFTH_LEVEL) return;
    this.running?.renew(replicationId(level, sha1(feed.id + nonce.latin1Slice())));
  }

  /** The entry's command has changed which slots are served. */
  slotsChanged(running: RunningFeed, before: SlotView | null): void {
    running.recorder.sendResults();
    sendNewMap(running.recorder, before);
  }

  /** Finishes the entry that was just applied. `running` is the stream as it was before that entry. */
  applied(running: RunningFeed | null): void {
    const keyspace = this.#keyspace;
    if (keyspace.isImporting) endFeed(keyspace);
    if (running !== null && running.state === keyspace.feed) {
      const { recorder } = running;
      recorder.sendResults();
      recorder.out.select(0);
      if (recorder.out.isLost) endFeed(keyspace);
      else running.finish(keyspace.index, keyspace.clock);
    }
    if (keyspace.feed !== (running?.state ?? null)) this.#adopt();
  }

  #adopt(): void {
    const keyspace = this.#keyspace;
    // This release would derive other bytes than the one that began the stream, so the stream ends.
    if (keyspace.feed?.format !== FEED_FORMAT) keyspace.feed = null;
    const state = keyspace.feed;
    this.#state = state;
    this.#running = state && new RunningFeed(keyspace, state, (end) => this.keepsFrom(end));
    keyspace.recorder = this.#running?.recorder ?? null;
  }
}
