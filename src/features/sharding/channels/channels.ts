import { FOURTH_LEVEL, SECOND_LEVEL } from '../../../base/feature-level.ts';
import { standingOf } from '../../../commands/definitions/stamps.ts';
import type { Message } from '../../../keyspace/outbox.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, OK, type Reply } from '../../../resp/reply.ts';
import type { Session } from '../../../server/session/session.ts';
import { slotOfKey } from '../../../slots/key-slot.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { otherGroups } from '../../../slots/state.ts';
import type { Calls } from '../calls/calls.ts';
import type { GroupsHost } from '../host.ts';
import type { WatchedPorts } from '../keyspace/change-watch.ts';
import type { Requests } from '../requests.ts';
import { slotRefusal } from '../slot-refusal.ts';
import type { SlotStore } from '../slot-store.ts';
import { ALL_WATCH, MessageStream } from './message-stream.ts';

const MALFORMED = new ErrorReply('ERR malformed messages');
const MAX_SENDERS = 10_000;
/** Words of MESSAGES before the first message: group, sender, term, number. */
const HEAD_WORDS = 4;

/** Ends the name of a sender whose messages also go to the nodes that watch it. 0.2 ignores it. */
const WATCHED = '+';

interface Parts {
  readonly store: SlotStore;
  readonly calls: Calls;
  readonly requests: Requests;
  readonly definitions: { readonly isComplete: boolean };
  readonly policy: { isPlain(session: Session): boolean };
}

/** Pub/sub in a sharded cluster: leaders pass messages on, and shard channels belong to their slots. */
export class Channels {
  readonly #host: GroupsHost;
  readonly #parts: Parts;
  readonly #streams: Map<string, MessageStream> = new Map();
  /** The last batch of each sender. One that was given up may still arrive after its successor. */
  readonly #places: Map<string, readonly [term: number, number: number]> = new Map();
  #seen: SlotView | null = null;
  #batches = 0;
  /** The main port's messages were last seen to come through this group's leader. */
  #wasRelayed = false;

  constructor(host: GroupsHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    parts.requests.add('MESSAGES', 'group', -HEAD_WORDS, (args, done) => done(this.#receive(args)));
    host.events.turnEnded.add(({ keyspace }) => {
      const slots = keyspace.slots ?? keyspace.formerSlots;
      if (slots !== this.#seen && slots !== null) this.#mapChanged(slots);
      if (slots !== null) this.#checkRoute(keyspace.level);
    });
    host.events.closing.add(() => {
      for (const stream of this.#streams.values()) stream.close();
    });
  }

  /** Messages that are under way when the main port begins to watch may be lost, or come twice. */
  #checkRoute(level: number): void {
    const isRelayed = level < FOURTH_LEVEL;
    if (this.#wasRelayed && !isRelayed && this.#streams.size > 0)
      this.#host.pubsub.disconnect(
        'the feature level has risen',
        (session) => !session.mode.isStandalone,
      );
    this.#wasRelayed = isRelayed;
  }

  #mapChanged(view: SlotView): void {
    const { pubsub } = this.#host;
    this.#seen = view;
    const ids = this.#parts.store.isExternal ? [] : otherGroups(view.state).map(({ id }) => id);
    for (const [id, stream] of this.#streams) {
      if (ids.includes(id)) continue;
      this.#streams.delete(id);
      stream.close();
    }
    for (const id of ids.filter((one) => !this.#streams.has(one)))
      this.#streams.set(
        id,
        new MessageStream(this.#host, this.#parts.calls, id, () => this.#place()),
      );
    pubsub.passOn = ids.length === 0 ? null : (messages) => this.#passOn(messages);
    for (const session of pubsub.subscriptions.sessions()) {
      if (this.#parts.policy.isPlain(session)) continue;
      const names = [...(session.subscriptions?.shard ?? [])];
      const gone = names.filter((name) => view.holder(slotOfKey(name)) !== view.state.self);
      if (gone.length > 0) pubsub.subscriptions.end(session, 'shard', gone);
    }
  }

  /**
   * Whether the standalone port's messages travel with the keyspace notifications, which survive elections.
   * They do between two groups that both say so.
   */
  get usesWatches(): boolean {
    const { definitions, store } = this.#parts;
    const keyspace = this.#host.node.replica?.keyspace;
    if (keyspace === undefined || keyspace.level <= SECOND_LEVEL || store.isApart) return false;
    return definitions.isComplete || standingOf(keyspace) === 'complete';
  }

  /** Which subscribers of this node get the messages of such groups in that way. */
  get watchedPorts(): WatchedPorts {
    if (!this.usesWatches) return 'none';
    return (this.#host.node.replica?.keyspace.level ?? 0) >= FOURTH_LEVEL ? 'all' : 'standalone';
  }

  #place(): readonly string[] {
    const { replica } = this.#host.node;
    return [
      `${replica?.clusterId}:${replica?.self}${this.usesWatches ? WATCHED : ''}`,
      `${replica?.raft.term}`,
      `${++this.#batches}`,
    ];
  }

  #passOn(messages: readonly Message[]): void {
    if (!this.#parts.definitions.isComplete) return;
    for (const message of messages) {
      if (message.isNotification === true || !this.#host.pubsub.crossesGroups(message.kind))
        continue;
      for (const stream of this.#streams.values()) stream.add(message);
    }
  }

  #receive(args: Args): Reply {
    const sender = args.string(1);
    const place = [Number(args.string(2)), Number(args.string(3))] as const;
    if (!place.every(Number.isSafeInteger) || (args.count - HEAD_WORDS) % 3 !== 0) return MALFORMED;
    const messages: Message[] = [];
    const isForMainPort = sender.endsWith(WATCHED) && this.usesWatches;
    if (isForMainPort && this.watchedPorts === 'all') return ALL_WATCH;
    for (let i = HEAD_WORDS; i < args.count; i += 3) {
      const kind = args.string(i);
      if (kind !== 'channel' && kind !== 'shard') return MALFORMED;
      const text = Buffer.from(args.buffer.subarray(args.start(i + 2), args.end(i + 2)));
      messages.push({ kind, channel: args.string(i + 1), text, isForMainPort });
    }
    const [term, number] = this.#places.get(sender) ?? [0, 0];
    // Subscribers of a new group have not logged in as users of the cluster.
    if ((place[0] - term || place[1] - number) <= 0 || !this.#parts.definitions.isComplete)
      return OK;
    if (this.#places.size >= MAX_SENDERS) this.#places.clear();
    this.#places.set(sender, place);
    this.#host.pubsub.publishInGroup(messages);
    return OK;
  }

  /** Why a client cannot subscribe to these shard channels here; null: it can. */
  refusal(session: Session, names: readonly string[]): ErrorReply | null {
    const { view } = this.#parts.store;
    if (view === null) return null;
    const isServed = this.#host.node.replica !== null && this.#parts.policy.isPlain(session);
    if (isServed && session.mode.isStandalone) return null;
    return slotRefusal(view, session, names.map(slotOfKey), isServed);
  }
}
