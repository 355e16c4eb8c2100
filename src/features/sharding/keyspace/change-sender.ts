import type { KeyChange, KeyObserver } from '../../../keyspace/observer.ts';
import type { Message } from '../../../keyspace/outbox.ts';
import type { Frame } from '../../../replica/links/frame.ts';
import { readNumbers } from '../../../replica/links/packed-numbers.ts';
import type { Replica } from '../../../replica/replica.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { decodeCommand } from '../../../server/observe/carried.ts';
import type { ProxyServer } from '../../../server/proxy/server.ts';
import type { RemoteClient } from '../../../server/session/observation.ts';
import { without } from '../../../slots/ranges.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { served } from '../../../slots/state.ts';
import { CountSender } from '../channels/count-sender.ts';
import type { GroupsHost } from '../host.ts';
import {
  FRAME_CHANGED_KEYS,
  FRAME_NOTIFICATIONS,
  FRAME_SIZES,
  FRAME_WATCHING,
} from '../proxy/frames.ts';
import { type Position, RecentMessages } from './recent-messages.ts';

/** A node that leaves more unread is told that it has missed messages, and that all keys have changed. */
const MAX_BACKLOG: number = 32 * 1024 * 1024;
const NO_WORDS = Buffer.alloc(0);

interface Watcher {
  readonly prefixes: readonly string[];
  /** The sizes that it was last told; null: none yet. */
  sizes: string | null;
  /** Of the position that it was last told. */
  index: number;
  /** Messages were dropped, and it has not been told yet. */
  hasMissed: boolean;
}

/** On a leader: tells gateways and nodes of other groups what happens here, for their standalone clients. */
export class ChangeSender implements KeyObserver {
  readonly #host: GroupsHost;
  readonly #watchers: Map<ProxyServer, Watcher> = new Map();
  readonly #carriesMessages: () => boolean;
  readonly #recent: RecentMessages = new RecentMessages();
  readonly #counts: CountSender;
  /** Counts the batches of messages that have no entry. */
  #unlogged = 0;
  /** In this turn, each with its only writer if that is another node's client with NOLOOP. */
  readonly #changed: Map<string, RemoteClient | null> = new Map();
  #isReplaced = false;
  #view: SlotView | null = null;

  constructor(host: GroupsHost, carriesMessages: () => boolean) {
    this.#carriesMessages = carriesMessages;
    this.#host = host;
    this.#counts = new CountSender(host);
    host.events.turnEnded.add(({ keyspace: { slots } }) => {
      if (slots !== this.#view) this.#mapChanged(slots);
      if (this.#watchers.size > 0) this.#sendKeys();
    });
    host.events.started.add(() => {
      host.pubsub.notified = (messages, index, isReplayed) =>
        this.#notify(messages, index, isReplayed);
      host.pubsub.notNotified = (index) => this.#lacks(index);
    });
    host.events.loaded.add(() => this.#lacks(this.#position[0]));
    host.events.memberTick.add((replica) => {
      if (this.#watchers.size > 0) this.#tick(replica);
    });
  }

  /** A node or a gateway says what it wants to hear of. */
  receive(link: ProxyServer, { header, body }: Frame): void {
    const [serial = 0, index = 0, number = 0, age, time] = readNumbers(header) ?? [];
    this.#sendKeys();
    const hasMissed = this.#watchers.get(link)?.hasMissed === true;
    this.#watchers.set(link, { prefixes: wordsIn(body), sizes: null, index: 0, hasMissed: false });
    this.#observe();
    if (age !== undefined && link.gateway === null) this.#counts.add(link);
    const since = time ?? this.#host.now() - (age ?? 0);
    const hasGap = hasMissed || (age !== undefined && this.#lacksAfter([index, number], since));
    if (hasGap) send(link, FRAME_NOTIFICATIONS, [index, number, serial, 1], NO_WORDS);
    const missed = age === undefined ? [] : this.#recent.after([index, number], since);
    for (const { position, messages } of missed) {
      const body = encodeFor(link, messages);
      if (body.length > 0) send(link, FRAME_NOTIFICATIONS, [...position, serial], body);
    }
    send(link, FRAME_WATCHING, [serial, ...this.#position], NO_WORDS);
    link.flush();
  }

  #lacks(index: number): void {
    this.#recent.lacks([index, 0], this.#host.now());
    for (const watcher of this.#watchers.values()) watcher.hasMissed = true;
  }

  /** A position beyond this log is from before the group was restored. */
  #lacksAfter(known: Position, since: number): boolean {
    return known[0] > this.#position[0] || this.#recent.hasDroppedAfter(known, since);
  }

  changed(_db: number, key: string, how: KeyChange): void {
    const writer = this.#host.pubsub.tracking.silentWriter(how)?.remote ?? null;
    const earlier = this.#changed.get(key);
    this.#changed.set(key, earlier === undefined || earlier === writer ? writer : null);
  }

  replaced(): void {
    this.#isReplaced = true;
  }

  #observe(): void {
    const isWanted = [...this.#watchers.values()].some(({ prefixes }) => prefixes.length > 0);
    this.#host.pubsub.observers.set(this, isWanted);
  }

  /**
   * This group will not see changes to the slots or keys that it has handed over, so nobody may rely on
   * it.
   */
  #mapChanged(view: SlotView | null): void {
    const { pubsub } = this.#host;
    const [before = [], now = []] = [this.#view, view].map((one) => (one ? served(one.state) : []));
    const hasNewRules = this.#view !== null && this.#view.rulesVersion !== view?.rulesVersion;
    if (view !== null && hasNewRules) pubsub.tracking.rulesChanged();
    else if (view !== null && without(before, now).length > 0) pubsub.tracking.forgetAcrossGroups();
    this.#view = view;
  }

  get #position(): Position {
    return [this.#host.node.replica?.applied ?? 0, this.#unlogged];
  }

  #notify(all: readonly Message[], index: number, isReplayed = false): void {
    const isSharded = Boolean(this.#host.node.replica?.keyspace.slots);
    if (!isSharded && !this.#host.pubsub.hasGateways) {
      // A gateway that has been away for long must learn that nobody has kept this for it.
      this.#recent.lacks([index || this.#position[0] + 1, 0], Number.NEGATIVE_INFINITY);
      return;
    }
    const carries = !isSharded || this.#carriesMessages();
    const messages = all.filter(
      (one) => one.isNotification || (carries && this.#host.pubsub.crossesGroups(one.kind)),
    );
    if (messages.length === 0) return;
    if (index === 0) this.#unlogged++;
    // The time of a replayed message is unknown, so a node without a position may be owed it.
    if (isReplayed) this.#recent.lacks([0, 0], this.#host.now());
    const position: Position = index === 0 ? this.#position : [index, 0];
    this.#recent.add({
      position,
      at: isReplayed ? Number.NEGATIVE_INFINITY : this.#host.now(),
      messages,
    });
    if (this.#watchers.size === 0) return;
    let forNodes: Buffer | undefined;
    for (const [link, watcher] of this.#watchers) {
      if (link.gateway === null) forNodes ??= encodeFor(link, messages);
      const body = (link.gateway === null && forNodes) || encodeFor(link, messages);
      if (body.length === 0) continue;
      if (link.socket.buffered < MAX_BACKLOG) this.#sendMessages(link, watcher, position, body);
      else watcher.hasMissed = true;
    }
    this.#host.touch();
  }

  /**
   * Without messages it only moves the watcher's position on, so that a later leader need not go far
   * back.
   */
  #sendMessages(link: ProxyServer, watcher: Watcher, position: Position, body: Buffer): void {
    send(link, FRAME_NOTIFICATIONS, [...position, 0, Number(watcher.hasMissed)], body);
    watcher.hasMissed = false;
    watcher.index = position[0];
  }

  #sendKeys(): void {
    if (this.#changed.size === 0 && !this.#isReplaced) return;
    for (const [link, { prefixes }] of this.#watchers) {
      const byWriter = new Map<number, string[]>();
      for (const [key, writer] of this.#changed) {
        if (!prefixes.some((one) => key.startsWith(one))) continue;
        const id = writer?.idOn(link) ?? 0;
        const keys = byWriter.get(id) ?? [];
        keys.push(key);
        byWriter.set(id, keys);
      }
      if (prefixes.length === 0 || (byWriter.size === 0 && !this.#isReplaced)) continue;
      if (this.#isReplaced || link.socket.buffered >= MAX_BACKLOG)
        send(link, FRAME_CHANGED_KEYS, [], NO_WORDS);
      else
        for (const [id, keys] of byWriter)
          send(link, FRAME_CHANGED_KEYS, [id], encodeCommand(keys));
    }
    this.#changed.clear();
    this.#isReplaced = false;
  }

  #tick({ keyspace, applied }: Replica): void {
    const sizes = keyspace
      .databases()
      .flatMap((db, index) => (db.size === 0 ? [] : [index, db.servedSize, db.deadlines]))
      .map(String);
    for (const [link, watcher] of this.#watchers) {
      if (link.isClosed || link.isIdle) this.#watchers.delete(link);
      else if (
        (watcher.hasMissed || watcher.index < applied) &&
        link.socket.buffered < MAX_BACKLOG
      ) {
        this.#sendMessages(link, watcher, this.#position, NO_WORDS);
        link.flush();
      }
      if (link.isClosed || link.gateway !== null || watcher.sizes === sizes.join()) continue;
      watcher.sizes = sizes.join();
      send(link, FRAME_SIZES, [], sizes.length === 0 ? NO_WORDS : encodeCommand(sizes));
      link.flush();
    }
    this.#observe();
  }
}

/** A node gets all messages, and a gateway only those that its clients have subscribed to. */
function encodeFor({ gateway }: ProxyServer, all: readonly Message[]): Buffer {
  const messages = gateway === null ? all : all.filter((message) => gateway.wants(message));
  if (messages.length === 0) return NO_WORDS;
  return encodeCommand(
    messages.flatMap((one) => [one.isNotification ? '' : one.kind, one.channel, one.text]),
  );
}

function send(link: ProxyServer, type: number, numbers: readonly number[], body: Buffer): void {
  if (link.isClosed) return;
  link.writer.head(type, numbers, body.length);
  if (body.length > 0) link.writer.add(body);
}

export function wordsIn(body: Buffer): string[] {
  return body.length === 0 ? [] : decodeCommand(body).strings();
}
