import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { FRAME_PROXY_PING } from '../../replica/links/frame.ts';
import type { Replica } from '../../replica/replica.ts';
import type { PendingReply, Session } from '../session/session.ts';
import type { ProxyLink, ProxyServerHost } from './proxied-client.ts';

/** Milliseconds for which a sign of life is fresh. A busy node therefore needs no ping. */
const FRESH = 10;
/** A node is silent once it has missed this many heartbeats, and this many ticks of this node. */
const SILENT_HEARTBEATS = 2;
const SILENT_TICKS = 3;

/**
 * Keeps jobs away from a frozen node at the other end of a proxy link. A reply that was sent cannot be taken
 * back, because its client may have it. So what a waiting command has popped is sent only after a fresh sign
 * of life, and is requeued if the link closes first.
 */
export class LinkLiveness {
  readonly #host: ProxyServerHost;
  readonly #link: ProxyLink;
  /** Sessions whose replies wait for a sign of life, in the order in which they were served. */
  readonly #withheld: Set<Session> = new Set();
  #heardAt: number;
  #checkedAt = 0;
  /** Counted in ticks, so that a pause of this node is not blamed on the other. */
  #silentTicks = 0;
  #wasPinged = false;
  #isReleasing = false;
  /** Release 0.3 does not, so its replies are never withheld. */
  answersPings = false;

  constructor(host: ProxyServerHost, link: ProxyLink) {
    this.#host = host;
    this.#link = link;
    this.#heardAt = host.now();
  }

  /** Data has arrived on the link. */
  heard(): void {
    this.#heardAt = this.#host.now();
    if (this.#withheld.size === 0) return;
    this.#isReleasing = true;
    for (const session of this.#withheld) if (!session.gone) session.transport.flush(session);
    this.#isReleasing = false;
    this.#withheld.clear();
    this.#link.flush();
  }

  /** Whether the reply to the session's blocking command must wait for a sign of life. */
  withholds(session: Session): boolean {
    const pending = session.unsent?.pending;
    if (!this.answersPings || this.#isReleasing || pending?.hasWaited !== true) return false;
    if (pending.command.kind !== 'write' || pending.command.blocking?.putBack === undefined)
      return false;
    if (this.#withheld.size === 0) {
      if (this.#host.now() - this.#lastSign <= FRESH) return false;
      this.#ping();
    }
    this.#withheld.add(session);
    return true;
  }

  get hasWithheld(): boolean {
    return this.#withheld.size > 0;
  }

  get withheldPops(): PendingReply[] {
    return [...this.#withheld].flatMap(({ unsent }) => unsent?.pending ?? []);
  }

  /** The link has ended. The last element goes back first, which restores the order of a list. */
  takeWithheld(): Session[] {
    const sessions = [...this.#withheld].reverse();
    this.#withheld.clear();
    return sessions;
  }

  /** Called ten times a second. Returns whether the node is silent. */
  tick({ keyspace, settings }: Replica): boolean {
    if (!this.#wasPinged && keyspace.level >= FOURTH_LEVEL) this.#ping();
    const [now, lastSign] = [this.#host.now(), this.#lastSign];
    this.#silentTicks = lastSign >= this.#checkedAt ? 0 : this.#silentTicks + 1;
    this.#checkedAt = now;
    return (
      this.#silentTicks >= SILENT_TICKS &&
      now - lastSign > SILENT_HEARTBEATS * settings.raftRequestTimeout
    );
  }

  /** A member answers appends and heartbeats. Any other node sends something on this link at each tick. */
  get #lastSign(): number {
    for (const { id, lastContact } of this.#host.node.replica?.raft.progress() ?? [])
      if (id === this.#link.from) return Math.max(lastContact, this.#heardAt);
    return this.#heardAt;
  }

  #ping(): void {
    this.#wasPinged = true;
    this.#link.writer.head(FRAME_PROXY_PING, [], 0);
    this.#link.flush();
  }
}
