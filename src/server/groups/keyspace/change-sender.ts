import { Queue } from '../../../base/queue.ts';
import type { KeyChange, KeyObserver } from '../../../keyspace/observer.ts';
import type { Message } from '../../../keyspace/outbox.ts';
import type { Frame } from '../../../replica/links/frame.ts';
import { readNumbers } from '../../../replica/links/packed-numbers.ts';
import type { Replica } from '../../../replica/replica.ts';
import { encodeCommand } from '../../../resp/command-encoder.ts';
import { without } from '../../../slots/ranges.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { served } from '../../../slots/state.ts';
import { decodeCommand } from '../../observe/carried.ts';
import type { ProxyServer } from '../../proxy/server.ts';
import type { RemoteClient } from '../../session/observation.ts';
import type { GroupsHost } from '../host.ts';
import {
  FRAME_CHANGED_KEYS,
  FRAME_NOTIFICATIONS,
  FRAME_SIZES,
  FRAME_WATCH,
  FRAME_WATCHING,
} from '../proxy/frames.ts';

/** Of the latest notifications, which every node keeps for watchers that come to it after an election. */
const MAX_KEPT_BYTES: number = 1024 * 1024;
/** A node that leaves more unread misses notifications, and is told that all keys have changed. */
const MAX_BACKLOG: number = 32 * 1024 * 1024;
const NO_WORDS = Buffer.alloc(0);

interface Watcher {
  readonly prefixes: readonly string[];
  /** The sizes that it was last told; null: none yet. */
  sizes: string | null;
}

/** On a leader: tells nodes of other groups what happens to the keys here, for their standalone clients. */
export class ChangeSender implements KeyObserver {
  readonly #host: GroupsHost;
  readonly #watchers: Map<ProxyServer, Watcher> = new Map();
  readonly #kept: Queue<{ readonly index: number; readonly body: Buffer }> = new Queue();
  #keptBytes = 0;
  /** In this turn, each with its only writer if that is another node's client with NOLOOP. */
  readonly #changed: Map<string, RemoteClient | null> = new Map();
  #isReplaced = false;
  #view: SlotView | null = null;

  constructor(host: GroupsHost) {
    this.#host = host;
    host.events.turnEnded.add(({ keyspace: { slots } }) => {
      if (slots !== this.#view) this.#mapChanged(slots);
      if (this.#watchers.size > 0) this.#sendKeys();
    });
    host.events.memberTick.add((replica) => {
      if (this.#watchers.size > 0) this.#tick(replica);
    });
  }

  receive(link: ProxyServer, { type, header, body }: Frame): void {
    if (type !== FRAME_WATCH) return;
    const [serial = 0, after = 0] = readNumbers(header) ?? [];
    this.#sendKeys();
    this.#watchers.set(link, { prefixes: wordsIn(body), sizes: null });
    this.#observe();
    for (const { index, body } of after === 0 ? [] : this.#kept.toArray())
      if (index > after) send(link, FRAME_NOTIFICATIONS, [index], body);
    send(link, FRAME_WATCHING, [serial, this.#host.node.replica?.applied ?? 0], NO_WORDS);
    link.flush();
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

  /** This group will not see changes to the slots that it has handed over, so nobody may rely on it. */
  #mapChanged(view: SlotView | null): void {
    const { pubsub } = this.#host;
    const [before = [], now = []] = [this.#view, view].map((one) => (one ? served(one.state) : []));
    if (view !== null && without(before, now).length > 0) pubsub.tracking.forgetAcrossGroups();
    this.#view = view;
    pubsub.notified = view === null ? null : (messages, index) => this.#notify(messages, index);
  }

  #notify(messages: readonly Message[], index: number): void {
    const words = messages.flatMap((one) => (one.isNotification ? [one.channel, one.text] : []));
    if (words.length === 0) return;
    const body = encodeCommand(words);
    for (const link of this.#watchers.keys())
      if (link.socket.buffered < MAX_BACKLOG) send(link, FRAME_NOTIFICATIONS, [index], body);
    if (this.#watchers.size > 0) this.#host.touch();
    if (index === 0) return;
    this.#kept.push({ index, body });
    this.#keptBytes += body.length;
    while (this.#keptBytes > MAX_KEPT_BYTES)
      this.#keptBytes -= this.#kept.shift()?.body.length ?? 0;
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

  #tick({ keyspace }: Replica): void {
    const sizes = keyspace
      .databases()
      .flatMap((db, index) => (db.size === 0 ? [] : [index, db.servedSize, db.deadlines]))
      .map(String);
    for (const [link, watcher] of this.#watchers) {
      if (link.isClosed) this.#watchers.delete(link);
      if (link.isClosed || watcher.sizes === sizes.join()) continue;
      watcher.sizes = sizes.join();
      send(link, FRAME_SIZES, [], sizes.length === 0 ? NO_WORDS : encodeCommand(sizes));
      link.flush();
    }
    this.#observe();
  }
}

function send(link: ProxyServer, type: number, numbers: readonly number[], body: Buffer): void {
  if (link.isClosed) return;
  link.writer.head(type, numbers, body.length);
  if (body.length > 0) link.writer.add(body);
}

export function wordsIn(body: Buffer): string[] {
  return body.length === 0 ? [] : decodeCommand(body).strings();
}
