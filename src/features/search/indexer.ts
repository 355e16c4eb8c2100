import type { DataCommand } from '../../commands/command.ts';
import { programOf } from '../../commands/scripting/calls.ts';
import { hasIndexes } from '../../commands/search/catalog.ts';
import type { IndexRequest } from '../../commands/search/declare.ts';
import { isTemporary } from '../../commands/search/definition-commands.ts';
import { isMarkedIdle } from '../../commands/search/expired.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import type { Build } from '../../search/contents/builds.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import { EXPIRING } from '../../search/contents/uses.ts';
import type { Core } from '../../server/feature.ts';
import type { Wait } from '../../server/session/wait.ts';
import type { BackgroundTask, Slice } from '../../world/background/budget.ts';
import { lockWaitTime } from '../sharding/cross-group/lock-queue.ts';
import { isMarking } from './agreement.ts';

/** A search works off a backlog of so many keys itself. With more changed ones, writes wait. */
const SMALL_BACKLOG = 200;
/** The memory guard measures again when the indexes have grown by so many bytes. */
const MEASURE_BYTES: number = 1024 * 1024;
/** With the memory full, they may still grow by so many, for the writes that were admitted before. */
const RESERVE_BYTES: number = 8 * 1024 * 1024;

const NO_ROOM = new ErrorReply(
  'OOM the memory is too full to build the index. Delete keys, or drop the index',
);

type Parts = Pick<
  Core,
  'world' | 'events' | 'settings' | 'waiting' | 'node' | 'backpressure' | 'facts'
>;

interface IndexWait extends Wait {
  /** The last entry before it that may define its index. Later ones could keep it waiting forever. */
  readonly after: number;
}

interface Call {
  readonly command: DataCommand;
  readonly request: unknown;
}

/** Keeps this node's indexes up to date in slices, and holds searches until theirs is built. */
export class Indexer {
  readonly #host: Parts;
  /** The revision of the system keyspace at which it had no index. */
  #idleAt = -1;
  /** The last entry that this leader has appended to change a definition. */
  #definedAt = 0;
  /** Bytes of all indexes: now, when the memory was last measured, and when it last had room. */
  #bytes = 0;
  #measuredBytes = 0;
  #fittingBytes = 0;
  readonly #task: BackgroundTask = {
    name: 'indexing',
    pace: () => (this.#host.backpressure.awaitsIndexes ? 'urgent' : 'prompt'),
    run: (slice) => this.#host.node.replica !== null && this.#run(this.#host.node.replica, slice),
  };

  constructor(host: Parts) {
    this.#host = host;
    host.events.turnEnded.add((replica) => {
      if (replica.keyspace.programs.revision !== this.#idleAt)
        host.world.background.runSoon(this.#task);
      host.waiting.wake('index');
    });
    host.events.closing.add(() => host.world.background.cancel(this.#task));
    host.events.loaded.add(() => {
      this.#idleAt = -1;
    });
    host.events.leadershipChanged.add(() => {
      this.#definedAt = 0;
    });
  }

  /** On the leader. Returns null if the command may run. `last` is the wait that it comes from. */
  admit(replica: Replica, call: Call, last: Partial<IndexWait> | undefined): IndexWait | null {
    if (isError(call.request)) return null;
    const calls = stepsOf(call);
    // A refused command has made no entry.
    this.#definedAt = Math.min(this.#definedAt, replica.raft.last);
    const after = Math.min(last?.after ?? this.#definedAt, this.#definedAt);
    const isMarked = calls.some((one) => meetsMark(replica, one));
    const mustWait = this.#mustWait(replica, calls, after);
    // The leader lifts a mark only for an index that is in use.
    if (isMarked || !mustWait)
      for (const one of calls) namedIndex(replica.keyspace, one)?.uses.note(replica.clock.read());
    if (!mustWait) {
      if (calls.some(defines)) this.#definedAt = replica.raft.last + 1;
      return null;
    }
    const timeout = calls.reduce(shorterWait, lockWaitTime(this.#host.settings));
    const overdue = new ErrorReply(
      isMarked
        ? EXPIRING
        : `LOADING the index is being built, with ${backlogFor(replica, calls, 0)} keys to go. Try again later`,
    );
    return {
      kind: 'wait',
      reason: 'index',
      after,
      isOver: () => !replica.servesReads || !this.#mustWait(replica, calls, after),
      hasExpired: (waited) => waited >= timeout,
      error: this.#host.facts.memory.isExhausted ? NO_ROOM : overdue,
    };
  }

  #mustWait(replica: Replica, calls: readonly Call[], after: number): boolean {
    const mayHaveIndexes = replica.keyspace.programs.revision !== this.#idleAt;
    if (mayHaveIndexes && calls.some((call) => meetsExpiry(replica, call))) return true;
    if (replica.applied < after) return calls.some((call) => maySearch(replica.keyspace, call));
    return mayHaveIndexes && backlogFor(replica, calls, this.#isPaused ? 0 : SMALL_BACKLOG) > 0;
  }

  /**
   * Refusing writes stops neither a backlog nor a replay, which could end the process after every
   * restart.
   */
  get #isPaused(): boolean {
    return this.#host.facts.memory.isExhausted && this.#bytes > this.#fittingBytes + RESERVE_BYTES;
  }

  #noteSize(bytes: number): void {
    const { memory } = this.#host.facts;
    this.#bytes = bytes;
    if (Math.abs(bytes - this.#measuredBytes) >= MEASURE_BYTES) {
      this.#measuredBytes = bytes;
      memory.look();
    }
    if (!memory.isExhausted || bytes < this.#fittingBytes) this.#fittingBytes = bytes;
  }

  #step(index: SearchIndex): boolean {
    if (this.#isPaused) return false;
    const others = this.#bytes - index.bytes;
    const hasWorked = index.step();
    this.#noteSize(others + index.bytes);
    return hasWorked;
  }

  /** The reserve is not for builds. */
  #stepBuild(build: Build, slice: Slice): boolean {
    const { scan, members } = build;
    if (scan.left === 0 || this.#host.facts.memory.isExhausted) return false;
    const visit = build.step();
    if (visit === null) return true;
    this.#noteSize(this.#bytes + visit.addedBytes);
    if (visit.isShared)
      stepAll(members, slice, (index) => index.changedKeys > 0 && this.#step(index));
    return true;
  }

  /** Returns whether work is left. */
  #run(replica: Replica, slice: Slice): boolean {
    const { backpressure, facts } = this.#host;
    // Held writes go on in the next turn, so held searches come first.
    if (backpressure.awaitsIndexes) replica.turns.request();
    const { awaitsEviction } = facts;
    const hasMore = this.#work(replica, slice);
    // The indexes grow and shrink between turns.
    facts.evictor.advance();
    if (awaitsEviction && !facts.awaitsEviction) replica.turns.request();
    return hasMore;
  }

  #work({ keyspace, snapshots, applied }: Replica, slice: Slice): boolean {
    const { backpressure, facts } = this.#host;
    backpressure.awaitsIndexes = false;
    if (snapshots.isLoading || !hasIndexes(keyspace)) {
      indexesOf(keyspace).clear();
      this.#idleAt = keyspace.programs.revision;
      return false;
    }
    // Builds begin when all indexes are there, so that they share a scan.
    if (!indexesOf(keyspace).follow(() => slice.isOver())) return true;
    const all = indexesOf(keyspace).present();
    this.#noteSize(indexesOf(keyspace).bytes);
    const hasChanges = stepAll(all, slice, (index) => this.#step(index));
    const isCurrent = all.every((index) => index.changedKeys === 0);
    if (isCurrent || this.#isPaused) facts.evictor.noteIndexed(applied);
    const builds = indexesOf(keyspace).builds();
    // A document that several indexes share is finished before the next.
    const ready = isCurrent ? builds : builds.filter(({ members }) => members.length === 1);
    stepAll(ready, slice, (build) => this.#stepBuild(build, slice));
    const hasMore =
      hasChanges ||
      (!facts.memory.isExhausted && all.some((index) => index.isBuilding || index.changedKeys > 0));
    // Deletions must pass while it is paused.
    backpressure.awaitsIndexes =
      !this.#isPaused && all.some((index) => index.changedKeys > SMALL_BACKLOG);
    this.#host.waiting.wake('index');
    return hasMore;
  }
}

/**
 * Takes turns among the indexes or builds, with at least one step. The slice may end within a round, since
 * a thousand indexes can cover one document. Returns whether work may be left.
 */
function stepAll<T>(all: readonly T[], slice: Slice, step: (one: T) => boolean): boolean {
  for (let busy = all; busy.length > 0; ) {
    const next: T[] = [];
    for (const one of busy) {
      if (!step(one)) continue;
      if (slice.isOver()) return true;
      next.push(one);
    }
    busy = next;
  }
  return false;
}

function defines({ command }: Call): boolean {
  return command.usesIndex === 'definition' && command.kind === 'write';
}

/** Undefined also if the command has several names. */
function nameIn({ command, request }: Call): string | undefined {
  if (command.usesIndex === undefined) return undefined;
  return typeof request === 'string' ? request : (request as Partial<IndexRequest>).index;
}

function namedIndex(keyspace: Keyspace, call: Call): SearchIndex | undefined {
  const name = nameIn(call);
  return name === undefined ? undefined : indexesOf(keyspace).find(name);
}

/** Whether the command runs only in this group, on an index whose expiry the group has agreed to. */
function meetsMark(replica: Replica, call: Call): boolean {
  const { keyspace } = replica;
  const index = call.command.usesIndex === 'definition' ? namedIndex(keyspace, call) : undefined;
  return index !== undefined && (isMarking(replica, index) || isMarkedIdle(keyspace, index.name));
}

/** Whether the command could use an index that is expiring. In the deciding group, any script could. */
function meetsExpiry(replica: Replica, call: Call): boolean {
  const { keyspace } = replica;
  if (meetsMark(replica, call)) return true;
  if (call.command.usesIndex === undefined && call.command.runsOthers !== true) return false;
  const isEnding = (index?: SearchIndex): boolean => (index?.uses.phase ?? 'living') !== 'living';
  return nameIn(call) === undefined
    ? indexesOf(keyspace).present().some(isEnding)
    : isEnding(namedIndex(keyspace, call));
}

function maySearch(keyspace: Keyspace, call: Call): boolean {
  if (isError(call.request)) return false;
  return (
    call.command.usesIndex === 'contents' ||
    /['"]ft\.\w+['"]/i.test(programOf(keyspace, call)?.source ?? '')
  );
}

function shorterWait(ms: number, { command, request }: Call): number {
  return command.usesIndex === 'contents'
    ? Math.min(ms, (request as IndexRequest).timeout || ms)
    : ms;
}

/**
 * The most keys that an index of these commands has yet to look at, or 0 if at most `few`. A script may
 * use any index.
 */
function backlogFor({ keyspace, clock }: Replica, calls: readonly Call[], few: number): number {
  const indexes = indexesOf(keyspace);
  const backlog = (index: SearchIndex | undefined): number => index?.backlogAt(clock.read()) ?? 0;
  let most = 0;
  for (const call of calls) {
    if (call.command.runsOthers === true) {
      const largest = Math.max(0, ...indexes.all().map(backlog));
      if (largest > Math.max(most, few) && maySearch(keyspace, call)) most = largest;
    } else if (maySearch(keyspace, call))
      most = Math.max(most, backlog(indexes.find((call.request as IndexRequest).index)));
  }
  return most > few ? most : 0;
}

/**
 * Whether a follower leaves a read to its leader, because it would have to build an index first, or
 * because the leader must see each use of a temporary one.
 */
export function lacksIndex(
  { keyspace, snapshots }: Replica,
  command: DataCommand,
  args: Args,
): boolean {
  if (command.usesIndex === 'definition')
    return !snapshots.isLoading && args.count > 1 && isTemporary(keyspace, args.string(1));
  if (command.usesIndex !== 'contents' && command.runsOthers !== true) return false;
  if (snapshots.isLoading) return command.usesIndex === 'contents';
  const isBehind = (index: SearchIndex | undefined): boolean =>
    index === undefined ||
    index.schema.lifetime !== null ||
    index.backlogAt(keyspace.clock) > SMALL_BACKLOG;
  if (command.usesIndex === 'contents') return isBehind(indexesOf(keyspace).find(args.string(1)));
  if (!indexesOf(keyspace).all().some(isBehind)) return false;
  const request = command.parse(args);
  return stepsOf({ command, request }).some((call) => maySearch(keyspace, call));
}

/** The commands of a transaction, or of a group's part of one. Any other stands for itself. */
function stepsOf(call: Call): readonly Call[] {
  return (call.request as { steps?: readonly Call[] }).steps ?? [call];
}
