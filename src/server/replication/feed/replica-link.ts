import { NO_NODE } from '../../../base/ids.ts';
import type {
  ReplicaFacts,
  Resumption,
  SyncWishes,
} from '../../../commands/feed/local-replicas.ts';
import { notNow } from '../../../commands/feed/psync.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Replica } from '../../../replica/replica.ts';
import { Args } from '../../../resp/args.ts';
import { CommandParser } from '../../../resp/command-parser.ts';
import { DEFAULT_PARSER_LIMITS, unauthenticatedLimits } from '../../../resp/parser-limits.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import type { Connection, Upgraded } from '../../session/connection.ts';
import type { ExportFacts, ExportForm, ExportRun } from '../files/export-run.ts';
import { SyncSender } from '../files/sync-sender.ts';
import type { FeedEntries, FeedHost } from './feed-entries.ts';
import { Outflow } from './outflow.ts';
import type { SyncBackoff } from './sync-backoff.ts';

/** How long this node may take to get an entry into the log, and to apply it. */
const OPEN_MS = 10_000;
/** A replica that waits for its answer gets a newline this often. */
const NEWLINE_MS = 1000;
const FORMS = { balsa: 'whole', 'redis-8': 'redis', 'valkey-9': 'valkey', other: 'redis' } as const;
const FIELD_TTLS =
  'hash fields have TTLs, which this replica may lack. Use Redis 8 or Valkey 9, or for Redis 7.4 set ' +
  'replica-field-ttls';

export interface LinkSetup {
  readonly host: FeedHost;
  readonly replica: Replica;
  readonly entries: FeedEntries;
  readonly connection: Connection;
  readonly wishes: SyncWishes;
  readonly from: Resumption;
  readonly syncs: { full: number; partialOk: number; partialErr: number };
  readonly backoff: SyncBackoff;
  /** `done` is called later, or at once with an error. */
  readonly beginExport: (
    form: ExportForm,
    done: (facts: ExportFacts | ErrorReply) => void,
  ) => ExportRun | null;
}

/** `sent`: the file has ended with a mark, and the stream must not follow before the replica has read it. */
type Phase = 'opening' | 'saving' | 'sending' | 'sent' | 'online' | 'closed';

/** The connection of one replica, from its PSYNC on. */
export class ReplicaLink implements Upgraded {
  phase: Phase = 'opening';
  /** Null until it is known where it goes on. */
  outflow: Outflow | null = null;
  acknowledged = 0;
  readonly #setup: LinkSetup;
  readonly #parser = new CommandParser(unauthenticatedLimits(DEFAULT_PARSER_LIMITS));
  readonly #args = new Args();
  /** The answer is decided once this entry is applied. */
  #decidesAt: number = Number.POSITIVE_INFINITY;
  #id: string;
  #sender: SyncSender | null = null;
  /** It was sent a file, and has acknowledged nothing since. */
  #owesAck = false;
  #heardAt: number;
  #wroteAt: number;

  constructor(setup: LinkSetup) {
    this.#setup = setup;
    this.#id = setup.from.id;
    this.#heardAt = setup.host.now();
    this.#wroteAt = this.#heardAt;
  }

  get facts(): ReplicaFacts {
    const { wishes, connection, host } = this.#setup;
    const waits = this.phase === 'opening' || this.phase === 'saving';
    return {
      host: wishes.host || connection.socket.remote.host,
      port: wishes.port,
      state: waits ? 'wait_bgsave' : this.phase === 'sending' ? 'send_bulk' : 'online',
      offset: this.acknowledged,
      lag: Math.floor((host.now() - this.#heardAt) / 1000),
    };
  }

  get isBalsa(): boolean {
    return this.#setup.wishes.server === 'balsa';
  }

  /** Only a handshake tells a replica whether Sentinels may promote it, so a change needs a new one. */
  checkLone(isLone: boolean): void {
    const { wasToldLone = isLone, port } = this.#setup.wishes;
    if (wasToldLone !== isLone && port > 0 && this.phase === 'online')
      this.#drop(
        `it must reconnect to learn that this is ${isLone ? 'now' : 'no longer'} a lone server`,
      );
  }

  /** What this node has may be old, so only a continuation is decided without asking the leader. */
  start(): void {
    const { replica, entries } = this.#setup;
    if (replica.leader === NO_NODE) this.refuse(notNow('this node has no leader'));
    else if (!this.#continues()) {
      const pause = this.#setup.backoff.refusal(this.facts, this.#setup.host.now());
      if (pause === null) entries.open((index) => this.#opened(index));
      else this.refuse(notNow(pause));
    }
  }

  /** The replica has handed over: what it has is where the feed with this id begins. */
  inherits(id: string): void {
    this.#id = id;
    this.#decidesAt = 0;
  }

  #opened(index: number | ErrorReply): void {
    if (isError(index)) this.refuse(notNow(`the log cannot be reached: ${index.text}`));
    else this.#decidesAt = index;
    // A follower may have applied the entry before its reply came.
    this.#setup.replica.turns.request();
  }

  /** Entries may have been applied. */
  look(): void {
    const { replica, entries, connection, host } = this.#setup;
    if (this.phase === 'opening' && replica.applied >= this.#decidesAt) this.#decide();
    const { outflow } = this;
    if (outflow === null || this.phase === 'closed') return;
    if (outflow.feed !== entries.usable(replica)) this.#drop('its stream has ended here');
    else if (!this.#understands(outflow.feed, outflow.offset)) this.#drop(FIELD_TTLS);
    else if (this.phase === 'online') {
      const bytes = outflow.send(connection.socket);
      connection.netOutput += bytes;
      host.statistics.netOutput += bytes;
    }
  }

  /** Ten times a second: checks times and limits. */
  tick(): void {
    const { host, connection } = this.#setup;
    const { replTimeout, replBacklogSize, clientOutputBufferLimit } = host.settings;
    const { phase, outflow } = this;
    const now = host.now();
    const silence = now - this.#heardAt;
    const isWatched = phase === 'sent' || (phase === 'online' && !this.#setup.from.isSync);
    this.#sender?.look();
    if (phase === 'opening' && silence > OPEN_MS)
      this.refuse(notNow('this node cannot reach the leader, or is catching up'));
    else if (isWatched && silence > replTimeout * 1000)
      this.#drop(`it was silent for ${replTimeout} s (repl-timeout)`);
    else if (outflow?.exceeds(clientOutputBufferLimit.replica, replBacklogSize, now) === true)
      this.#drop(`it is ${outflow.unsent} bytes behind (client-output-buffer-limit)`);
    else if ((phase === 'opening' || phase === 'saving') && now - this.#wroteAt >= NEWLINE_MS) {
      this.#wroteAt = now;
      connection.socket.write(Buffer.from('\n'));
    }
  }

  /** A replica sends acknowledgements, and newlines while it loads. Nothing gets a reply. */
  data(chunk: Buffer): void {
    const { connection, host } = this.#setup;
    const args = this.#args;
    if (this.phase === 'closed') return;
    connection.lastInteraction = host.now();
    connection.netInput += chunk.length;
    if (this.phase !== 'opening') this.#heardAt = host.now();
    this.#parser.push(chunk);
    for (let next = this.#parser.next(args); next !== 'more'; next = this.#parser.next(args)) {
      if (next === 'error') {
        this.#drop(this.#parser.error);
        return;
      }
      if (args.count >= 3 && args.is(0, 'REPLCONF') && args.is(1, 'ACK'))
        this.#acknowledges(Number(args.string(2)));
    }
    this.#parser.keep();
  }

  drained(): void {
    if (this.phase === 'sending') this.#sender?.drained();
    else this.look();
  }

  closed(): void {
    if (this.phase !== 'closed' && this.#owesAck)
      this.#setup.backoff.failed(this.facts, this.#setup.host.now());
    if (this.phase !== 'closed') this.#log('disconnected');
    this.phase = 'closed';
  }

  /** Only before PSYNC is answered. */
  refuse(reply: ErrorReply): void {
    if (this.phase === 'closed') return;
    this.#log(`refused: ${reply.text}`);
    this.#answer(`-${reply.text}`, 'closed');
    this.#setup.connection.socket.end();
  }

  #acknowledges(offset: number): void {
    if (this.phase === 'sent') this.phase = 'online';
    if (this.phase !== 'online' || this.outflow === null) return;
    if (this.#owesAck) this.#setup.backoff.succeeded(this.facts);
    this.#owesAck = false;
    if (offset > this.acknowledged) this.acknowledged = Math.min(offset, this.outflow.offset);
    this.#setup.replica.turns.acknowledged();
    this.look();
  }

  #understands({ state }: RunningFeed, offset: number): boolean {
    return offset >= state.fieldsAt || this.#hasFieldTtls;
  }

  get #hasFieldTtls(): boolean {
    const { wishes, host, from } = this.#setup;
    return from.isSync === true || wishes.server !== 'other' || host.settings.replicaFieldTtls;
  }

  #continues(): boolean {
    const { replica, entries, from, syncs } = this.#setup;
    const feed = entries.usable(replica);
    const { offset } = from;
    if (feed === null || feed.state.id !== this.#id) return false;
    if (!feed.backlog.has(offset) || !this.#understands(feed, offset)) return false;
    syncs.partialOk++;
    this.outflow = new Outflow(feed, offset);
    this.acknowledged = offset;
    this.#log(`continues at offset ${offset}`);
    this.#answer(`+CONTINUE ${feed.state.id}`, 'online');
    return true;
  }

  #decide(): void {
    const { replica, entries, wishes, beginExport } = this.#setup;
    if (this.#continues()) return;
    const { keyspace } = replica;
    const feed = entries.usable(replica);
    const isTimed = keyspace.databases().some((database) => database.hasFieldDeadlines);
    if (feed === null) this.refuse(notNow('the dataset is being replaced'));
    else if (isTimed && !this.#hasFieldTtls) this.refuse(notNow(FIELD_TTLS));
    else {
      this.phase = 'saving';
      // The snapshot is of this entry, or a later one.
      this.outflow = new Outflow(feed, feed.state.offset);
      const form = wishes.isPortable ? 'redis' : FORMS[wishes.server];
      const run: ExportRun | null = beginExport(form, (facts) => {
        if (isError(facts)) this.refuse(notNow(facts.text.replace(/^ERR /, '')));
        else if (run !== null) this.#exported(run, facts);
      });
    }
  }

  #exported(run: ExportRun, facts: ExportFacts): void {
    const { connection, wishes, host, from, syncs } = this.#setup;
    const { outflow } = this;
    const { feed } = facts;
    if (this.phase !== 'saving' || outflow === null) return;
    if (feed?.id !== outflow.feed.state.id || !outflow.feed.backlog.has(feed.offset))
      this.refuse(notNow('the dataset was replaced meanwhile'));
    else if (facts.hasFieldDeadlines && !this.#hasFieldTtls) this.refuse(notNow(FIELD_TTLS));
    else {
      syncs.full++;
      if (from.id !== '?') syncs.partialErr++;
      outflow.offset = feed.offset;
      this.#log(`gets the whole dataset, as of offset ${feed.offset}`);
      // Tools have no port that would tell them apart, and a balsa pauses by itself.
      this.#owesAck = wishes.port > 0 && wishes.server !== 'balsa';
      if (from.isSync) this.phase = 'sending';
      else this.#answer(`+FULLRESYNC ${feed.id} ${feed.offset}`, 'sending');
      const mark = randomDigits(host.world.random, 5);
      const sent = (): void => this.#sent();
      this.#sender = new SyncSender({ socket: connection.socket, run, facts, wishes, mark, sent });
      this.#sender.start();
    }
  }

  #sent(): void {
    this.#sender = null;
    if (this.phase !== 'sending') return;
    this.#heardAt = this.#setup.host.now();
    this.phase = this.#setup.wishes.takesEndMark ? 'sent' : 'online';
    this.look();
  }

  #answer(line: string, phase: Phase): void {
    const text = `${line.replace(/[\r\n]/g, ' ')}\r\n`;
    this.#setup.connection.socket.write(Buffer.from(text, 'latin1'));
    this.#heardAt = this.#setup.host.now();
    this.phase = phase;
  }

  #drop(why: string): void {
    if (this.phase === 'closed') return;
    this.#setup.host.logger.warning(`${this.#name} is disconnected: ${why}`);
    this.phase = 'closed';
    this.#setup.connection.close();
  }

  #log(text: string): void {
    this.#setup.host.logger.notice(`${this.#name} ${text}`);
  }

  get #name(): string {
    const { host, port } = this.facts;
    return `Replica ${host}:${port}`;
  }
}
