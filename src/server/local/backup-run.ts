import { type LogIndex, NO_NODE } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import { packMeta } from '../../replica/snapshot/store/meta.ts';
import { chunkBytes, joinEntries } from '../../replica/snapshot/transfer/frames.ts';
import { OutgoingSnapshot } from '../../replica/snapshot/transfer/outgoing.ts';
import { ErrorReply, MapReply, type Reply } from '../../resp/reply.ts';
import type { SnapshotEntry } from '../../world/snapshot-store.ts';
import type { Clock } from '../../world/world.ts';

/** Most bytes of records in a reply, unless a single record is larger. */
const MAX_PORTION_BYTES: number = 1024 * 1024;
/** Portions that a client may request before it has received the first of them. */
const MAX_ASKED = 4;
/** Milliseconds without a request after which a backup is ended. */
export const IDLE_MS = 60_000;
/** Milliseconds a leader tries to confirm that it still leads. After that, what it has must do. */
const CONFIRM_MS = 5000;

const NOT_READY = new ErrorReply('ERR the backup has not begun yet');
const TOO_EAGER = new ErrorReply('ERR too many pending RAFT.BACKUP NEXT requests');
const ENDED = new ErrorReply('ERR the backup was ended');
const REPLACED = new ErrorReply(
  'ERR this node is installing a snapshot: retry later, or on another node',
);
const STORE_GONE = new ErrorReply('ERR the snapshot store was reopened: restart the backup');

const NOTHING_COMMITTED = new ErrorReply(
  'ERR there is no leader, and nothing is known to be committed here: all that this node has is in its log. ' +
    'If the other nodes are lost for good, see balsa-admin recover --help',
);

type Done = (reply: Reply) => void;

interface Asked {
  readonly maxBytes: number;
  readonly done: Done;
}

/** What must be applied before the snapshot is taken. */
interface Goal {
  readonly index: LogIndex;
  /** On a leader: the read barrier that proves that it led when it was asked. */
  readonly barrier: number;
  readonly term: number;
  readonly since: number;
}

/** One backup: waits until all is applied, takes a snapshot, and sends its records. */
export class BackupRun {
  readonly #replica: Replica;
  readonly #clock: Clock;
  readonly #log: (text: string) => void;
  /** Gets the facts, or why there are none; null afterwards. */
  #begun: Done | null;
  #goal: Goal | null;
  /** It certainly holds everything acknowledged before. */
  #isComplete = false;
  #snapshot: OutgoingSnapshot | null = null;
  #ahead: readonly SnapshotEntry[] = [];
  #asked: Asked[] = [];
  #isReading = false;
  #lastUse: number;
  isOver = false;

  constructor(setup: {
    readonly replica: Replica;
    readonly clock: Clock;
    readonly log: (text: string) => void;
    readonly begun: Done;
  }) {
    const { replica, clock } = setup;
    this.#replica = replica;
    this.#clock = clock;
    this.#log = setup.log;
    this.#begun = setup.begun;
    const { raft, isLeader } = replica;
    const barrier = isLeader ? raft.readIndex() : 0;
    const since = clock.monotonic();
    this.#goal = { index: raft.commit, barrier, term: raft.term, since };
    this.#lastUse = since;
    replica.touch();
  }

  /** Called periodically: goes on if it can, or ends if it must. */
  look(): void {
    if (this.isOver) return;
    const goal = this.#goal;
    if (this.#begun !== null && this.#replica.snapshots.isLoading) this.end(REPLACED);
    else if (goal !== null && this.#isReached(goal)) this.#save(goal);
    else if (this.#snapshot !== null) this.#lookAtSnapshot(this.#snapshot);
  }

  #isReached({ index, barrier, term, since }: Goal): boolean {
    const { raft, applied, isLeader } = this.#replica;
    if (applied < index) return false;
    const leads = barrier > 0 && isLeader && raft.term === term;
    this.#isComplete = leads && raft.readConfirmed >= barrier && applied >= raft.leadershipStart;
    return this.#isComplete || !leads || this.#clock.monotonic() - since >= CONFIRM_MS;
  }

  /** The other nodes can tell this one what is committed. */
  get #hasLeader(): boolean {
    const { leader, isLeader } = this.#replica;
    return isLeader ? this.#isComplete : leader !== NO_NODE;
  }

  #lookAtSnapshot(snapshot: OutgoingSnapshot): void {
    if (this.#replica.snapshots.disk.store !== snapshot.store) this.end(STORE_GONE);
    else if (this.#asked.length === 0 && this.#clock.monotonic() - this.#lastUse >= IDLE_MS) {
      this.#log(`aborted: client idle for ${IDLE_MS / 1000} s`);
      this.end(ENDED);
    }
  }

  /** Everything is applied: takes a snapshot of it, unless one already has it all. */
  #save(goal: Goal): void {
    this.#goal = null;
    const index = this.#replica.applied;
    const outcome = this.#replica.snapshots.checkpoints.ask('snapshot', (failure) => {
      if (this.isOver) return;
      const { stored } = this.#replica.snapshots.disk;
      if (failure !== null) this.end(new ErrorReply(`ERR the snapshot cannot be made: ${failure}`));
      // The answer may be about a snapshot that was already being written.
      else if (stored === null || stored.meta.index < index) this.#save(goal);
      else this.#open();
    });
    if (outcome === 'nothing') this.#open();
    else if (outcome === 'blocked') this.end(REPLACED);
  }

  #open(): void {
    const { store, stored } = this.#replica.snapshots.disk;
    if (store === null || stored === null) {
      this.end(this.#replica.applied === 0 ? NOTHING_COMMITTED : STORE_GONE);
      return;
    }
    this.#snapshot = new OutgoingSnapshot({ store, stored });
    this.#snapshot.seek(null, MAX_PORTION_BYTES);
    this.#lastUse = this.#clock.monotonic();
    const { meta } = stored;
    this.#log(`started at entry ${meta.index}, ${meta.facts.totals.bytes} bytes`);
    this.#begun?.(
      new MapReply([
        ['cluster_id', meta.clusterId],
        ['node_id', this.#replica.self],
        ['role', this.#replica.isLeader ? 'leader' : 'follower'],
        ['complete', this.#isComplete ? 'yes' : 'no'],
        ['has_leader', this.#hasLeader ? 'yes' : 'no'],
        ['entries_left', Math.max(0, this.#replica.raft.last - meta.index)],
        ['index', meta.index],
        ['term', meta.term],
        ['records', meta.facts.totals.records],
        ['bytes', meta.facts.totals.bytes],
        ['meta', packMeta(stored)],
      ]),
    );
    this.#begun = null;
  }

  next(maxBytes: number, done: Done): void {
    if (this.#snapshot === null) done(NOT_READY);
    else if (this.#asked.length >= MAX_ASKED) done(TOO_EAGER);
    else {
      this.#asked.push({ maxBytes, done });
      this.#lastUse = this.#clock.monotonic();
      this.#pump(this.#snapshot);
    }
  }

  /** Answers in order, one read of the store at a time. */
  #pump(snapshot: OutgoingSnapshot): void {
    while (!this.#isReading && !this.isOver) {
      const asked = this.#asked[0];
      if (asked === undefined) return;
      if (this.#ahead.length > 0 || snapshot.isAtEnd) {
        this.#asked.shift();
        asked.done(this.#ahead.length > 0 ? this.#cut(asked.maxBytes) : null);
      } else if (this.#replica.snapshots.disk.store !== snapshot.store) {
        // A closed store answers nothing.
        this.end(STORE_GONE);
      } else {
        this.#read(snapshot);
      }
    }
  }

  #read(snapshot: OutgoingSnapshot): void {
    this.#isReading = true;
    snapshot.next((error, entries) => {
      this.#isReading = false;
      this.#ahead = entries;
      if (error !== null)
        this.end(new ErrorReply(`ERR the snapshot cannot be read: ${error.message}`));
      else this.#pump(snapshot);
    });
  }

  #cut(maxBytes: number): Buffer {
    let bytes = 0;
    let count = 0;
    for (const entry of this.#ahead) {
      const size = chunkBytes(entry);
      if (count > 0 && bytes + size > maxBytes) break;
      bytes += size;
      count++;
    }
    const portion = joinEntries(this.#ahead.slice(0, count));
    this.#ahead = this.#ahead.slice(count);
    return portion;
  }

  /** Ends the backup; all waiting callbacks get `reason`. */
  end(reason: ErrorReply = ENDED): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#snapshot?.close();
    this.#snapshot = null;
    this.#ahead = [];
    this.#begun?.(reason);
    this.#begun = null;
    for (const { done } of this.#asked) done(reason);
    this.#asked = [];
  }
}
