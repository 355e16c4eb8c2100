import type { NodeId } from '../../base/ids.ts';
import type { LocalSubscriptions } from '../../commands/local.ts';
import type { SubscriptionKind } from '../../commands/pubsub/kinds.ts';
import type { Message } from '../../keyspace/outbox.ts';
import { ReplyWriter } from '../../resp/encoder.ts';
import { EncodedReply, ErrorReply, PushReply, type Reply } from '../../resp/reply.ts';
import { ClientSubscriptions } from '../session/client-subscriptions.ts';
import type { Session } from '../session/session.ts';
import { PatternIndex } from './pattern-index.ts';

export const KINDS: readonly SubscriptionKind[] = ['channel', 'pattern', 'shard'];
const PREFIXES: Readonly<Record<SubscriptionKind, string>> = {
  channel: '',
  pattern: 'p',
  shard: 's',
};

/** Names are sent to other nodes, and kept there. */
const MAX_NAME_BYTES: number = 1024 * 1024;
const NAME_TOO_LONG = new ErrorReply(
  `ERR names to subscribe to may have at most ${MAX_NAME_BYTES} bytes`,
);

/** Names that a client may subscribe to without having logged in. */
const MAX_NAMES_OF_STRANGER = 16;
const TOO_MANY_NAMES = new ErrorReply(
  `NOAUTH without a login you may subscribe to ${MAX_NAMES_OF_STRANGER} names`,
);

/** How many clients of a node have subscribed to a name. */
export type SubscriberCount = readonly [kind: SubscriptionKind, name: string, count: number];

export type CountListener = (kind: SubscriptionKind, name: string) => void;

/** Who has told numbers of subscribers: a node of this group, or another group. */
type Reporter = NodeId | string;

/** Stands for all gateways of a leader. Its followers are told their subscribers as the leader's own. */
export const GATEWAYS = 'gateways';

/** Subscribers of one kind, by name. */
type Subscribers = Map<string, Set<Session>>;

/** The other nodes, which tell each other what their clients have subscribed to. */
interface OtherNodes {
  /** To be told what has changed here. */
  changed(counts: readonly SubscriberCount[]): void;
  isThere(node: Reporter): boolean;
  /** Clients ask each of them, and add up the counts. */
  areAskedToo(): boolean;
}

/**
 * The subscriptions of this node's clients, and how many there are on the other nodes, which tell
 * each other. Messages reach every node whether or not it has subscribers: so none is missed that
 * has subscribed a moment ago.
 */
export class Subscriptions implements LocalSubscriptions {
  readonly #subscribers: Readonly<Record<SubscriptionKind, Subscribers>> = {
    channel: new Map(),
    pattern: new Map(),
    shard: new Map(),
  };
  /** Those of all nodes. */
  readonly #patterns = new PatternIndex();
  readonly #others: Map<Reporter, Map<string, SubscriberCount>> = new Map();
  /** Distinct names here and on `nodes`: counted when first asked for, then kept up to date. */
  #tally: ({ readonly nodes: readonly Reporter[] } & Record<SubscriptionKind, number>) | null =
    null;
  readonly #nodes: OtherNodes;
  readonly #listeners: CountListener[] = [];

  constructor(nodes: OtherNodes) {
    this.#nodes = nodes;
  }

  /** `listener` is called when the number of a name's subscribers may have changed, on any node. */
  onChange(listener: CountListener): void {
    this.#listeners.push(listener);
  }

  /** What the nodes that can be reached have told. */
  *#present(): Iterable<ReadonlyMap<string, SubscriberCount>> {
    for (const [node, counts] of this.#others) if (this.#nodes.isThere(node)) yield counts;
  }

  begin(session: Session, kind: SubscriptionKind, names: readonly string[]): void {
    session.takeSilence();
    session.subscriptions ??= new ClientSubscriptions();
    const { subscriptions } = session;
    for (const name of names) {
      if (name.length > MAX_NAME_BYTES) {
        refuse(session, NAME_TOO_LONG);
        continue;
      }
      const isNew = !subscriptions[kind].has(name);
      if (isNew && !session.authenticated && subscriptions.count(kind) >= MAX_NAMES_OF_STRANGER) {
        refuse(session, TOO_MANY_NAMES);
        continue;
      }
      if (isNew) {
        subscriptions[kind].add(name);
        this.#add(session, kind, name);
      }
      confirm(session, `${PREFIXES[kind]}subscribe`, name, subscriptions.count(kind));
    }
  }

  #add(session: Session, kind: SubscriptionKind, name: string): void {
    const all = this.#subscribers[kind];
    const subscribers = all.get(name) ?? new Set();
    this.#retally(kind, name, -1);
    subscribers.add(session);
    all.set(name, subscribers);
    this.#retally(kind, name, 1);
    this.#tellNodes(kind, name);
    this.#changed(kind, name);
  }

  #tellNodes(kind: SubscriptionKind, name: string): void {
    const own = this.#subscribers[kind].get(name)?.size ?? 0;
    this.#nodes.changed([[kind, name, own + this.atGateways(kind, name)]]);
  }

  atGateways(kind: SubscriptionKind, name: string): number {
    return this.#others.get(GATEWAYS)?.get(kind + name)?.[2] ?? 0;
  }

  /** On a leader: so many clients of all its gateways have now subscribed to the name. */
  setAtGateways(count: SubscriberCount): void {
    this.heard(GATEWAYS, [count], false);
    this.#tellNodes(count[0], count[1]);
  }

  /** Returns the patterns that match the channel, of those that a client of any node has subscribed to. */
  patternsFor(channel: string): readonly string[] {
    return this.#patterns.matching(channel);
  }

  end(session: Session, kind: SubscriptionKind, names: readonly string[]): void {
    session.takeSilence();
    const subscriptions = session.subscriptions ?? new ClientSubscriptions();
    const ended = names.length > 0 ? names : [...subscriptions[kind]];
    const word = `${PREFIXES[kind]}unsubscribe`;
    if (ended.length === 0) confirm(session, word, null, subscriptions.count(kind));
    for (const name of ended) {
      if (subscriptions[kind].delete(name)) this.#remove(session, kind, name);
      confirm(session, word, name, subscriptions.count(kind));
    }
    if (subscriptions.isEmpty) session.subscriptions = null;
  }

  #remove(session: Session, kind: SubscriptionKind, name: string): void {
    const subscribers = this.#subscribers[kind].get(name);
    if (subscribers?.delete(session) !== true) return;
    if (subscribers.size === 0) {
      this.#retally(kind, name, -1);
      this.#subscribers[kind].delete(name);
      this.#retally(kind, name, 1);
    }
    this.#tellNodes(kind, name);
    this.#changed(kind, name);
  }

  /** No client of this node has subscribed to anything. */
  get isEmpty(): boolean {
    return KINDS.every((kind) => this.#subscribers[kind].size === 0);
  }

  /** This node's clients that have subscribed to anything. */
  sessions(): ReadonlySet<Session> {
    const all = KINDS.flatMap((kind) => [...this.#subscribers[kind].values()]);
    return new Set(all.flatMap((subscribers) => [...subscribers]));
  }

  /** The client is gone, or starts over. */
  forget(session: Session): void {
    const { subscriptions } = session;
    if (subscriptions === null) return;
    session.subscriptions = null;
    for (const kind of KINDS) {
      for (const name of subscriptions[kind]) this.#remove(session, kind, name);
    }
  }

  names(kind: SubscriptionKind): readonly string[] {
    const names = new Set(this.#subscribers[kind].keys());
    for (const others of this.#present()) {
      for (const [of, name] of others.values()) if (of === kind) names.add(name);
    }
    return [...names];
  }

  own(kind: SubscriptionKind): Subscribers | null {
    return this.#nodes.areAskedToo() ? this.#subscribers[kind] : null;
  }

  nameCount(kind: SubscriptionKind): number {
    const nodes = [...this.#others.keys()].filter((node) => this.#nodes.isThere(node));
    if (this.#tally === null || this.#tally.nodes.join() !== nodes.join()) {
      this.#tally = { nodes, channel: 0, pattern: 0, shard: 0 };
      for (const each of KINDS) this.#tally[each] = this.names(each).length;
    }
    return this.#tally[kind];
  }

  /** Takes a name out of the tally before it changes (-1), and puts it back afterwards (1). */
  #retally(kind: SubscriptionKind, name: string, sign: -1 | 1): void {
    const tally = this.#tally;
    if (tally === null) return;
    const isOn = (node: Reporter): boolean => this.#others.get(node)?.has(kind + name) === true;
    if (this.#subscribers[kind].has(name) || tally.nodes.some(isOn)) tally[kind] += sign;
  }

  count(kind: SubscriptionKind, name: string): number {
    let count = this.#subscribers[kind].get(name)?.size ?? 0;
    for (const others of this.#present()) count += others.get(kind + name)?.[2] ?? 0;
    return count;
  }

  /** Number of clients, on all nodes, that will get this message; each pattern counts. */
  receivers({ kind, channel }: Message): number {
    let count = this.count(kind, channel);
    if (kind === 'shard') return count;
    for (const pattern of this.#patterns.matching(channel)) count += this.count('pattern', pattern);
    return count;
  }

  #changed(kind: SubscriptionKind, name: string): void {
    if (kind === 'pattern') {
      const isWanted =
        this.#subscribers.pattern.has(name) ||
        [...this.#others.values()].some((counts) => counts.has(kind + name));
      if (isWanted) this.#patterns.add(name);
      else this.#patterns.delete(name);
    }
    for (const listener of this.#listeners) listener(kind, name);
  }

  /** Everything that the clients of this node and of its gateways have subscribed to. */
  counts(): readonly SubscriberCount[] {
    const own = KINDS.flatMap((kind) =>
      [...this.#subscribers[kind]].map(
        ([name, { size }]) => [kind, name, size + this.atGateways(kind, name)] as const,
      ),
    );
    const ofGateways = [...(this.#others.get(GATEWAYS)?.values() ?? [])];
    return [...own, ...ofGateways.filter(([kind, name]) => !this.#subscribers[kind].has(name))];
  }

  /** `isWhole`: what was known of this node before is out of date. */
  heard(from: Reporter, counts: readonly SubscriberCount[], isWhole: boolean): void {
    const outdated = isWhole ? (this.#others.get(from)?.values() ?? []) : [];
    const known = isWhole ? new Map() : (this.#others.get(from) ?? new Map());
    if (isWhole) this.#tally = null;
    for (const count of counts) {
      const key = count[0] + count[1];
      this.#retally(count[0], count[1], -1);
      if (count[2] > 0) known.set(key, count);
      else known.delete(key);
      this.#retally(count[0], count[1], 1);
    }
    this.#others.set(from, known);
    for (const [kind, name] of [...outdated, ...counts]) this.#changed(kind, name);
  }

  /** Sends a message to this node's subscribers. */
  deliver(
    { kind, channel, text, isForMainPort }: Message,
    only?: (session: Session) => boolean,
  ): void {
    const hears = isForMainPort === true ? isOnMainPort : only;
    const word = kind === 'shard' ? 'smessage' : 'message';
    send(this.#subscribers[kind].get(channel), [word, channel, text], hears);
    if (kind === 'shard') return;
    for (const pattern of this.#patterns.matching(channel)) {
      send(this.#subscribers.pattern.get(pattern), ['pmessage', pattern, channel, text], hears);
    }
  }
}

const isOnMainPort = (session: Session): boolean => !session.mode.isStandalone;

function confirm(session: Session, word: string, name: string | null, count: number): void {
  const reply = new PushReply([word, name, count]);
  // CLIENT REPLY silences replies, and this is none.
  if (session.replies.confirmations === null) session.push(reply);
  else session.replies.confirmations.write(reply, session.protocol);
}

function refuse(session: Session, error: ErrorReply): void {
  if (session.replies.confirmations === null) session.reply(error);
  else session.replies.confirmations.write(error, session.protocol);
}

/** Encodes the message once for all who get it. */
function send(
  sessions: ReadonlySet<Session> | undefined,
  items: readonly Reply[],
  hears?: (session: Session) => boolean,
): void {
  if (sessions === undefined) return;
  const encoded: (EncodedReply | undefined)[] = [];
  for (const session of sessions) {
    if (hears?.(session) === false) continue;
    const { protocol } = session;
    let reply = encoded[protocol];
    if (reply === undefined) {
      const writer = new ReplyWriter();
      writer.write(new PushReply(items), protocol);
      reply = new EncodedReply(writer.view());
      encoded[protocol] = reply;
    }
    session.push(reply);
  }
}
