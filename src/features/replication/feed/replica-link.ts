import { NO_NODE } from '../../../base/ids.ts';
import { endOfId, isInFeed } from '../../../commands/feed/ancestry.ts';
import { notNow } from '../../../commands/feed/psync.ts';
import { sourceTime } from '../../../commands/follow/state.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Args } from '../../../resp/args.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';
import { formatRanges } from '../../../slots/ranges.ts';
import { coverageFor } from '../cluster/coverage.ts';
import { relationToGroup } from '../cluster/relations.ts';
import type { StoredOffset } from '../cluster/stored-offsets.ts';
import type { ExportFacts, ExportRun } from '../files/export-run.ts';
import { groupTime } from '../group-time.ts';
import { Outflow } from './outflow.ts';
import { ReplicaConnection } from './replica-connection.ts';

const FORMS = { balsa: 'whole', 'redis-8': 'redis', 'valkey-9': 'valkey', other: 'redis' } as const;
const FIELD_TTLS =
  'hash fields have TTLs, which this replica may lack. Use Redis 8 or Valkey 9, or for Redis 7.4 set ' +
  'replica-field-ttls';

/** The connection of a replica that gets this group's own feed. */
export class ReplicaLink extends ReplicaConnection<{ readonly time: number }> {
  /** Null until it is known where it goes on. */
  outflow: Outflow | null = null;
  /** The answer is decided once this entry is applied. */
  #decidesAt: number = Number.POSITIVE_INFINITY;
  /** The replication id that the replica was last told, or has named itself. */
  #id: string = this.setup.from.id;
  /** It gets nothing beyond this offset, where that id ends, unless it learns ids from the stream. */
  #limit: number = Number.POSITIVE_INFINITY;
  /** It was sent a file, and has acknowledged nothing since. */
  #owesAck = false;
  /** What its coverage was last compared with. */
  #compared: Pick<Keyspace, 'slots' | 'level'> | null = null;

  override get end(): number {
    return this.outflow?.feed.state.offset ?? 0;
  }

  protected override get written(): number {
    return this.outflow?.offset ?? 0;
  }

  /** It would go on following only this group if the cluster had others. */
  get isOfOneGroup(): boolean {
    return this.setup.wishes.coverage?.scope !== 'cluster';
  }

  /** It is a standby of the whole cluster, which tells the age of its data by the times in the stream. */
  get needsTimes(): boolean {
    return !this.isOfOneGroup && this.setup.wishes.port > 0;
  }

  /** The name under which this node reports the replica's offset to the leader. */
  get consumer(): string {
    const { wishes, host, connection } = this.setup;
    const address = wishes.port > 0 ? `${this.facts.host}:${wishes.port}` : undefined;
    return wishes.consumer ?? address ?? `${host.runId}-${connection.session.id}`;
  }

  /** Its name and how far it has stored the feed. Null while it loads, when a balsa acknowledges 0. */
  get progress(): StoredOffset | null {
    if (this.phase !== 'online' || this.acknowledged === 0) return null;
    return [this.consumer, this.acknowledged];
  }

  /** Links with one identity count once. The address is none, since replicas behind a tunnel share it. */
  get identity(): unknown {
    return this.setup.wishes.consumer ?? this;
  }

  /** It was disconnected only to learn a new id, and will ask for this offset next. */
  get returnsAt(): number | null {
    return this.outflow?.offset === this.#limit ? this.#limit : null;
  }

  /** What this node has may be old, so only a continuation is decided without asking the leader. */
  start(): void {
    const { replica, entries } = this.setup;
    if (replica.leader === NO_NODE) this.refuse(notNow('this node has no leader'));
    else if (!this.#continues()) {
      const pause = this.setup.backoff.refusal(this.facts, this.setup.host.now());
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
    this.setup.replica.turns.request();
  }

  override look(): void {
    const { replica, entries } = this.setup;
    if (this.phase === 'opening' && replica.applied >= this.#decidesAt) this.#decide();
    const { outflow } = this;
    if (outflow === null || this.phase === 'closed') return;
    if (outflow.feed !== entries.usable(replica)) this.drop('its stream has ended here');
    else if (this.#hasLostCoverage()) this.drop('it must reconnect, since the slots have changed');
    else if (outflow.offset < (outflow.feed.state.abridgedAt ?? 0))
      this.drop('a slot that is too large for the stream has moved');
    else if (!this.#understands(outflow.feed, outflow.offset)) this.drop(FIELD_TTLS);
    else if (this.phase === 'online') this.#send(outflow);
  }

  #send(outflow: Outflow): void {
    const { replica, connection, host, wishes } = this.setup;
    const isRenewed = wishes.learnsIds === 'on-connect' && this.#id !== outflow.feed.state.id;
    if (isRenewed && !Number.isFinite(this.#limit))
      this.#limit = endOfId(replica.keyspace, this.#id) ?? outflow.offset;
    const bytes = outflow.send(connection.socket, this.#limit);
    connection.netOutput += bytes;
    host.statistics.netOutput += bytes;
    if (outflow.offset >= this.#limit && !this.#owesAck)
      this.hangUp('reconnects to learn the replication id of a new term');
  }

  override tick(): void {
    super.tick();
    const { host, wishes, replica } = this.setup;
    const { replBacklogSize, clientOutputBufferLimit } = host.settings;
    const { outflow } = this;
    if (outflow?.exceeds(clientOutputBufferLimit.replica, replBacklogSize, host.now()) === true)
      this.drop(`it is ${outflow.unsent} bytes behind (client-output-buffer-limit)`);
    const isCurrent = this.phase === 'online' && replica.leader !== NO_NODE;
    if (isCurrent && wishes.coverage?.scope === 'cluster')
      this.expect({ time: sourceTime(replica.keyspace) ?? groupTime(host) });
  }

  override closed(): void {
    if (this.phase !== 'closed' && this.#owesAck)
      this.setup.backoff.failed(this.facts, this.setup.host.now());
    super.closed();
  }

  protected override heard(args: Args): void {
    if (!args.is(1, 'ACK') || this.phase !== 'online') return;
    if (this.#owesAck) this.setup.backoff.succeeded(this.facts);
    this.#owesAck = false;
    // A balsa also acknowledges 0 while it loads, so it can show a whole copy only at a later offset.
    if (this.isBalsa && this.end === 0) this.setup.entries.askForAcks();
    this.setup.replica.turns.acknowledged();
    this.look();
  }

  protected override fileSent(): void {
    this.look();
  }

  /** A consumer of the whole cluster, or a standby of some slots, must not get a move as deletions. */
  #hasLostCoverage(): boolean {
    const { replica, wishes } = this.setup;
    const { slots, level } = replica.keyspace;
    const { wanted = 'group', coverage, port } = wishes;
    if (slots === null || coverage === undefined) return false;
    if (slots === this.#compared?.slots && level === this.#compared.level) return false;
    this.#compared = { slots, level };
    const offer = coverageFor(replica, wanted);
    if (coverage.scope === 'cluster' || offer.scope === 'cluster') return true;
    return port > 0 && formatRanges(offer.slots) !== formatRanges(coverage.slots);
  }

  #understands({ state }: RunningFeed, offset: number): boolean {
    return offset >= state.fieldsAt || this.#hasFieldTtls;
  }

  get #hasFieldTtls(): boolean {
    const { wishes, host, from } = this.setup;
    return from.isSync === true || wishes.server !== 'other' || host.settings.replicaFieldTtls;
  }

  #continues(): boolean {
    const { replica, entries, from, syncs } = this.setup;
    const feed = entries.usable(replica);
    const { offset } = from;
    if (feed === null || !isInFeed(replica.keyspace, { id: this.#id, offset })) return false;
    if (!feed.backlog.has(offset) || !this.#understands(feed, offset)) return false;
    if (offset < (feed.state.abridgedAt ?? 0)) return false;
    const isWhole = this.setup.wishes.coverage?.scope === 'cluster';
    if (isWhole && offset < (feed.state.wholeFrom ?? 0)) return false;
    syncs.partialOk++;
    this.#id = feed.state.id;
    this.outflow = new Outflow(feed, offset);
    this.acknowledged = offset;
    this.log(`continues at offset ${offset}`);
    this.answer(`+CONTINUE ${feed.state.id}`, 'online');
    return true;
  }

  #decide(): void {
    const { replica, entries, wishes, beginExport } = this.setup;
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
    const { wishes, from, replica } = this.setup;
    const { outflow } = this;
    const { feed } = facts;
    if (this.phase !== 'saving' || outflow === null) return;
    const isCurrent = feed !== undefined && isInFeed(replica.keyspace, feed);
    if (
      !isCurrent ||
      outflow.feed !== replica.feed.running ||
      !outflow.feed.backlog.has(feed.offset)
    )
      this.refuse(notNow('the dataset was replaced meanwhile'));
    else if (facts.hasFieldDeadlines && !this.#hasFieldTtls) this.refuse(notNow(FIELD_TTLS));
    else {
      outflow.offset = feed.offset;
      this.#id = feed.id;
      this.log(`gets the whole dataset, as of offset ${feed.offset}`);
      // Tools have no port that would tell them apart, and a balsa pauses by itself.
      this.#owesAck = wishes.port > 0 && wishes.server !== 'balsa';
      if (from.isSync) this.phase = 'sending';
      else this.answerFullSync([feed.id, feed.offset], relationToGroup(replica, wishes.history));
      this.sendFile(run, facts);
    }
  }
}
