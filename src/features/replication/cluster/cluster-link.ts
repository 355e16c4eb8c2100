import { NO_NODE } from '../../../base/ids.ts';
import { sha1 } from '../../../base/sha1.ts';
import type { Relation } from '../../../commands/feed/ancestry.ts';
import { notNow } from '../../../commands/feed/psync.ts';
import type { RdbHead } from '../../../redis-files/rdb-writer.ts';
import type { Args } from '../../../resp/args.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import { holdersOf } from '../../sharding/cross-group/plan.ts';
import { ReplicaConnection } from '../feed/replica-connection.ts';
import { ClusterFeed } from './cluster-feed.ts';
import { coverageFor, otherNodes, restoredGroup } from './coverage.ts';
import { type Cursor, cursorText, parseCursor } from './cursor.ts';
import { FirstCopy } from './first-copy.ts';
import { isGap, Leaders, reasonOf } from './leaders.ts';
import type { Cut } from './merger.ts';
import { retentionLimit } from './retention.ts';

/** No more is read from the groups while the socket holds this much. */
const MAX_UNSENT_BYTES: number = 4 * 1024 * 1024;
/** In ms: between two cuts without writes, and between two signs of life without a cut. */
const IDLE_INTERVAL = 400;
const PING_INTERVAL = 1000;
const PING: Buffer = encodeCommand(['PING']);

/** The connection of a standby or an archive that reads the feed of the whole cluster: see SPEC.md. */
export class ClusterLink extends ReplicaConnection<Cursor> {
  #copy: FirstCopy | null = null;
  #feed: ClusterFeed | null = null;
  #search: Leaders | null = null;
  /** Of the last cut that was sent. */
  #cursor: Cursor = { consumer: '', time: 0, places: [] };
  #answered = 0;
  #offset = 0;
  #wroteAt = 0;
  #problem: string | null = null;
  /** The other groups' nodes when it connected. */
  #nodes = '';

  override get end(): number {
    return this.#offset;
  }

  start(): void {
    const { replica, host, wishes, from } = this.setup;
    const { store } = host.groups;
    this.#nodes = otherNodes(replica, false).join();
    if (replica.leader === NO_NODE || !store.hasCaughtUp || store.isAwaited)
      this.refuse(notNow('this node has no leader, or is catching up'));
    else if (this.#groups.length === 0) this.refuse(notNow('no group has any slots yet'));
    else if (wishes.cursor !== undefined) this.#resume(parseCursor(wishes.cursor));
    else if (from.id === '?') this.#copyAll();
    else this.#convert();
  }

  override tick(): void {
    super.tick();
    if (this.phase !== 'online') return;
    if (this.setup.host.now() - this.#wroteAt >= PING_INTERVAL) this.#write(PING);
    const { replica } = this.setup;
    // Only a handshake tells the consumer which nodes stand in for this one.
    if (this.acknowledged > 0 && otherNodes(replica, false).join() !== this.#nodes)
      this.hangUp('reconnects to learn the new members');
  }

  protected override release(): void {
    this.#copy?.abandon();
    this.#feed?.close();
    this.#search?.close();
  }

  protected override heard(args: Args): void {
    if (args.is(1, 'GETCUT') && this.#feed !== null)
      this.#feed.requested = Number(args.string(2)) || 0;
  }

  protected override stored(cursor: Cursor, later: readonly Cursor[]): void {
    this.#feed?.acknowledge(cursor, later);
  }

  protected override fileSent(): void {
    this.#copy = null;
    this.#read(this.#cursor);
  }

  get #groups(): string[] {
    const { keyspace, clusterId } = this.setup.replica;
    return keyspace.slots === null ? [clusterId] : holdersOf(keyspace.slots);
  }

  #newConsumer(): string {
    return randomDigits(this.setup.host.world.random, 2);
  }

  /** A consumer of a group's own feed can continue if that group had all keys at its position. */
  #convert(): void {
    const { host, from, wishes } = this.setup;
    const consumer = this.#newConsumer();
    const groups = (wishes.coverage?.groups ?? []).filter(
      (id) => host.groups.store.lastView?.group(id)?.status !== 'forgotten',
    );
    const search = new Leaders(host, consumer);
    this.#search = search;
    let open = groups.length;
    let failure: ErrorReply | null = null;
    for (const group of groups) {
      search.ask(group, ['WHOLE', from.id, from.offset], (reply) => {
        if (isError(reply) && !isGap(reply) && this.#groups.includes(group)) failure = reply;
        if (reply !== 1 && --open > 0) return;
        search.close();
        const place = { group, id: from.id, offset: from.offset, defines: true, moved: [] };
        if (reply === 1) this.#resume({ consumer, time: 0, places: [place] });
        else if (failure === null) this.#copyAll();
        else this.refuse(notNow(reasonOf(failure)));
      });
    }
  }

  #resume(cursor: Cursor | null): void {
    const { groups } = this.setup.wishes.coverage ?? {};
    const isOwn = cursor?.places.some(({ group }) => groups?.includes(group)) === true;
    if (isOwn && cursor.hasEnded !== true) this.#read(cursor);
    else this.#copyAll();
  }

  #read(from: Cursor): void {
    const { host, replica, connection } = this.setup;
    this.#cursor = from;
    this.#feed = new ClusterFeed({
      host,
      from,
      limit: retentionLimit(host.settings, replica.keyspace),
      hasRoom: () => this.phase !== 'sent' && connection.socket.buffered < MAX_UNSENT_BYTES,
      reached: (problem) => this.#reached(problem),
      send: (cut, answers) => this.#send(cut, answers),
      ended: (why) => this.#ended(why),
    });
  }

  #reached(problem: string | null): void {
    const { from, syncs, wishes, host, replica } = this.setup;
    if (this.phase !== 'opening') {
      if (problem !== null && this.#problem === null)
        host.logger.warning(`${this.name} gets no new cuts until all groups answer: ${problem}`);
      this.#problem = problem;
      if (problem !== null && this.phase === 'online' && replica.leader === NO_NODE)
        this.hangUp('is disconnected to try another node, since this one has no leader');
    } else if (problem !== null) this.refuse(notNow(problem));
    else {
      syncs.partialOk++;
      this.#offset = from.offset;
      this.acknowledged = from.offset;
      const id = wishes.cursor === undefined ? streamId(this.#cursor) : from.id;
      this.log('continues with the feed of all groups');
      this.answer(`+CONTINUE ${id} ${cursorText(this.#cursor)}`, 'online');
    }
  }

  #send({ cursor, bytes, hasWrites }: Cut, answers: number): void {
    const isDue = this.setup.host.now() - this.#wroteAt >= IDLE_INTERVAL;
    if (!hasWrites && !isDue && answers === this.#answered) return;
    this.#answered = answers;
    this.#write(bytes);
    this.#mark(cursor);
    this.expect(cursor);
  }

  #mark(cursor: Cursor): void {
    this.#cursor = cursor;
    this.#write(encodeCommand(['REPLCONF', 'CUT', cursorText(cursor), String(this.#answered)]));
  }

  #write(bytes: Buffer): void {
    const { connection, host } = this.setup;
    connection.socket.write(bytes);
    connection.netOutput += bytes.length;
    host.statistics.netOutput += bytes.length;
    this.#offset += bytes.length;
    this.#wroteAt = host.now();
  }

  #ended(why: string): void {
    this.setup.host.logger.warning(`${this.name} needs a new copy of the dataset: ${why}`);
    if (this.phase === 'opening') this.#copyAll();
    else {
      // Whichever node it asks next must not try the same position again.
      if (this.phase === 'online') this.#mark({ ...this.#cursor, hasEnded: true });
      this.hangUp('is disconnected');
    }
  }

  #copyAll(): void {
    const { host, wishes, replica } = this.setup;
    this.phase = 'saving';
    this.#copy = new FirstCopy({
      host,
      consumer: this.#newConsumer(),
      groups: this.#groups,
      form: wishes.isPortable ? 'redis' : 'whole',
      isAsOffered: (group, cluster) =>
        coverageFor(replica, 'cluster').seized === wishes.coverage?.seized &&
        restoredGroup(wishes.coverage?.clusters, [[group, cluster]]) === undefined,
      history: wishes.history,
      ready: (head, cursor, relation) => this.#copied(head, cursor, relation),
      failed: (error) => {
        if (this.phase === 'saving') this.refuse(notNow(reasonOf(error)));
        else this.drop(reasonOf(error));
      },
    });
  }

  #copied(head: RdbHead, cursor: Cursor, relation: Relation | undefined): void {
    this.#cursor = cursor;
    // A standby acknowledges 0 until it has loaded the file.
    this.#offset = cursor.places.reduce((sum, { offset }) => sum + offset, 1);
    this.log(`gets the whole dataset of ${cursor.places.length} groups`);
    this.answerFullSync([streamId(cursor), this.#offset, cursorText(cursor)], relation);
    this.sendFile(this.#copy as FirstCopy, head);
  }
}

/** What `INFO` shows as the replication id. Consumers tell histories apart by the cursor. */
function streamId({ places }: Cursor): string {
  return sha1(
    places
      .map(({ id }) => id)
      .sort()
      .join(),
  );
}
