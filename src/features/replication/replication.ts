import type { SyncWishes } from '../../commands/feed/local-replicas.ts';
import type { LoadSize } from '../../commands/load/local-replication.ts';
import type { LocalSession } from '../../commands/local.ts';
import { ErrorReply, isError, MapReply, OK, type Reply } from '../../resp/reply.ts';
import { NO_CLUSTER } from '../../server/errors.ts';
import type { ReplicationService } from '../../server/node/services/replication.ts';
import type { FeedStatus, ReplicationStatus } from '../../status/types.ts';
import { randomDigits } from '../../world/random-digits.ts';
import type { Timer } from '../../world/world.ts';
import { SentinelFailover } from './failover/sentinel-failover.ts';
import { NOT_IDLE, Replicas } from './feed/replicas.ts';
import { fitsBesideData, whyTooLarge } from './files/capacity.ts';
import { DumpFile } from './files/dump-file.ts';
import { type ExportFacts, type ExportForm, ExportRun } from './files/export-run.ts';
import { FoundingLoad } from './files/founding-load.ts';
import { SyncSender } from './files/sync-sender.ts';
import { Following } from './follow/following.ts';
import type { ReplicationHost } from './host.ts';
import { feedStatus, replicationStatus } from './status.ts';

/** Each export keeps the disk from freeing what has changed, and holds a copy of one value. */
const MAX_EXPORTS = 4;
const LOOK_MS = 25;

const TOO_MANY = new ErrorReply(`ERR too many exports in progress (limit: ${MAX_EXPORTS})`);
const TWICE = new ErrorReply('ERR an export is already in progress on this connection');
const NONE = new ErrorReply('ERR no export is in progress on this connection');

interface Export {
  readonly run: ExportRun;
  sender: SyncSender | null;
}

/** Redis's replication on this node: the link to a followed Redis, its replicas, and RDB transfers. */
export class Replication implements ReplicationService {
  readonly following: Following;
  readonly replicas: Replicas;
  readonly failover: SentinelFailover;
  readonly dump: DumpFile;
  readonly #server: ReplicationHost;
  /** By session id. One that has failed stays until its client has heard why. */
  readonly #exports: Map<number, Export> = new Map();
  #timer: Timer | null = null;

  constructor(server: ReplicationHost) {
    this.#server = server;
    new FoundingLoad(server);
    this.following = new Following(server);
    this.replicas = new Replicas(server, this);
    this.failover = new SentinelFailover(server, this.following, this.replicas);
    server.events.sessionClosed.add(({ id }) => this.#forget(id));
    server.events.closing.add(() => {
      this.#timer?.cancel();
      for (const id of [...this.#exports.keys()]) this.#forget(id);
    });
    this.dump = new DumpFile(server);
  }

  status(): ReplicationStatus | null {
    return replicationStatus(this.#server, this.following);
  }

  feedStatus(): FeedStatus {
    return feedStatus(this.#server, this.replicas);
  }

  whyTooLarge(size: LoadSize): string | null {
    const { settings, world } = this.#server;
    return whyTooLarge(size, settings, world.process.limits) ?? this.#whyNoDiskSpace(size);
  }

  fitsBesideData(size: LoadSize): boolean {
    const { node, world } = this.#server;
    return node.replica !== null && fitsBesideData(size, node.replica, world.process);
  }

  /** The estimate may be too high for the disk, so a load that has no data to lose just tries. */
  #whyNoDiskSpace({ bytes }: LoadSize): string | null {
    const { replica } = this.#server.node;
    if (replica === null) return null;
    const { isImporting, replaced, size } = replica.keyspace;
    if (isImporting ? replaced.bytes === 0 : size === 0) return null;
    const { capacity } = replica.snapshots.reserve;
    if (bytes <= capacity) return null;
    return (
      `the data needs about ${bytes} bytes on disk, and the volume has ${capacity} beside ` +
      'raft.disk-reserve. Enlarge the volume, or delete all keys first to try anyway'
    );
  }

  get growthRefusal(): ErrorReply | null {
    return this.#server.facts.growthRefusal;
  }

  beginExport({ id }: LocalSession, form: ExportForm, done: (reply: Reply) => void): void {
    this.begin(id, form, (facts) => done(isError(facts) ? facts : factsReply(facts)));
  }

  nextOfExport({ id }: LocalSession, done: (reply: Reply) => void): void {
    const run = this.#exports.get(id)?.run;
    if (run === undefined) done(NONE);
    run?.next((records) => {
      if (typeof records === 'number' || run.ending !== null) this.#forget(id);
      done(records);
    });
  }

  keepExport({ id }: LocalSession): Reply {
    const run = this.#exports.get(id)?.run;
    run?.keep();
    return run === undefined ? NONE : (run.ending ?? OK);
  }

  sync({ id }: LocalSession, wishes: SyncWishes, refuse: (reply: Reply) => void): void {
    const { clients, world } = this.#server;
    const connection = clients.get(id);
    // The place of this command's reply is the only one.
    if (connection === undefined || connection.session.pending > 1) {
      refuse(NOT_IDLE);
      return;
    }
    this.begin(id, 'redis', (facts) => {
      const found = this.#exports.get(id);
      if (isError(facts) || found === undefined) {
        refuse(isError(facts) ? facts : NONE);
        return;
      }
      connection.flush(connection.session);
      const mark = randomDigits(world.random, 5);
      found.sender = new SyncSender({
        socket: connection.socket,
        run: found.run,
        facts,
        wishes,
        mark,
        sent: () => connection.socket.end(),
      });
      this.#server.clients.remove(connection);
      connection.upgrade(found.sender);
      found.sender.start();
    });
  }

  /** Starts an export for a session, which ends with that. Null: `done` has heard why not. */
  begin(
    id: number,
    form: ExportForm,
    done: (facts: ExportFacts | ErrorReply) => void,
  ): ExportRun | null {
    const { node, world, logger } = this.#server;
    const { replica } = node;
    const running = [...this.#exports].filter(([, { run }]) => run.ending === null);
    if (running.some(([other]) => other === id)) done(TWICE);
    else if (running.length >= MAX_EXPORTS) done(TOO_MANY);
    else if (replica === null) done(NO_CLUSTER);
    else {
      const log = (text: string): void => logger.notice(`export for client ${id}: ${text}`);
      const run = new ExportRun({ replica, world, form, log, begun: done });
      this.#exports.set(id, { run, sender: null });
      this.#watch();
      return run;
    }
    return null;
  }

  #forget(id: number): void {
    const found = this.#exports.get(id);
    this.#exports.delete(id);
    found?.run.end();
  }

  /** Checks the exports while there are any. */
  #watch(): void {
    this.#timer ??= this.#server.world.timers.after(LOOK_MS, () => {
      this.#timer = null;
      for (const { run, sender } of [...this.#exports.values()]) {
        run.look();
        sender?.look();
      }
      if ([...this.#exports.values()].some(({ run }) => run.ending === null)) this.#watch();
    });
  }
}

function factsReply(facts: ExportFacts): Reply {
  const flag = (isOn: boolean): string => (isOn ? 'yes' : 'no');
  return new MapReply([
    ['index', facts.index],
    ['time', facts.time],
    ['slots', facts.slots.map(({ first, last }) => [first, last])],
    ['version', facts.version],
    ['field_deadlines', flag(facts.hasFieldDeadlines)],
    ['complete', flag(facts.isComplete)],
    ['has_leader', flag(facts.hasLeader)],
    ['libraries', facts.libraries],
    ['indexes', facts.indexes ?? null],
    ['left_out', facts.leftOut.flat()],
  ]);
}
