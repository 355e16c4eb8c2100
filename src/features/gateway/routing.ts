import type { ErrorReply } from '../../resp/reply.ts';
import type { SlotRouting } from '../../server/proxy/client.ts';
import type { Destination, ProxiedCommand } from '../../server/proxy/client-queue.ts';
import type { PendingReply } from '../../server/session/session.ts';
import { isPlain } from '../sharding/cross-group/reach.ts';
import type { GroupLinks } from '../sharding/proxy/group-links.ts';
import type { ClusterMap } from './cluster-map.ts';

/** So many commands behind a read are searched for a write. */
const LOOKAHEAD = 16;

/** A gateway routes as a node does whose groups are all other groups. Without sharding there is only one. */
export class GatewayRouting implements SlotRouting {
  readonly #map: ClusterMap;
  readonly #links: GroupLinks;
  readonly #bySlot: SlotRouting;

  constructor(map: ClusterMap, links: GroupLinks, bySlot: SlotRouting) {
    this.#map = map;
    this.#links = links;
    this.#bySlot = bySlot;
  }

  wants(): boolean {
    return true;
  }

  destinationOf(command: ProxiedCommand): Destination | ErrorReply | null {
    const { pending, body, wasRefused } = command;
    if (this.#map.view !== null) {
      // This computes the slot of a command that has come before the cluster was sharded.
      if (pending.slot < 0 && !isLocal(pending)) this.#bySlot.wants(pending, body, wasRefused);
      return this.#bySlot.destinationOf(command);
    }
    command.isWrite ||= liesBetweenWrites(command);
    return this.#links.linkTo(this.#map.home);
  }

  timeoutOf(command: ProxiedCommand): ErrorReply | null {
    return this.#bySlot.timeoutOf(command);
  }
}

function isLocal({ command }: PendingReply): boolean {
  return command.kind === 'local';
}

/**
 * A write must wait for the replies of the reads before it, or a read whose reply is lost could not be
 * repeated. So a read between two writes is sent like a write: it shares their commit, and its reply is kept.
 */
function liesBetweenWrites({ pending: { command }, queue }: ProxiedCommand): boolean {
  if (queue.sent === 0 || queue.reads.length > 0 || queue.waiting.length < 2) return false;
  if (command.kind !== 'read' || !isPlain(command)) return false;
  return queue.waiting.slice(1, LOOKAHEAD).some(({ isWrite }) => isWrite);
}
