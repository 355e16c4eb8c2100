import type { PeerHello } from '../../../replica/links/handshake.ts';
import { nameOf } from '../request.ts';
import type { Shared } from '../shared.ts';

/** Milliseconds in which members that miss a node at this address have dialled it. */
const LISTEN_MS = 1000;
/** Milliseconds for which such a call counts, and between two warnings about calls. */
const CALL_MEMORY = 5000;
const WARNING_INTERVAL = 60_000;

/** Evidence that an empty node is a member that has lost its files, and must not found a cluster. */
export class FoundingGuard {
  readonly #server: Shared;
  #call: { readonly text: string; readonly at: number } | null = null;
  #listensSince: number = Number.POSITIVE_INFINITY;
  #warnAt = 0;

  constructor(server: Shared) {
    this.#server = server;
  }

  /** The node's port is open. */
  start(): void {
    this.#listensSince = this.#server.now();
  }

  get hasListened(): boolean {
    return this.#server.now() >= this.#listensSince + LISTEN_MS;
  }

  /** Why this node must not found a cluster; null: nothing is known against it. */
  get objection(): string | null {
    const call = this.#call;
    if (call !== null && this.#server.now() < call.at + CALL_MEMORY) return call.text;
    const file = this.#server.node.markers.formerMembership;
    return file === null ? null : `${file} shows that it was a member of a cluster`;
  }

  /** A node of a cluster that this one is not in has dialled it. The hello is not authenticated. */
  called(hello: PeerHello): void {
    const { node, logger } = this.#server;
    const at = this.#server.now();
    const caller = `${nameOf(hello)} of cluster ${hello.clusterId}`.replace(/[^ -~]/g, '?');
    this.#call = { text: `${caller} expects its node ${hello.to} at this address`, at };
    if (node.member === null || at < this.#warnAt) return;
    this.#warnAt = at + WARNING_INTERVAL;
    logger.warning(
      `Call from another cluster: ${this.#call.text}, but this is cluster ${node.member.clusterId}. ` +
        'If this node lost its files and created a second cluster, stop it, empty its dir and join it again',
    );
  }
}
