import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { getKeys } from '../../commands/key-positions.ts';
import { type LocalTracking, Postponed, type TrackingOptions } from '../../commands/local.ts';
import type { KeyChange, KeyObserver } from '../../keyspace/observer.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, OK, PushReply } from '../../resp/reply.ts';
import type { RuleTable } from '../../slots/placement.ts';
import type { Execution } from '../observe/execution.ts';
import { ClientTracking } from '../session/client-tracking.ts';
import { NO_LOOP, TRACK } from '../session/observation.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { CachedKeys } from './cached-keys.ts';
import type { RemoteChanges, RemoteRedirects } from './tracking-across.ts';
import { TrackingTable } from './tracking-table.ts';

/** Where RESP2 clients hear of invalid keys. */
const CHANNEL = '__redis__:invalidate';

/** Such a subscriber misses nothing: after a gap it is told to drop all keys. */
export function hearsOnlyInvalidations({ subscriptions }: Session): boolean {
  if (subscriptions?.channel.has(CHANNEL) !== true) return false;
  return subscriptions.channel.size + subscriptions.pattern.size + subscriptions.shard.size === 1;
}

/** The latest proxied writes of NOLOOP clients that a follower recognises when it applies them. */
const MAX_PROXIED_WRITES = 10_000;

/** Milliseconds between two orders to drop everything, on a node that applies no entries. */
const STALLED_INTERVAL = 1000;

/** NOLOOP does not hide these, even if the client's own command comes upon them. */
const NOT_BY_CLIENT: readonly KeyChange[] = ['expired', 'evicted', 'fields-expired', 'fields-gone'];

const OTHER_BROADCAST = new ErrorReply(
  "ERR You can't switch BCAST mode on/off before disabling tracking for this client, " +
    'and then re-enabling it with a different mode.',
);
const OTHER_CHOICE = new ErrorReply(
  "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, " +
    'and then re-enabling it with a different mode.',
);
const NO_SUCH_CLIENT = new ErrorReply('ERR The client ID you want redirect to does not exist');

/** `keys` null: all. */
interface Invalidation {
  readonly session: Session;
  readonly keys: readonly string[] | null;
}

/** What INFO reports. */
export interface TrackingCounts {
  readonly clients: number;
  readonly keys: number;
  /** Pairs of a key and a client. */
  readonly items: number;
  readonly prefixes: number;
}

interface TrackingHost {
  /** A client of this node. */
  client(id: number): Session | undefined;
  /** The same by the id that clients know. */
  find(clientId: number): Session | undefined;
  mayRead(session: Session, key: string): boolean;
  /** Most keys that are remembered for clients; 0: no limit. */
  maxKeys(): number;
  /** The memory that they may take, whatever their number. */
  maxBytes(): number;
  now(): number;
  execution(): Execution;
  termAt(index: number): number | undefined;
  isOwnOrigin(origin: number): boolean;
  placementRules(): RuleTable | null;
  /** The first client begins, or the last one ends. */
  observe(isWanted: boolean): void;
}

/**
 * Client side caching. The node that runs a read remembers its keys, and tells the client when an entry
 * that is applied there changes them; a proxied client is told through its follower. An invalidation
 * never overtakes the reply of a read that ran before the change.
 */
export class Tracking implements LocalTracking, KeyObserver {
  readonly #host: TrackingHost;
  /** Proxied clients included. */
  readonly #table: TrackingTable<Session> = new TrackingTable();
  readonly #cached: CachedKeys;
  /** By the index of their entries. */
  #proxiedWrites: Map<number, { readonly client: number; readonly term: number }> = new Map();
  #deferred: Invalidation[] = [];
  /** Clients of this node that have tracking on. */
  readonly #clients: Set<Session> = new Set();
  /** Those that want to hear of all keys, or of all with some prefix. */
  readonly #broadcast: Set<Session> = new Set();
  /** Changed keys, for clients that want to know of all. */
  readonly #news: Map<Session, Set<string>> = new Map();
  /** Whole databases have gone in this turn. */
  #isReplaced = false;
  #nextStalledAt = 0;
  redirects: RemoteRedirects | null = null;
  changes: RemoteChanges | null = null;

  constructor(host: TrackingHost) {
    this.#host = host;
    this.#cached = new CachedKeys(host.now);
  }

  begin(session: Session, options: TrackingOptions): ErrorReply | Postponed | null {
    const { redirect } = options;
    const { redirects } = this;
    if (redirect === 0 || this.#host.find(redirect) !== undefined)
      return this.#begin(session, options);
    if (redirects === null) return NO_SUCH_CLIENT;
    return new Postponed((done) =>
      redirects.locate(redirect, (exists) => {
        const outcome = exists && !session.gone ? this.#begin(session, options) : NO_SUCH_CLIENT;
        if (outcome instanceof Postponed) outcome.start(done);
        else done(outcome ?? OK);
      }),
    );
  }

  #begin(session: Session, options: TrackingOptions): ErrorReply | Postponed | null {
    const refusal = this.#refuse(session, options);
    if (refusal !== null) return refusal;
    const before = session.tracking;
    const earlier = before?.options.prefixes ?? [];
    const added = options.isBroadcast && options.prefixes.length === 0 ? [''] : options.prefixes;
    const prefixes = [...new Set([...earlier, ...added])];
    session.updateMode({ tracking: new ClientTracking({ ...options, prefixes }) });
    this.#clients.add(session);
    if (options.isBroadcast) this.#broadcast.add(session);
    this.#host.observe(true);
    const { changes } = this;
    // A cluster client must not depend on groups whose keys it may never read, so it does not wait.
    if (!session.mode.isStandalone) changes?.update();
    if (!options.isBroadcast || !session.mode.isStandalone || changes?.isNeeded !== true)
      return null;
    return new Postponed((done) =>
      changes.follow((failure) => {
        if (failure !== null && before === null) this.end(session);
        else if (failure !== null && session.tracking !== null)
          session.updateMode({ tracking: before });
        done(failure ?? OK);
      }, session.outageHold),
    );
  }

  #refuse(session: Session, options: TrackingOptions): ErrorReply | null {
    const { prefixes, isBroadcast, isOptIn, isOptOut } = options;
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
    this.#cached.remove(session);
    const hadKeys = this.#table.remove(session);
    if (!this.#clients.delete(session) && !hadKeys) return;
    this.#broadcast.delete(session);
    session.updateMode({ tracking: null });
    this.#news.delete(session);
    if (this.#clients.size + this.#table.clients.size === 0) this.#host.observe(false);
  }

  /** The command has run here for a client that may cache its reply. */
  hasRead(session: Session, command: DataCommand | LocalCommand, args: Args): void {
    if (command.kind === 'local' || !command.flags.includes('readonly')) return;
    if (command.runsOthers === true || command.group === 'transactions') return;
    this.remember(session, command, args);
  }

  /** Remembers the keys that a command names. */
  remember(session: Session, command: DataCommand, args: Args): void {
    if (session.gone) return;
    if (this.#isReplaced) this.#flushed();
    for (const i of getKeys(command, args)) {
      if (!this.#table.clients.has(session)) this.#host.observe(true);
      const key = args.string(i);
      this.#table.add(session, key);
      this.#cached.add(session, key);
    }
  }

  /** The reply to a proxied command has come. The node that has run it tracks its keys. */
  hasReadElsewhere(
    { session, observation }: PendingReply,
    table: CommandTable,
    body: Buffer,
  ): void {
    if ((observation & TRACK) !== 0) this.#cached.addProxied(session, table, body);
  }

  /** Goes before the order to drop everything, unless a flush is the reason. */
  #invalidateByName(session: Session): void {
    for (const key of this.#cached.lost(session)) this.#tell(session, [key]);
  }

  tick(): void {
    for (const [session, key] of this.#cached.repeats()) this.#tell(session, [key]);
  }

  /** Invalidates the oldest keys beyond `tracking-table-max-keys`, or beyond the table's memory. */
  trim(): void {
    if (this.#fits) return;
    for (const key of this.#table.keys()) {
      this.#invalidate(key, undefined);
      if (this.#fits) return;
    }
  }

  get #fits(): boolean {
    const { size, bytes } = this.#table;
    return size <= (this.#host.maxKeys() || size) && bytes <= this.#host.maxBytes();
  }

  changed(_db: number, key: string, how: KeyChange): void {
    const writer = this.silentWriter(how);
    this.#invalidate(key, writer);
    const untracked = this.#cached.changed(key);
    if (untracked !== undefined) for (const session of untracked) this.#tell(session, [key]);
    for (const session of this.#broadcast) if (session !== writer) this.#note(session, key);
  }

  #note(session: Session, key: string): void {
    if (session.tracking?.options.prefixes.some((prefix) => key.startsWith(prefix)) !== true)
      return;
    this.#news.set(session, (this.#news.get(session) ?? new Set<string>()).add(key));
  }

  /** Keys of another group have changed; null: any may have. */
  changedElsewhere(keys: readonly string[] | null, silentWriter = 0): void {
    const rules = this.#host.placementRules();
    for (const session of this.#broadcast) {
      if (!this.#readsElsewhere(session) || session.id === silentWriter) continue;
      if (keys === null) this.#tell(session, null);
      for (const key of keys ?? [])
        if (session.mode.isStandalone || rules?.isPlacedAutomatically(key))
          this.#note(session, key);
    }
    this.#sendNews();
  }

  /** Called periodically while the group goes on without this node, which thus sees no key change. */
  stalled(): void {
    const now = this.#host.now();
    if (now < this.#nextStalledAt) return;
    this.#nextStalledAt = now + STALLED_INTERVAL;
    for (const session of this.#broadcast) this.#tell(session, null);
  }

  /** Whether the client may get keys of other groups. The main port proxies those of automatic rules. */
  #readsElsewhere({ mode }: Session): boolean {
    return mode.isStandalone || this.#host.placementRules()?.hasAutomatic === true;
  }

  /** The prefixes that such clients track. */
  prefixesAcrossGroups(): string[] {
    const sessions = [...this.#broadcast].filter((session) => this.#readsElsewhere(session));
    return [
      ...new Set(sessions.flatMap(({ tracking }) => tracking?.options.prefixes ?? [])),
    ].sort();
  }

  /** Clients that read in any group may keep keys whose changes they would not hear of. */
  forgetAcrossGroups(): void {
    this.#tellOtherGroups();
    for (const session of this.#clients) {
      this.#invalidateByName(session);
      if (this.#readsElsewhere(session)) this.#tell(session, null);
    }
  }

  /** The placement rules have changed, so any key may be in another group. */
  rulesChanged(): void {
    if (this.#clients.size > 0) this.changes?.update();
    this.forgetAll();
  }

  #tellOtherGroups(): void {
    for (const [session, keys] of this.#table.clients) {
      if (session.remote?.isOfAnyGroup === true && keys.size > 0) this.#tell(session, null);
    }
  }

  /** The client whose command runs now, if it has asked for NOLOOP. */
  silentWriter(how: KeyChange): Session | undefined {
    if (NOT_BY_CLIENT.includes(how)) return undefined;
    const { pending, observation, index } = this.#host.execution();
    if (pending !== null)
      return (observation & NO_LOOP) !== 0 ? this.#clientOf(pending.session) : undefined;
    const write = this.#proxiedWrites.get(index);
    if (write === undefined || write.term !== this.#host.termAt(index)) return undefined;
    return this.#host.client(write.client);
  }

  /** A client whose command this node has coordinated has a second session here, as if it were proxied. */
  #clientOf(session: Session): Session {
    const source = session.remote?.source;
    const isOwn = source !== undefined && this.#host.isOwnOrigin(source.origin);
    return (isOwn && this.#host.client(source.id)) || session;
  }

  /** The leader has appended the write of a NOLOOP client of this node. */
  proposed({ id }: Session, index: number, term: number): void {
    this.#proxiedWrites.set(index, { client: id, term });
    if (this.#proxiedWrites.size < 2 * MAX_PROXIED_WRITES) return;
    this.#proxiedWrites = new Map([...this.#proxiedWrites].slice(-MAX_PROXIED_WRITES));
  }

  #invalidate(key: string, except: Session | undefined): void {
    const readers = this.#table.take(key);
    if (readers === undefined) return;
    for (const session of readers) {
      const isWriter = except !== undefined && this.#clientOf(session) === except;
      if (!isWriter && !this.#broadcast.has(session)) this.#tell(session, [key]);
    }
  }

  /** The leader has invalidated keys that it tracked for a client of this node; none: all. */
  invalidated(session: Session, keys: readonly string[], isEarly = false): void {
    if (keys.length === 0) this.#invalidateByName(session);
    if (!this.#broadcast.has(session))
      this.#tell(session, keys.length === 0 ? null : keys, isEarly);
  }

  replaced(_db: number): void {
    // FLUSHALL replaces every database.
    this.#isReplaced = true;
  }

  /** Proxied clients hear of a flush from their own node, if that applies it too. */
  #flushed(): void {
    this.#isReplaced = false;
    this.#tellOtherGroups();
    this.#table.clearKeys();
    this.#news.clear();
    this.#cached.flushed();
    for (const session of this.#clients) this.#tell(session, null);
  }

  /** All that clients keep may be out of date. */
  forgetAll(): void {
    for (const [session, keys] of this.#table.clients) {
      if (session.remote?.isOfAnyGroup === false && keys.size > 0) this.#tell(session, null);
    }
    for (const session of this.#clients) this.#invalidateByName(session);
    this.#flushed();
  }

  /** Sends what has gathered: to clients that want to know of all keys, one message for each prefix. */
  turnEnded(): void {
    if (this.#isReplaced) this.#flushed();
    if (this.#table.size > 0) this.trim();
    this.sendDeferred();
    if (this.#news.size > 0) this.#sendNews();
  }

  #sendNews(): void {
    for (const [session, keys] of this.#news) {
      const readable = [...keys].filter((key) => this.#host.mayRead(session, key));
      for (const prefix of session.tracking?.options.prefixes ?? []) {
        const matching = readable.filter((key) => key.startsWith(prefix));
        if (matching.length > 0) this.#tell(session, matching);
      }
    }
    this.#news.clear();
  }

  /** Sends the invalidations that had to wait for a reply. */
  sendDeferred(): void {
    if (this.#deferred.length === 0) return;
    const deferred = this.#deferred;
    this.#deferred = [];
    for (const { session, keys } of deferred) this.#tell(session, keys);
  }

  #tell(session: Session, keys: Invalidation['keys'], isEarly = false): void {
    const { tracking, remote } = session;
    if (remote !== null) {
      const isRunning =
        session === this.#host.execution().pending?.session || session.replies.isApplying;
      const mayPass = !isRunning && session.blockedOn === null && session.replies.mayPushEarly;
      remote.report({ kind: 'invalidation', words: keys ?? [], isEarly: mayPass });
    } else if (this.#mustWait(session)) this.#deferred.push({ session, keys });
    else if (tracking?.options.redirect === 0) {
      if (session.protocol === 3) session.pushEarly(new PushReply(['invalidate', keys]), isEarly);
    } else if (tracking !== null) this.#redirect(session, tracking, keys);
  }

  /** Its command is running, or a push would pass replies that precede its blocking command. */
  #mustWait(session: Session): boolean {
    if (session === this.#host.execution().pending?.session) return true;
    if (session.gone || session.replies.leavesUnread) return false;
    return session.blockedOn !== null && session.pending > 1;
  }

  #redirect(session: Session, tracking: ClientTracking, keys: Invalidation['keys']): void {
    const { redirect } = tracking.options;
    if (keys !== null) this.#cached.invalidated(session, keys);
    const isSent =
      this.deliver(redirect, keys, session) || this.redirects?.send(redirect, keys) === true;
    tracking.isRedirectBroken = !isSent;
    if (!isSent && session.protocol === 3)
      session.push(new PushReply(['tracking-redir-broken', redirect]));
  }

  /** Sends an invalidation to a client that others redirect to. False: this node has no such client. */
  deliver(clientId: number, keys: Invalidation['keys'], from?: Session): boolean {
    const target = this.#host.find(clientId);
    if (target === undefined || target.closing) return false;
    if (target.protocol === 2) {
      if (target.subscriptions !== null) target.push(['message', CHANNEL, keys]);
    } else if (target === from) target.pushEarly(new PushReply(['invalidate', keys]));
    else target.push(new PushReply(['invalidate', keys]));
    return true;
  }

  redirectTargets(): ReadonlySet<number> {
    return new Set([...this.#clients].map(({ tracking }) => tracking?.options.redirect ?? 0));
  }

  counts(): TrackingCounts {
    const { size, items } = this.#table;
    const all = [...this.#broadcast].flatMap(({ tracking }) => tracking?.options.prefixes ?? []);
    const prefixes = new Set(all).size;
    return { clients: this.#clients.size, keys: size, items, prefixes };
  }
}

function overlap(a: string, b: string): boolean {
  return a.startsWith(b) || b.startsWith(a);
}
