import { AssertionError } from '../../../base/assert.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { Relation } from '../../../commands/feed/ancestry.ts';
import type { Coverage, WantedScope } from '../../../commands/feed/local-replicas.ts';
import type { FollowStep } from '../../../commands/follow/follow-entry.ts';
import type { LocalFollowing } from '../../../commands/follow/local-following.ts';
import { SkippedList } from '../../../commands/follow/skipped.ts';
import type { SourceItem } from '../../../commands/follow/source-stream.ts';
import {
  type FollowState,
  hasAnswered,
  skipsUnsupported,
  sourceName,
} from '../../../commands/follow/state.ts';
import { skippedAt } from '../../../redis-files/skip-filter.ts';
import {
  refusesLogin,
  SourceError,
  type SourceEvents,
  SourceProtocol,
} from '../../../redis-files/source-protocol.ts';
import type { Replica } from '../../../replica/replica.ts';
import { NoRoom, SyncSpace } from '../../../replica/space/sync-space.ts';
import type { Args } from '../../../resp/args.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { monitoredWords } from '../../../server/observe/monitors.ts';
import { isLoneServer } from '../../../server/policy/lone-server.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import type { Address, Socket } from '../../../world/world.ts';
import { feedIds } from '../cluster/cursor.ts';
import type { SourceKind } from '../failover/rules.ts';
import { fitsBesideData } from '../files/capacity.ts';
import type { ReplicationHost } from '../host.ts';
import { AllLogs } from './all-groups/all-logs.ts';
import { Backlog, SpoolFile, spoolPaths } from './backlog.ts';
import { type FullSync, fullSync, type Proposed, type Received } from './full-sync.ts';
import { LinkSteps } from './link-steps.ts';
import {
  coverageToKeep,
  isNamesake,
  isOneOfSeveral,
  lostSlots,
  refuseCycle,
  wantedScope,
} from './scope.ts';
import { membersStep, silenceLimit, standIns } from './stand-ins.ts';
import { OwnLog } from './step-sink.ts';
import { StreamCutter } from './stream-cutter.ts';

/** Entries that are appended and not applied. */
const MAX_UNAPPLIED = 8;
/** Bytes of commands that end an entry. */
const BATCH_BYTES: number = 128 * 1024;
/** A machine that is gone refuses nothing, and another node may be able to stand in. */
const CONNECT_MS = 10_000;
const ACK_MS = 1000;

const FILE_DROPPED = 'no disk space for its file, which is only being measured';

/** One connection of a leader to its source. What it has received is appended even after it has broken. */
export class SourceLink implements SourceEvents {
  readonly attempt: number;
  readonly term: number;
  /** The source's address, or that of another node of its group. */
  readonly address: Address;
  /** Why the connection has ended; null: it has not. */
  failure: string | null = null;
  /** How the source has answered. */
  kind: 'none' | 'full' | 'partial' = 'none';
  /** Null until the source has answered the greeting. */
  sourceKind: SourceKind | null = null;
  /** Which keys a balsa source sends. */
  coverage: Coverage | undefined;
  heardAt: number;
  /** Why what has arrived waits for memory or disk space; empty: it does not. */
  shortage = '';
  /** The source has turned out to be a node of this cluster. */
  isLoop = false;
  /** Set by its owner if all addresses of the source have failed. */
  isLastResort = false;
  /** Null unless the source's file was refused for lack of disk space. */
  noRoom: NoRoom | null = null;
  readonly space: SyncSpace;
  readonly #wanted: WantedScope;
  readonly #host: ReplicationHost;
  readonly #replica: Replica;
  /** As it was when this connected. */
  readonly #state: FollowState;
  readonly #hadAnswered: boolean;
  readonly #socket: Socket;
  readonly #backlog: Backlog;
  /** The source's id, and the offset that its answer has named. */
  #id = '';
  #start = 0;
  /** Set if the source sends the feed of all its groups. */
  #cursor: string | undefined;
  #file: SpoolFile | null = null;
  #relation: Relation | undefined;
  #sync: FullSync | null = null;
  /** Null until the stream begins. */
  #cutter: StreamCutter | null = null;
  /** What is skipped where the stream begins; undefined: nothing may be. */
  #skipped: SkippedList | undefined;
  /** The source has a new id or a new address, which an entry must record. */
  #isRenamed = false;
  /** The source's nodes, if an entry must record them. */
  #newMembers: FollowStep | null = null;
  /** The database that the stream has selected, for MONITOR. */
  #db: number;
  readonly #steps: LinkSteps;
  #acknowledged = { offset: -1, at: 0 };
  #isConnected = false;
  #isScheduled = false;
  #isPaused = false;
  #isOver = false;

  constructor(host: ReplicationHost, replica: Replica, state: FollowState, address: Address) {
    const { world, settings } = host;
    this.address = address;
    this.#host = host;
    this.#replica = replica;
    this.#state = state;
    this.#hadAnswered = hasAnswered(replica.keyspace, state);
    this.#db = state.position?.db ?? 0;
    this.attempt = state.attempt;
    this.#steps = new LinkSteps(new OwnLog(replica, state.attempt));
    this.term = replica.raft.term;
    this.heardAt = host.now();
    this.space = new SyncSpace(replica.snapshots.reserve, replica.keyspace);
    this.#backlog = new Backlog(
      () => new SpoolFile(world.files, spoolPaths(host, replica).stream),
      (size) => this.space.takesStream(size),
    );
    this.#wanted = wantedScope(replica.keyspace, state);
    const login = { user: settings.masteruser, password: settings.masterauth };
    const { replicaAnnounceIp, replicaAnnouncePort, tlsReplication, tlsPort } = settings;
    const port = replicaAnnouncePort || (tlsReplication && tlsPort) || host.address().port;
    const protocol = new SourceProtocol(
      {
        ...login,
        host: replicaAnnounceIp,
        port,
        consumer: isLoneServer(replica) ? undefined : replica.clusterId,
        position: state.position,
        former: state.former,
        scope: this.#wanted,
      },
      this,
    );
    let hasData = false;
    this.#socket = world.network.connect(
      { ...address, tls: settings.tlsReplication },
      {
        connected: () => {
          this.#isConnected = true;
          protocol.greet();
        },
        data: (chunk) => {
          hasData = true;
          this.heardAt = host.now();
          if (this.failure === null) this.#attempt(() => protocol.receive(chunk));
          this.#schedule();
        },
        closed: (error) => {
          // A TLS port closes on a plain greeting, without a word.
          const mayNeedTls = this.#isConnected && !hasData && !settings.tlsReplication;
          const hint = mayNeedTls ? ' (if that is a TLS port, set tls-replication yes)' : '';
          this.#disconnect(`${error?.message ?? 'it has closed the connection'}${hint}`);
        },
      },
    );
  }

  get state(): LocalFollowing['linkState'] {
    if (this.failure !== null) return 'connect';
    if (this.kind === 'none') return 'connecting';
    return this.#cutter !== null && this.#steps.isValid ? 'connected' : 'sync';
  }

  /** The source has made a file that was not loaded. */
  get hasWastedFile(): boolean {
    return this.#steps.awaitsFile;
  }

  /** All whole commands that have arrived are applied. */
  get isIdle(): boolean {
    const hasMore = this.#sync !== null || !this.#backlog.isEmpty || (this.#cutter?.ready ?? 0) > 0;
    return (this.#isOver || !hasMore) && this.#steps.sink.pending === 0;
  }

  /** Why what has arrived is not applied; empty: it is. */
  get obstacle(): string {
    return this.shortage || this.#steps.sink.obstacle;
  }

  /** Asks for a cut with all writes so far. The result tells whether that is applied. */
  requestCut(): () => boolean {
    const { number, isApplied } = this.#steps.requestCut();
    this.send(encodeCommand(['REPLCONF', 'GETCUT', String(number)]));
    return () => !this.#isOver && isApplied();
  }

  send(bytes: Buffer): void {
    this.#socket.write(bytes);
  }

  members(told: readonly string[], isLone: boolean, offer?: Coverage): void {
    this.sourceKind = told.length === 0 ? 'redis' : isLone ? 'lone-balsa' : 'balsa-cluster';
    const members = standIns(
      this.#state,
      { address: this.address, remote: this.#socket.remote, isLastResort: this.isLastResort },
      told,
      offer,
    );
    refuseCycle(this.#replica, offer);
    const why = lostSlots(this.#state.coverage, offer);
    if (why !== null) {
      this.#halt(why);
      throw new SourceError(why);
    }
    this.coverage = offer && coverageToKeep(offer, this.#wanted);
    const heard = { members, coverage: this.coverage, isOldBalsa: told.length > 0 && !offer };
    const step = membersStep(this.#replica.keyspace, this.#state, heard);
    this.#newMembers =
      step?.kind === 'members' && isNamesake(this.#replica, offer)
        ? { ...step, alias: randomDigits(this.#host.world.random, 4) }
        : step;
  }

  continues(id: string, cursor?: string): void {
    const { position } = this.#state;
    this.#answered('partial', id, position?.offset ?? 0, cursor);
    this.#isRenamed = id !== position?.id || !this.#hadAnswered;
    this.#skipped = skippedAt(this.#replica.keyspace, this.#state);
    this.#beginStream();
  }

  fileBegins(id: string, offset: number, cursor?: string, relation?: Relation): void {
    this.#relation = relation;
    this.#steps.fileBegins();
    if (feedIds({ id, cursor }).includes(this.#replica.keyspace.feed?.id ?? '')) {
      // Redis passes its master's id on, but a balsa cluster has its own.
      this.isLoop = this.sourceKind !== 'redis';
      throw new SourceError('it is this cluster, or one of its replicas');
    }
    this.#answered('full', id, offset, cursor);
    this.#db = 0;
    this.#file = new SpoolFile(this.#host.world.files, spoolPaths(this.#host, this.#replica).rdb);
  }

  fileBytes(bytes: Buffer): void {
    if (this.space.takesFile(bytes.length)) this.#file?.add(bytes);
    else {
      // A source need not announce the length, and only that tells how much space is missing.
      this.#endSync();
      this.shortage = FILE_DROPPED;
    }
  }

  fileEnds(surplus: number): void {
    const file = this.#file;
    if (file === null) throw this.space.fileRefusal();
    file.truncate(file.size - surplus);
    if (skipsUnsupported(this.#state)) this.#skipped = SkippedList.empty(this.#replica.keyspace);
    const received: Received = {
      skipped: this.#skipped,
      path: file.path,
      id: this.#id,
      offset: this.#start,
      cursor: this.#cursor,
      routing: this.#steps.sink.routeFile(),
      relation: this.#relation,
      offered: this.coverage,
      state: this.#state,
      isNewSource: !this.#hadAnswered && this.#state.former === undefined,
      mayKeep: (size) =>
        this.coverage?.scope === 'cluster' &&
        fitsBesideData(size, this.#replica, this.#host.world.process),
      admit: (bytes) => this.space.admit(bytes),
    };
    this.#sync = fullSync(this.#host, this.#replica, received);
    this.#beginStream();
  }

  stream(bytes: Buffer): void {
    this.#backlog.push(bytes);
  }

  /** After entries were applied, and periodically. `state`: as of now. */
  look(state: FollowState): void {
    const now = this.#host.now();
    if (this.#isPaused) this.heardAt = now;
    const limit = this.state === 'sync' ? Number.POSITIVE_INFINITY : silenceLimit(state);
    const patience = this.#isConnected
      ? Math.min(1000 * this.#host.settings.replTimeout, limit)
      : CONNECT_MS;
    if (now - this.heardAt > patience) this.#disconnect(`silent for ${patience / 1000} s`);
    if (this.#cutter === null || this.failure !== null) {
      this.#work();
      return;
    }
    // The source hears only of what is committed, so WAIT there means durable. Its file may yet be refused.
    const { isValid } = this.#steps;
    const offset = (isValid ? state.position?.offset : undefined) ?? 0;
    if (isValid && this.isIdle && state.position?.offset !== this.#cutter.taken) {
      // As after raft.skip-entry. All later entries of this link would do nothing.
      this.#disconnect('an entry with its writes was not applied');
    } else if (offset !== this.#acknowledged.offset || now - this.#acknowledged.at >= ACK_MS) {
      this.#acknowledged = { offset, at: now };
      this.send(encodeCommand(['REPLCONF', 'ACK', String(offset)]));
    }
    this.#work();
  }

  /** Nothing more is appended. */
  close(): void {
    this.#isOver = true;
    this.#disconnect('the link was closed');
    this.#endSync();
    this.#backlog.close();
    this.#steps.sink.close();
  }

  #answered(kind: 'full' | 'partial', id: string, offset: number, cursor?: string): void {
    this.kind = kind;
    this.#cursor = cursor;
    this.#id = id;
    this.#start = offset;
    const how = kind === 'full' ? 'Full resynchronization' : 'Partial resynchronization';
    this.#host.logger.notice(`${how} with ${sourceName(this.address)}: id ${id}, offset ${offset}`);
    const isForAll = this.#state.isForAll === true || this.coverage?.scope === 'cluster';
    if (!isForAll || !isOneOfSeveral(this.#replica.keyspace)) return;
    this.#steps.sink = new AllLogs(this.#host, this.#replica, this.#state, (end) => {
      this.#disconnect(end.why);
      this.close();
      if (end.kind === 'parted') this.#halt(end.why);
    });
    // The other groups must stop taking writes and moving slots before the file is divided.
    if (this.#state.head === undefined) this.#append({ step: { kind: 'enlist' } });
  }

  /** Halts this group, whatever the others do. */
  #halt(why: string): void {
    this.#steps.sink = new OwnLog(this.#replica, this.attempt);
    if (this.#mayAppend) this.#append({ step: { kind: 'halt', why, forgets: true } });
  }

  get #mayAppend(): boolean {
    const { servesReads, raft, space } = this.#replica;
    return (
      servesReads && raft.term === this.term && raft.acceptsProposals && space.refusal === null
    );
  }

  #beginStream(): void {
    this.#cutter = new StreamCutter(
      {
        table: this.#host.table,
        renames: this.#host.config.renames,
        settings: this.#host.settings,
        cursor: this.#cursor,
        skipped: this.#skipped,
        takesAllSlots: this.#steps.sink instanceof AllLogs,
      },
      this.#replica.keyspace,
      this.#start,
      (item, args) => this.#show(item, args),
      this.#db,
    );
    this.#replica.touch();
  }

  #show(item: SourceItem, args: Args): void {
    const { monitors } = this.#host.statistics.observer;
    if (item.kind === 'select') this.#db = item.db;
    if (monitors.isOn && item.kind !== 'mark')
      monitors.showLine(this.#db, sourceName(this.address), monitoredWords(args));
  }

  #disconnect(why: string): void {
    if (this.failure !== null) return;
    this.failure = why;
    this.#socket.destroy();
  }

  /** A refusal, a bad file or a full disk ends the link, and nothing else. */
  #attempt(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      if (error instanceof NoRoom) this.noRoom = error;
      this.failure = null;
      const hint = refusesLogin(error) ? ' (check masteruser and masterauth)' : '';
      this.#disconnect(`${messageOf(error)}${hint}`);
      this.close();
    }
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#host.world.timers.turnEnd(() => {
      this.#isScheduled = false;
      if (!this.#isOver) this.#attempt(() => this.#advance());
    });
  }

  #work(): void {
    if (!this.isIdle || this.#isRenamed || this.#newMembers !== null) this.#schedule();
  }

  /** Does a few milliseconds of work, and asks for another turn if there is more. */
  #advance(): void {
    const { space } = this.#replica;
    if (space.own.state === 'low' && this.#backlog.hasFile) {
      // It may hold the very space that its writes wait for. The next link asks for them again.
      this.#disconnect('no disk space for the writes that it has sent');
      this.#backlog.close();
    }
    if (this.#isPaused !== this.#backlog.isFull && this.failure === null) {
      this.#isPaused = !this.#isPaused;
      if (this.#isPaused) this.#socket.pause();
      else this.#socket.resume();
    }
    if (!this.#mayAppend || this.#steps.sink.pending >= MAX_UNAPPLIED || this.#cutter === null)
      return;
    if (space.verdict.mustWait) return;
    // Not before the file is loaded: any entry of this link says that the source has answered.
    if (this.#newMembers !== null && this.#sync === null) {
      this.#append({ step: this.#newMembers });
      this.#newMembers = null;
    }
    // A load begins by freeing the memory of the old dataset.
    const needsMemory = this.#sync === null || this.#replica.keyspace.isImporting;
    this.shortage = needsMemory ? (this.#host.facts.sourceRefusal?.text ?? '') : '';
    if (this.shortage !== '') return;
    if (this.#sync === null ? this.#forward(this.#cutter) : this.#load(this.#sync))
      this.#schedule();
  }

  /** Returns whether there is more to do at once. */
  #load(sync: FullSync): boolean {
    const next = sync.next();
    if (next.value === 'wait') return false;
    if (next.done === true) {
      this.#endSync();
      this.space.syncEnds();
    } else if (next.value !== null) {
      const { step } = next.value;
      if (step.kind === 'loaded') {
        // Only the file says which database the stream begins in.
        this.#db = step.position.db;
        this.#beginStream();
      }
      this.#append(next.value);
    }
    return true;
  }

  /** Returns whether there may be more. */
  #forward(cutter: StreamCutter): boolean {
    for (let bytes = 0; bytes < BATCH_BYTES && cutter.obstacle === null; ) {
      const chunk = this.#backlog.shift();
      if (chunk === null) break;
      cutter.push(chunk);
      bytes += chunk.length;
    }
    if (cutter.ready > 0 || this.#isRenamed) {
      const { commands, ...span } = cutter.take();
      this.#append({ step: { kind: 'stream', id: this.#id, ...span }, bytes: commands });
      this.#steps.answered(cutter.answered);
      this.#isRenamed = false;
    }
    const { obstacle: why, needsFullSync: forgets } = cutter;
    if (why !== null) this.#append({ step: { kind: 'halt', why, forgets } });
    return !this.#backlog.isEmpty;
  }

  #append(proposed: Proposed): void {
    this.#steps.add(proposed);
    if (proposed.step.kind === 'halt') this.#isOver = true;
  }

  #endSync(): void {
    this.#sync?.return();
    this.#sync = null;
    this.#file?.remove();
    this.#file = null;
  }
}
