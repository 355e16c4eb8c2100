import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import type { Relation } from '../../../commands/feed/ancestry.ts';
import type { Position } from '../../../commands/feed/position.ts';
import type { RdbHead } from '../../../redis-files/rdb-writer.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import { SLOTS } from '../../../slots/key-slot.ts';
import { countSlots, normalized, rangeAt } from '../../../slots/ranges.ts';
import type { Timer } from '../../../world/world.ts';
import type { ExportForm } from '../files/export-run.ts';
import type { ExportedKeys } from '../files/sync-sender.ts';
import type { ReplicationHost } from '../host.ts';
import type { Cursor } from './cursor.ts';
import type { GroupExport } from './feed-requests.ts';
import { bytesIn, Leaders, type Reading, type Request } from './leaders.ts';
import { partsOf, relationToCluster } from './relations.ts';

// All in ms.
/** The longest that writes across groups wait. */
const PAUSE = 10_000;
/** The groups end the pause by themselves after this, in case this node hangs. So it is renewed. */
const LEASE = 2000;
/** How long moves alone are paused before that, for a batch or an old lock to end. */
const MAX_DRAINING = 10_000;
/** How long the pause is put off while a leader cannot start a snapshot, since it would last until then. */
const PATIENCE = 30_000;
const QUICK_POLL = 10;
const SLOW_POLL = 1000;

const ENDED = new ErrorReply('ERR the copy was ended');
const RESTLESS = new ErrorReply('ERR a slot move or a transaction across groups does not end');
const MISFIT = new ErrorReply(
  'ERR a slot move or a transaction across groups ran during the snapshots',
);
const CHANGED = new ErrorReply('ERR a group has been restored or given up since the handshake');
const UNCOVERED = new ErrorReply(
  'ERR the groups do not serve each slot once: see balsa-admin cluster status',
);

interface CopySetup {
  readonly host: ReplicationHost;
  readonly consumer: string;
  readonly groups: readonly string[];
  readonly form: ExportForm;
  /** Whether the groups are as the consumer was told. It must hear of lost data before it drops its copy. */
  readonly isAsOffered: (group: string, cluster: string) => boolean;
  /** What the consumer's present data stands for. */
  readonly history: Position | undefined;
  /** The snapshots fit, and the feed continues them from the cursor. `relation` is that of the history. */
  readonly ready: (head: RdbHead, cursor: Cursor, relation: Relation | undefined) => void;
  /** It may follow `ready`. */
  readonly failed: (error: ErrorReply) => void;
}

/** Gets snapshots of all groups that fit together, and hands out their keys as those of one export. */
export class FirstCopy implements ExportedKeys {
  ending: ErrorReply | null = null;
  readonly #setup: CopySetup;
  readonly #control: Leaders;
  /** An export belongs to its connection, and holds that up. */
  readonly #exports: Leaders;
  /** `draining`: only moves are paused. `starting`: the exports are requested, and the pause lasts. */
  #phase: 'waiting' | 'draining' | 'pausing' | 'starting' | 'running' = 'waiting';
  #since: number;
  #renewedAt: number = Number.NEGATIVE_INFINITY;
  #stillPolls = 0;
  /** The last readings before the exports were requested. */
  #before: readonly Reading[] = [];
  readonly #parts: Map<string, GroupExport> = new Map();
  /** The groups with keys that are still to be sent. */
  readonly #unsent: string[];
  #timer: Timer | null = null;

  constructor(setup: CopySetup) {
    const { host, consumer, groups } = setup;
    this.#setup = setup;
    this.#control = new Leaders(host, consumer);
    this.#exports = new Leaders(host, consumer);
    this.#unsent = [...groups];
    this.#since = host.now();
    this.#poll();
  }

  next(done: (records: Buffer | number | ErrorReply) => void): void {
    const [group] = this.#unsent;
    const answered = (reply: Reply): void => {
      if (isError(reply)) this.#fail(reply);
      else if (typeof reply !== 'number') done(bytesIn(reply));
      else {
        this.#unsent.shift();
        this.next(done);
      }
    };
    if (group === undefined) done(0);
    else this.#exports.ask(group, ['NEXT'], answered, true);
  }

  end(): void {
    if (this.ending !== null) return;
    this.ending = ENDED;
    this.#timer?.cancel();
    this.#resume();
    this.#control.close();
    this.#exports.close();
  }

  /** Ends it, and lets the groups drop the writes since their snapshots. */
  abandon(): void {
    for (const group of this.#setup.groups) this.#control.leave(group);
    this.end();
  }

  #fail(error: ErrorReply): void {
    this.abandon();
    this.#setup.failed(error);
  }

  /** Also keeps the groups' backlogs. */
  #poll(): void {
    const { groups, host } = this.#setup;
    const requests = groups.map((group, i): [string, Request] => {
      const last = this.#before[i];
      return [group, last === undefined ? ['OPEN'] : ['READ', last.id, last.end, last.end, 0]];
    });
    this.#control.read(new Map(requests), (readings) => {
      if (isError(readings)) this.#fail(readings);
      else this.#polled(readings, host.now() - this.#since);
      if (this.#isPausing) this.#renewPause();
      const delay = this.#phase === 'running' ? SLOW_POLL : QUICK_POLL;
      if (this.ending === null) this.#timer = host.world.timers.after(delay, () => this.#poll());
    });
  }

  #polled(readings: readonly Reading[], waited: number): void {
    const { groups } = this.#setup;
    if (this.#phase === 'running') {
      for (const group of this.#unsent.slice(this.#parts.size === groups.length ? 1 : 0))
        if (this.#parts.has(group)) this.#exports.ask(group, ['KEEP'], () => {}, true);
    } else if (this.#phase === 'starting') {
      // A snapshot's contents are fixed from its start.
      const hasStarted = (group: string, i: number): boolean =>
        this.#parts.has(group) || (readings[i]?.snapshot ?? 0) >= (this.#before[i]?.applied ?? 0);
      if (groups.every(hasStarted) || waited >= PAUSE) this.#resume();
    } else {
      this.#before = readings;
      if (this.#phase === 'pausing') this.#awaitStill(waited);
      else if (readings.some(({ openFor }) => (openFor ?? 0) >= PAUSE)) this.#fail(RESTLESS);
      else if (this.#phase === 'draining') this.#awaitDrained(waited);
      else if (waited >= PATIENCE || readings.every(canStartSnapshot))
        this.#beginPause('draining', waited);
    }
  }

  /** A batch of a move or an old lock may be stuck, so no client is made to wait for them. */
  #awaitDrained(waited: number): void {
    const { raftElectionTimeout } = this.#setup.host.settings;
    const isLate = waited >= MAX_DRAINING;
    if (this.#before.some(({ isCopying }) => isCopying)) {
      if (isLate) this.#fail(RESTLESS);
    } else if (isLate || this.#before.every(({ openFor }) => (openFor ?? 0) < raftElectionTimeout))
      this.#beginPause('pausing', waited);
  }

  #beginPause(phase: 'draining' | 'pausing', waited: number): void {
    this.#phase = phase;
    this.#since += waited;
    this.#renewedAt = Number.NEGATIVE_INFINITY;
  }

  get #isPausing(): boolean {
    return this.#phase !== 'waiting' && this.#phase !== 'running';
  }

  #renewPause(): void {
    const now = this.#setup.host.now();
    if (now - this.#renewedAt < LEASE / 4) return;
    this.#renewedAt = now;
    this.#pause(this.#phase === 'draining' ? [LEASE, 'MOVES'] : [LEASE]);
  }

  #awaitStill(waited: number): void {
    const { groups, form, history } = this.#setup;
    const isStill = this.#before.every(({ openFor, isCopying }) => openFor === null && !isCopying);
    this.#stillPolls = isStill ? this.#stillPolls + 1 : 0;
    // Twice, because a lock that was appended before the pause shows only once it is applied.
    if (this.#stillPolls >= 2) {
      this.#phase = 'starting';
      const parts = partsOf(history).flatMap(({ id, offset }) => [id, offset]);
      const request: Request = ['EXPORT', form, ...parts];
      for (const group of groups)
        this.#exports.ask(group, request, (reply) => this.#exported(group, reply), true);
    } else if (waited >= PAUSE) this.#fail(RESTLESS);
  }

  #pause(words: readonly (string | number)[]): void {
    for (const group of this.#setup.groups)
      this.#control.call(group, ['PAUSE', ...words], () => {});
  }

  #resume(): void {
    if (this.#isPausing) this.#pause([0]);
    this.#phase = 'running';
  }

  #exported(group: string, reply: Reply): void {
    const part = readPeerJson<GroupExport>('feedExport', textIn(reply));
    const before = this.#before[this.#setup.groups.indexOf(group)];
    if (isError(reply)) this.#fail(reply);
    else if (part instanceof Malformed)
      this.#fail(new ErrorReply(`ERR ${part.describe('an export')}`));
    else if (part.id !== before?.id || part.markedAt !== before.markedAt) this.#fail(MISFIT);
    else if (!this.#setup.isAsOffered(group, part.cluster)) this.#fail(CHANGED);
    else {
      this.#parts.set(group, { ...part, time: before.sourceTime ?? part.time + before.shift });
      if (this.#parts.size === this.#setup.groups.length) this.#complete();
    }
  }

  #complete(): void {
    const { consumer, history, ready } = this.#setup;
    const parts = [...this.#parts.values()];
    const ranges = parts.flatMap(({ slots }) => slots);
    const first = parts.find(({ slots }) => rangeAt(slots, 0) !== undefined);
    if (
      first === undefined ||
      [ranges, normalized(ranges)].some((all) => countSlots(all) !== SLOTS)
    ) {
      this.#fail(UNCOVERED);
      return;
    }
    this.#resume();
    const time = Math.floor(Math.max(...parts.map((part) => part.time)));
    const version = Math.max(...parts.map((part) => part.version));
    const places = [...this.#parts]
      .filter(([, { slots }]) => slots.length > 0)
      .map(([group, { id, offset }]) => ({
        group,
        id,
        offset,
        defines: id === first.id,
        moved: [],
      }));
    const answers = new Map([...this.#parts].map(([group, part]) => [group, part.relations]));
    const missed = [...new Set(parts.flatMap(({ missedMoves = [] }) => missedMoves))];
    const cursor = { consumer, time, places, ...(missed.length > 0 && { missedMoves: missed }) };
    ready({ ...first, time, version }, cursor, relationToCluster(history, answers, missed));
  }
}

function canStartSnapshot({ snapshot, isBusy }: Reading): boolean {
  return snapshot === 0 && isBusy !== true;
}
