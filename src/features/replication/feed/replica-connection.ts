import type { Relation } from '../../../commands/feed/ancestry.ts';
import type {
  ReplicaProgress,
  Resumption,
  SyncWishes,
} from '../../../commands/feed/local-replicas.ts';
import { notNow } from '../../../commands/feed/psync.ts';
import type { RdbHead } from '../../../redis-files/rdb-writer.ts';
import type { Replica } from '../../../replica/replica.ts';
import { Args } from '../../../resp/args.ts';
import { CommandParser } from '../../../resp/command-parser.ts';
import { DEFAULT_PARSER_LIMITS, unauthenticatedLimits } from '../../../resp/parser-limits.ts';
import type { ErrorReply } from '../../../resp/reply.ts';
import type { Connection, Upgraded } from '../../../server/session/connection.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import type { ExportFacts, ExportForm, ExportRun } from '../files/export-run.ts';
import { type ExportedKeys, SyncSender } from '../files/sync-sender.ts';
import type { ReplicationHost } from '../host.ts';
import type { FeedEntries } from './feed-entries.ts';
import type { SyncBackoff } from './sync-backoff.ts';

/** How long this node may take to get an entry into the log, and to apply it. */
const OPEN_MS = 10_000;
/** A replica that waits for its answer gets a newline this often. */
const NEWLINE_MS = 1000;
/** Of the cuts that a replica has not acknowledged, so many are remembered. */
const MAX_CUTS = 600;

export interface LinkSetup {
  readonly host: ReplicationHost;
  readonly replica: Replica;
  readonly entries: FeedEntries;
  readonly connection: Connection;
  readonly wishes: SyncWishes;
  readonly from: Resumption;
  readonly syncs: { full: number; partialOk: number; partialErr: number };
  readonly backoff: SyncBackoff;
  /** Called when the replica first acknowledges an offset above 0. */
  readonly loaded: () => void;
  /** `done` is called later, or at once with an error. */
  readonly beginExport: (
    form: ExportForm,
    done: (facts: ExportFacts | ErrorReply) => void,
  ) => ExportRun | null;
}

/** `sent`: the file has ended with a mark, and the stream must not follow before the replica has read it. */
type Phase = 'opening' | 'saving' | 'sending' | 'sent' | 'online' | 'closed';

/** The connection of one replica from its PSYNC on, whichever feed it gets. */
export abstract class ReplicaConnection<Cut extends { readonly time: number }> implements Upgraded {
  phase: Phase = 'opening';
  acknowledged = 0;
  protected readonly setup: LinkSetup;
  readonly #parser = new CommandParser(unauthenticatedLimits(DEFAULT_PARSER_LIMITS));
  readonly #args = new Args();
  #sender: SyncSender | null = null;
  #heardAt: number;
  #wroteAt: number;
  #cuts: { readonly offset: number; readonly cut: Cut }[] = [];
  /** The time of the last cut that it has acknowledged. */
  #storedAt: number | null = null;

  constructor(setup: LinkSetup) {
    this.setup = setup;
    this.#heardAt = setup.host.now();
    this.#wroteAt = this.#heardAt;
  }

  /** The offset at which its stream ends now. */
  abstract get end(): number;

  abstract start(): void;

  get facts(): ReplicaProgress {
    const { wishes, connection, host } = this.setup;
    const waits = this.phase === 'opening' || this.phase === 'saving';
    return {
      host: wishes.host || connection.socket.remote.host,
      port: wishes.port,
      state: waits ? 'wait_bgsave' : this.phase === 'sending' ? 'send_bulk' : 'online',
      offset: this.acknowledged,
      lag: Math.floor((host.now() - this.#heardAt) / 1000),
      end: this.end,
      hasAllGroups: wishes.coverage?.scope === 'cluster',
      cutTime: this.#storedAt,
    };
  }

  get isBalsa(): boolean {
    return this.setup.wishes.server === 'balsa';
  }

  /** Only a handshake tells a replica whether Sentinels may promote it, so a change needs a new one. */
  checkLone(isLone: boolean): void {
    const { wasToldLone = isLone, port } = this.setup.wishes;
    if (wasToldLone !== isLone && port > 0 && this.phase === 'online')
      this.drop(
        `it must reconnect to learn that this is ${isLone ? 'now' : 'no longer'} a lone server`,
      );
  }

  /** Entries may have been applied. */
  look(): void {}

  /** Ten times a second: checks times and limits. */
  tick(): void {
    const { host, connection, from } = this.setup;
    const { replTimeout } = host.settings;
    const { phase } = this;
    const now = host.now();
    const silence = now - this.#heardAt;
    const isWatched = phase === 'sent' || (phase === 'online' && !from.isSync);
    this.#sender?.look();
    if (phase === 'opening' && silence > OPEN_MS)
      this.refuse(notNow('this node cannot reach the leader, or is catching up'));
    else if (isWatched && silence > replTimeout * 1000)
      this.drop(`it was silent for ${replTimeout} s (repl-timeout)`);
    else if ((phase === 'opening' || phase === 'saving') && now - this.#wroteAt >= NEWLINE_MS) {
      this.#wroteAt = now;
      connection.socket.write(Buffer.from('\n'));
    }
  }

  /** A replica sends acknowledgements, and newlines while it loads. Nothing gets a reply. */
  data(chunk: Buffer): void {
    const { connection, host } = this.setup;
    const args = this.#args;
    if (this.phase === 'closed') return;
    connection.lastInteraction = host.now();
    connection.netInput += chunk.length;
    if (this.phase !== 'opening') this.#heardAt = host.now();
    this.#parser.push(chunk);
    for (let next = this.#parser.next(args); next !== 'more'; next = this.#parser.next(args)) {
      if (next === 'error') {
        this.drop(this.#parser.error);
        return;
      }
      if (args.count < 3 || !args.is(0, 'REPLCONF')) continue;
      const before = this.acknowledged;
      if (args.is(1, 'ACK')) this.#acknowledges(Number(args.string(2)));
      if (before === 0 && this.acknowledged > 0) this.setup.loaded();
      this.heard(args);
    }
    this.#parser.keep();
  }

  drained(): void {
    if (this.phase === 'sending') this.#sender?.drained();
    else this.look();
  }

  closed(): void {
    if (this.phase !== 'closed') this.log('disconnected');
    this.#close();
  }

  /** Only before PSYNC is answered. */
  refuse(reply: ErrorReply): void {
    if (this.phase === 'closed') return;
    this.answer(`-${reply.text}`, this.phase);
    this.hangUp(`refused: ${reply.text}`);
  }

  /** It has sent this REPLCONF. */
  protected abstract heard(args: Args): void;

  /** It has acknowledged a cut, and not yet the later ones. */
  protected stored(_cut: Cut, _later: readonly Cut[]): void {}

  protected abstract fileSent(): void;

  /** The connection has ended. */
  protected release(): void {}

  /** The stream has this cut at its present end. */
  protected expect(cut: Cut): void {
    if (this.#cuts.length >= MAX_CUTS || this.#cuts.at(-1)?.offset === this.end) this.#cuts.pop();
    this.#cuts.push({ offset: this.end, cut });
    this.#settleCuts();
  }

  protected sendFile(run: ExportedKeys, facts: RdbHead): void {
    const { connection, wishes, host, syncs, from } = this.setup;
    syncs.full++;
    if (from.id !== '?') syncs.partialErr++;
    const mark = randomDigits(host.world.random, 5);
    const sent = (): void => {
      this.#sender = null;
      if (this.phase !== 'sending') return;
      this.#heardAt = host.now();
      this.phase = wishes.takesEndMark ? 'sent' : 'online';
      this.fileSent();
    };
    this.#sender = new SyncSender({ socket: connection.socket, run, facts, wishes, mark, sent });
    this.#sender.start();
  }

  protected answer(line: string, phase: Phase): void {
    const text = `${line.replace(/[\r\n]/g, ' ')}\r\n`;
    this.setup.connection.socket.write(Buffer.from(text, 'latin1'));
    this.#heardAt = this.setup.host.now();
    this.phase = phase;
  }

  /** Announces the file. `words`: the position that it stands for. */
  protected answerFullSync(words: readonly (string | number)[], relation?: Relation): void {
    const history = relation === undefined ? [] : [`history=${relation}`];
    if (relation === 'ahead' || relation === 'forked')
      this.setup.host.logger.warning(
        `${this.name} has writes that this cluster lacks, as after a rollback, a restore or a change of its source`,
      );
    this.answer(['+FULLRESYNC', ...words, ...history].join(' '), 'sending');
  }

  /** Closes the connection behind what was written. */
  protected hangUp(event: string): void {
    this.log(event);
    this.#close();
    this.setup.connection.socket.end();
  }

  protected drop(why: string): void {
    if (this.phase === 'closed') return;
    this.setup.host.logger.warning(`${this.name} is disconnected: ${why}`);
    this.#close();
    this.setup.connection.close();
  }

  protected log(text: string): void {
    this.setup.host.logger.notice(`${this.name} ${text}`);
  }

  protected get name(): string {
    const { host, port } = this.facts;
    return `Replica ${host}:${port}`;
  }

  /** The offset up to which its stream was written to the socket. */
  protected get written(): number {
    return this.end;
  }

  #acknowledges(offset: number): void {
    if (this.phase === 'sent') this.phase = 'online';
    if (this.phase !== 'online') return;
    if (offset > this.acknowledged) this.acknowledged = Math.min(offset, this.written);
    this.#settleCuts();
  }

  #settleCuts(): void {
    const count = this.#cuts.findLastIndex(({ offset }) => offset <= this.acknowledged) + 1;
    const cut = this.#cuts.splice(0, count).at(-1)?.cut;
    if (cut === undefined) return;
    this.#storedAt = cut.time;
    this.stored(
      cut,
      this.#cuts.map((later) => later.cut),
    );
  }

  #close(): void {
    this.phase = 'closed';
    this.release();
  }
}
