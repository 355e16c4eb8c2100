import { type MonotonicMs, NO_NODE } from '../../base/ids.ts';
import type { Command } from '../../commands/command.ts';
import { storedSettings } from '../../commands/policy/settings.ts';
import { isExec } from '../../commands/transactions/exec.ts';
import { mayBeTried } from '../../commands/trial/rules.ts';
import { EMPTY_BYTES } from '../../keyspace/state.ts';
import type { Args } from '../../resp/args.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { MEMORY_FULL } from '../errors.ts';
import { Evictor, type EvictorHost } from '../eviction/evictor.ts';
import { evictionOrder } from '../eviction/victims.ts';
import { heapForData, MemoryGuard } from '../memory-guard.ts';
import type { Shared } from '../node/shared.ts';
import { lacksReplicas } from '../policy/min-replicas.ts';
import { ScriptPolicy } from '../policy/script-policy.ts';
import { ReplyRoom } from '../session/reply-room.ts';
import type { Session } from '../session/session.ts';
import type { GateFacts } from './gates.ts';

const TELL_INTERVAL = 10_000;
/** The effective limit is logged again when it has changed by this part. */
const TELL_CHANGE = 1 / 8;
/** The least milliseconds between two log lines about the measured limit, which swings under load. */
const TELL_LIMIT_INTERVAL = 60_000;

type Parts = EvictorHost &
  Pick<Shared, 'config' | 'logger' | 'table' | 'clients' | 'statistics'> &
  Pick<GateFacts, 'access'>;

/** The conditions that decide whether this node accepts a command: memory, disk, replicas, a leader. */
export class NodeFacts implements GateFacts {
  readonly #server: Parts;
  #leaderSeenAt: MonotonicMs;
  #hadLeader = false;
  readonly memory: MemoryGuard;
  readonly replyRoom: ReplyRoom = new ReplyRoom({
    limit: (noEvict) => this.memory.replyBytes(noEvict),
    held: () => this.#heldByClients(),
    countError: (reply) => this.#server.statistics.countError(reply),
  });
  readonly evictor: Evictor;
  readonly scriptPolicy: ScriptPolicy;
  /** What was last logged about full memory and about the limit, and when. */
  #isFull = false;
  #toldAt = Number.NEGATIVE_INFINITY;
  #toldLimit = 0;
  #tellLimitAt = 0;
  readonly showsCluster: boolean;
  readonly isReader: boolean;

  constructor(server: Parts) {
    this.showsCluster = server.config.owner !== null && server.settings.clusterEnabled;
    this.isReader = server.settings.raftReader;
    this.#server = server;
    this.#leaderSeenAt = server.now();
    this.evictor = new Evictor(server, () => this.memory.ceiling.bytes);
    this.scriptPolicy = new ScriptPolicy(server);
    server.events.leadershipChanged.add(() => this.#noteLeader());
    server.events.tick.add(() => this.#tick());
    server.config.onChange((name) => {
      this.evictor.configure();
      const warning = server.config.warningAbout(name);
      if (warning !== null) server.logger.warning(warning);
    });
    this.memory = new MemoryGuard({
      evictor: this.evictor,
      memory: server.world.process,
      settings: server.settings,
      statistics: server.statistics,
      now: () => server.now(),
      unappliedBytes: () => server.node.replica?.unappliedBytes ?? 0,
      cellBytes: () =>
        (server.node.replica?.keyspace.cellBytes ?? 0) + (this.evictor.indexes?.bytes ?? 0),
      applied: () => server.node.replica?.applied ?? 0,
      deadBytes: () => (this.#canSave ? (server.node.replica?.keyspace.changes.deadBytes ?? 0) : 0),
      save: () => {
        if (this.#canSave) server.node.replica?.snapshots.checkpoints.ask('snapshot');
      },
    });
  }

  isForOtherGroups(command: Command, session: Session, args: Args): boolean {
    return this.#server.services.slots?.isForOtherGroups(session, command, args) === true;
  }

  get areAllGroupsFull(): boolean {
    const { node, settings } = this.#server;
    if (node.replica === null || settings.maxmemory === 0 || settings.maxmemory >= EMPTY_BYTES)
      return false;
    return storedSettings(node.replica.keyspace).some(
      ({ name, value }) => name === 'maxmemory' && Number(value) === settings.maxmemory,
    );
  }

  get #canSave(): boolean {
    const { node, settings } = this.#server;
    const checkpoints = node.replica?.snapshots.checkpoints;
    return (
      !settings.raftSnapshotDisable && checkpoints?.isBackingOff === false && !checkpoints.isBlocked
    );
  }

  #tick(): void {
    this.memory.look();
    this.#server.clients.closeLargest(this.memory.clientBytes);
    this.replyRoom.counted(this.#server.clients.heldBytes);
    this.#tellOfMemory();
    this.#tellOfLimit();
    if (this.memory.refusal !== null) this.#server.node.replica?.idleness.stayAwake();
    this.evictor.configure();
    this.#noteLeader();
  }

  /** A proxied client's replies count as its link's only from the end of the turn. */
  #heldByClients(): number {
    let bytes = this.#server.clients.heldBytes;
    for (const { replies } of this.#server.clients.relayed) bytes += replies.out.length;
    return bytes;
  }

  /** Refusals may come and go while garbage is collected, so they are logged only now and then. */
  #tellOfMemory(): void {
    const { refusal } = this.memory;
    const now = this.#server.now();
    if ((refusal !== null) === this.#isFull || now < this.#toldAt + TELL_INTERVAL) return;
    this.#isFull = refusal !== null;
    this.#toldAt = now;
    const { logger } = this.#server;
    if (refusal === null) logger.notice('Memory is available again: accepting all commands');
    else logger.warning(`Commands that need memory are refused: ${refusal.text}`);
  }

  /** Warns if the node can hold less than `maxmemory`. At first only an upper bound of that is known. */
  #tellOfLimit(): void {
    const { settings, world, logger } = this.#server;
    const { maxmemory } = settings;
    const { heap, usable } = world.process.limits;
    const measured = this.memory.ceiling.bytes;
    const isMeasured = measured < Number.POSITIVE_INFINITY;
    const limit = isMeasured ? measured : Math.floor(Math.min(heapForData(heap), usable));
    const evicts = evictionOrder(settings) !== null;
    if (maxmemory === 0 ? !(evicts && isMeasured) : maxmemory <= limit) return;
    if (Math.abs(limit - this.#toldLimit) < TELL_CHANGE * this.#toldLimit) return;
    if (this.#server.now() < this.#tellLimitAt) return;
    if (isMeasured) this.#tellLimitAt = this.#server.now() + TELL_LIMIT_INTERVAL;
    this.#toldLimit = limit;
    logger.warning(
      `The effective memory limit is ${isMeasured ? 'about' : 'at most'} ${limit} bytes, and maxmemory is ` +
        `${maxmemory}. Above it ${evicts ? 'keys are evicted' : 'writes are refused'}. To hold more, ` +
        'give the node more memory',
    );
  }

  /** Whether writes must wait until keys are evicted. */
  get awaitsEviction(): boolean {
    const { replica } = this.#server.node;
    const isBehind =
      this.evictor.isBehind || (this.memory.awaitsEviction && replica?.isLeader === true);
    return isBehind && !this.evictor.awaitsUnlock;
  }

  get growthRefusal(): ErrorReply | null {
    return this.memory.refusal ?? this.#server.node.replica?.space.growthRefusal ?? null;
  }

  /**
   * Like {@link growthRefusal}, for the writes of a Redis that this cluster replicates. As on a replica of
   * Redis, `maxmemory` does not count: the command that frees memory may be next in the stream.
   */
  get sourceRefusal(): ErrorReply | null {
    if (this.memory.isExhausted) return MEMORY_FULL;
    return this.#server.node.replica?.space.growthRefusal ?? null;
  }

  /** The error for all writes while the log can take no entries, or null. {@link LogSpace} decides. */
  get logRefusal(): ErrorReply | null {
    return this.#server.node.replica?.space.refusal ?? null;
  }

  get lacksReplicas(): boolean {
    return lacksReplicas(this.#server);
  }

  isInternal(command: Command): boolean {
    return this.#server.table.isInternal(command);
  }

  mayChangeNothing(command: Command): boolean {
    if (command.kind === 'local' || command.kind === 'container') return false;
    const carriesSteps = isExec(command.name) || command.twoPhase?.steps !== undefined;
    return mayBeTried(command) && (carriesSteps || !this.isInternal(command));
  }

  get access(): GateFacts['access'] {
    return this.#server.access;
  }

  #noteLeader(): void {
    const { replica } = this.#server.node;
    const hasLeader = replica !== null && replica.leader !== NO_NODE;
    if (hasLeader || this.#hadLeader) this.#leaderSeenAt = this.#server.now();
    this.#hadLeader = hasLeader;
  }

  /** A leader is known, or has been missing for no longer than commands are held. */
  get clusterIsHealthy(): boolean {
    const { node, settings } = this.#server;
    if (node.replica === null) return false;
    if (node.replica.leader !== NO_NODE) return true;
    return this.#server.now() - this.#leaderSeenAt <= settings.raftElectionHold;
  }
}
