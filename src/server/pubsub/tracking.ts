import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { clientCaching } from '../../commands/connection/client-tracking.ts';
import { getKeys } from '../../commands/key-positions.ts';
import type { LocalTracking, TrackingOptions } from '../../commands/local.ts';
import type { KeyObserver } from '../../keyspace/observer.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, PushReply, type Reply } from '../../resp/reply.ts';
import { ClientTracking } from '../session/client-tracking.ts';
import type { Session } from '../session/session.ts';

/** Where RESP2 clients hear of invalid keys. */
const CHANNEL = '__redis__:invalidate';

const OTHER_BROADCAST = new ErrorReply(
  "ERR You can't switch BCAST mode on/off before disabling tracking for this client, " +
    'and then re-enabling it with a different mode.',
);
const OTHER_CHOICE = new ErrorReply(
  "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, " +
    'and then re-enabling it with a different mode.',
);
const NO_SUCH_CLIENT = new ErrorReply('ERR The client ID you want redirect to does not exist');

interface Sent {
  readonly command: DataCommand | LocalCommand;
  readonly args: Args;
}

interface TrackingHost {
  /** A client of this node. */
  client(id: number): Session | undefined;
  mayRead(session: Session, key: string): boolean;
  /** Most keys that are remembered for clients. */
  readonly maxKeys: number;
  /** The first client begins, or the last one ends. */
  observe(isWanted: boolean): void;
}

/**
 * Client side caching. Remembers which clients of this node have read which keys, wherever they were
 * read, and tells them when an entry that is applied here changes them. A client is told behind the
 * replies that it waits for, so it never keeps a value that is older than the news.
 */
export class Tracking implements LocalTracking, KeyObserver {
  readonly #host: TrackingHost;
  readonly #readers: Map<string, Set<Session>> = new Map();
  readonly #clients: Set<Session> = new Set();
  /** Those that want to hear of all keys, or of all with some prefix. */
  readonly #broadcast: Set<Session> = new Set();
  /** Changed keys, for clients that want to know of all. */
  readonly #news: Map<Session, Set<string>> = new Map();
  /** Whole databases have gone in this turn. */
  #isReplaced = false;

  constructor(host: TrackingHost) {
    this.#host = host;
  }

  begin(session: Session, options: TrackingOptions): ErrorReply | null {
    const refusal = this.#refuse(session, options);
    if (refusal !== null) return refusal;
    const before = session.tracking;
    const earlier = before?.options.prefixes ?? [];
    const prefixes = [...new Set([...earlier, ...options.prefixes])];
    session.tracking = new ClientTracking({ ...options, prefixes });
    for (const key of before?.keys ?? []) session.tracking.keys.add(key);
    this.#clients.add(session);
    if (options.isBroadcast) this.#broadcast.add(session);
    if (this.#clients.size === 1) this.#host.observe(true);
    return null;
  }

  #refuse(session: Session, options: TrackingOptions): ErrorReply | null {
    const { redirect, prefixes, isBroadcast, isOptIn, isOptOut } = options;
    if (redirect !== 0 && this.#host.client(redirect) === undefined) return NO_SUCH_CLIENT;
    const before = session.tracking?.options;
    if (before === undefined) return null;
    if (before.isBroadcast !== isBroadcast) return OTHER_BROADCAST;
    if ((before.isOptIn && isOptOut) || (before.isOptOut && isOptIn)) return OTHER_CHOICE;
    for (const prefix of prefixes) {
      const other = before.prefixes.find((one) => one !== prefix && overlap(one, prefix));
      if (other === undefined) continue;
      return new ErrorReply(
        `ERR Prefix '${prefix}' overlaps with an existing prefix '${other}'. ` +
          'Prefixes for a single client must not overlap.',
      );
    }
    return null;
  }

  end(session: Session): void {
    if (!this.#clients.delete(session)) return;
    this.#broadcast.delete(session);
    for (const key of session.tracking?.keys ?? []) {
      const readers = this.#readers.get(key);
      readers?.delete(session);
      if (readers?.size === 0) this.#readers.delete(key);
    }
    session.tracking = null;
    this.#news.delete(session);
    if (this.#clients.size > 0) return;
    this.#readers.clear();
    this.#host.observe(false);
  }

  /** A client with tracking sends this command, and may keep what it reads. */
  reads(session: Session, { command, args }: Sent): void {
    const { tracking, transaction } = session;
    if (tracking === null) return;
    let remembers = tracking.remembers();
    for (const sent of [{ command, args }, ...(transaction?.commands ?? [])]) {
      // CLIENT CACHING inside the transaction, which only runs when that is over.
      if (sent.command === clientCaching) remembers = sent.args.is(2, 'YES');
      if (!remembers || sent.command.kind === 'local' || !readsKeys(sent.command)) continue;
      for (const i of getKeys(sent.command, sent.args))
        this.#remember(session, sent.args.string(i));
    }
  }

  #remember(session: Session, key: string): void {
    session.tracking?.keys.add(key);
    const readers = this.#readers.get(key);
    if (readers !== undefined) {
      readers.add(session);
      return;
    }
    const oldest = this.#readers.keys().next().value;
    const isFull = this.#readers.size >= this.#host.maxKeys && this.#host.maxKeys > 0;
    if (isFull && oldest !== undefined) this.#invalidate(oldest);
    this.#readers.set(key, new Set([session]));
  }

  changed(_db: number, key: string): void {
    this.#invalidate(key);
    for (const session of this.#broadcast) {
      const { tracking } = session;
      if (tracking === null || tracking.isSilent) continue;
      const { prefixes } = tracking.options;
      if (prefixes.length > 0 && !prefixes.some((prefix) => key.startsWith(prefix))) continue;
      const keys = this.#news.get(session) ?? new Set();
      keys.add(key);
      this.#news.set(session, keys);
    }
  }

  #invalidate(key: string): void {
    const readers = this.#readers.get(key);
    if (readers === undefined) return;
    this.#readers.delete(key);
    for (const session of readers) {
      session.tracking?.keys.delete(key);
      if (session.tracking?.isSilent === false) this.#tell(session, [key]);
    }
  }

  replaced(_db: number): void {
    // FLUSHALL replaces every database.
    this.#isReplaced = true;
  }

  /** All that clients keep may be out of date. */
  forgetAll(): void {
    this.#isReplaced = false;
    this.#readers.clear();
    this.#news.clear();
    for (const session of this.#clients) {
      session.tracking?.keys.clear();
      this.#tell(session, null);
    }
  }

  /** Sends what has gathered for clients that want to know of all keys. */
  turnEnded(): void {
    if (this.#isReplaced) this.forgetAll();
    if (this.#news.size === 0) return;
    for (const [session, keys] of this.#news) {
      const readable = [...keys].filter((key) => this.#host.mayRead(session, key));
      if (readable.length > 0) this.#tell(session, readable);
    }
    this.#news.clear();
  }

  /** `keys` null: all. */
  #tell(session: Session, keys: Reply): void {
    const redirect = session.tracking?.options.redirect ?? 0;
    const target = redirect === 0 ? session : this.#host.client(redirect);
    if (target === undefined) {
      if (session.tracking !== null) session.tracking.isRedirectBroken = true;
      if (session.protocol === 3) session.push(new PushReply(['tracking-redir-broken', redirect]));
    } else if (target.protocol === 3) target.push(new PushReply(['invalidate', keys]));
    else if (redirect !== 0 && target.subscriptions?.channel.has(CHANNEL) === true) {
      target.push(['message', CHANNEL, keys]);
    }
  }
}

/** Scripts may read any of their keys. */
function readsKeys({ flags, group }: DataCommand): boolean {
  return flags.includes('readonly') || group === 'scripting';
}

function overlap(a: string, b: string): boolean {
  return a.startsWith(b) || b.startsWith(a);
}
