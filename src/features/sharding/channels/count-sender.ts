import { subscriberFrames } from '../../../replica/links/published.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { ProxyServer } from '../../../server/proxy/server.ts';
import { CountChanges, type CountSource } from '../../../server/pubsub/count-changes.ts';
import type { Subscriptions } from '../../../server/pubsub/subscriptions.ts';
import type { GroupsHost } from '../host.ts';

/** A node that leaves more unread gets no changes, and all numbers again once it has caught up. */
const MAX_BACKLOG: number = 32 * 1024 * 1024;

/** A gateway tells every group of its subscribers itself, so they would be counted twice. */
function withoutGateways(all: Subscriptions): CountSource {
  return {
    names: (kind) => all.names(kind),
    count: (kind, name) => all.count(kind, name) - all.atGateways(kind, name),
    onChange: (listener) => all.onChange(listener),
  };
}

/** On a leader: tells nodes of other groups how many subscribers this group has. */
export class CountSender {
  readonly #host: GroupsHost;
  /** For each link: whether its node has all that was sent before. */
  readonly #links: Map<ProxyServer, boolean> = new Map();
  /** Null until a node asks. */
  #changes: CountChanges | null = null;

  constructor(host: GroupsHost) {
    this.#host = host;
    host.events.turnEnded.add((replica) => {
      if (this.#links.size > 0 && this.#changes?.hasAny === true) this.#send(replica);
    });
    host.events.memberTick.add((replica) => {
      if (this.#links.size > 0) this.#send(replica);
    });
  }

  /** The link's node gets all numbers now, and then their changes. */
  add(link: ProxyServer): void {
    const { replica } = this.#host.node;
    this.#links.set(link, false);
    if (replica !== null) this.#send(replica);
  }

  #send(replica: Replica): void {
    this.#changes ??= new CountChanges(withoutGateways(this.#host.pubsub.subscriptions));
    const changed = this.#changes.take(replica);
    for (const [link, isCurrent] of this.#links) {
      if (link.isClosed) this.#links.delete(link);
      if (link.isClosed || (isCurrent && changed.length === 0)) continue;
      const hasRoom = link.socket.buffered < MAX_BACKLOG;
      this.#links.set(link, hasRoom);
      if (!hasRoom) continue;
      const counts = isCurrent ? changed : this.#changes.given;
      for (const frame of subscriberFrames({ isWhole: !isCurrent, counts })) link.writer.add(frame);
      link.flush();
    }
  }
}
