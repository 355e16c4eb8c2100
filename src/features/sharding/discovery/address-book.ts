import { addressText } from '../../../base/address.ts';
import { messageOf } from '../../../base/message-of.ts';
import type { HostPort } from '../../../commands/local.ts';
import { isError } from '../../../resp/reply.ts';
import type { Shared } from '../../../server/node/shared.ts';
import { MAX_OWN_ADDRESSES, MAX_SERVERS } from '../../../server/schemas/bounds.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { type GroupNode, type GroupRecord, nodeName } from '../../../slots/state.ts';
import { readText, writeText } from '../groups-file.ts';
import { reader } from '../messages.ts';
import type { SlotStore } from '../slot-store.ts';

/** Milliseconds between two attempts to write the file. */
const RETRY_INTERVAL = 10_000;

interface Saved {
  /** Of the log beside the file. A node that was restored in the same `dir` must not call these servers. */
  readonly clusterId: string;
  readonly group: string;
  readonly servers: readonly GroupNode[];
  readonly own: readonly HostPort[];
}

const readSaved = reader<Saved>('it', 'addressBook');

/**
 * The names and addresses of a sharded cluster's servers. They are in the slot map, but a restarted node
 * applies that only under a leader, and may need them to get one. So it keeps a copy beside its log.
 */
export class AddressBook {
  readonly #host: Shared;
  readonly #store: SlotStore;
  #saved: Saved | null = null;
  /** What the file holds, and the records that this was made from. */
  #text: string | null = null;
  #source: readonly GroupRecord[] | null | undefined;
  #seen: SlotView | null = null;
  #retryAt = 0;
  #own: readonly HostPort[] = [];

  constructor(host: Shared, store: SlotStore) {
    this.#host = host;
    this.#store = store;
    host.events.started.add(() => this.#load());
    host.events.memberTick.add(({ clusterId }) => this.#save(clusterId));
    host.events.turnEnded.add(({ keyspace, clusterId }) => {
      if (keyspace.slots === this.#seen) return;
      this.#seen = keyspace.slots;
      this.#save(clusterId);
    });
  }

  /** This server's name; null: it is empty, and has met no other. */
  get ownName(): string | null {
    const { member } = this.#host.node;
    const { view, guest } = this.#store;
    if (member === null) return guest && nodeName(guest.state.self, guest.nodeId);
    const group = view?.state.cluster === member.clusterId ? view.state.self : this.#saved?.group;
    return nodeName(group ?? member.clusterId, member.self);
  }

  /** This one included. None if the cluster is not sharded. */
  get servers(): readonly GroupNode[] {
    return this.#saved?.servers ?? serversIn(this.#records ?? []);
  }

  /** Theirs, and this server's former ones: one that it has exchanged addresses with is at no other. */
  get addresses(): HostPort[] {
    const { servers } = this;
    return servers.length === 0 ? [] : [...servers, ...this.#own];
  }

  /** Whether that Raft cluster runs an active group. False until the slot map is applied. */
  hasGroupRunBy(clusterId: string): boolean {
    const records = this.#records ?? [];
    return records.some(({ status, cluster }) => status === 'active' && cluster === clusterId);
  }

  get #records(): readonly GroupRecord[] | null {
    const { view, isExternal } = this.#store;
    const { replica } = this.#host.node;
    // Just after a restore, the map still has the servers of the original cluster.
    const isRestored = replica?.keyspace.slots && view?.state.cluster !== replica.clusterId;
    return view === null || isExternal || isRestored ? null : view.state.groups;
  }

  #load(): void {
    const { node, logger } = this.#host;
    const file = node.markers.serversFile;
    this.#own =
      node.member?.raft.configuration.members.filter(({ id }) => id === node.member?.self) ?? [];
    try {
      this.#text = readText(file);
      if (!this.#text) return;
      const saved = readSaved(this.#text);
      if (isError(saved)) throw new Error(saved.text.replace(/^ERR /, ''));
      if (saved.clusterId === node.member?.clusterId) this.#saved = saved;
      else this.#write(null);
      this.#own = this.#saved?.own ?? this.#own;
    } catch (error) {
      logger.warning(
        `Ignoring ${file.path}: ${messageOf(error)}. If servers have moved, run balsa-admin cluster repair`,
      );
    }
  }

  #save(clusterId: string): void {
    const { node, logger, settings } = this.#host;
    if (!this.#store.hasCaughtUp || settings.raftLogFilename === '') return;
    this.#saved = null;
    const records = this.#records;
    if (records === this.#source || this.#host.now() < this.#retryAt) return;
    const group = this.#store.view?.state.self;
    const current = this.#host.address();
    const own = [current, ...this.#own.filter((one) => addressText(one) !== addressText(current))]
      .slice(0, MAX_OWN_ADDRESSES)
      .map(({ host, port }) => ({ host, port }));
    try {
      this.#write(
        records && JSON.stringify({ clusterId, group, servers: serversIn(records), own }),
      );
      this.#source = records;
      this.#retryAt = 0;
    } catch (error) {
      if (this.#retryAt === 0)
        logger.warning(
          `Cannot write ${node.markers.serversFile.path}: ${messageOf(error)}. Retrying`,
        );
      this.#retryAt = this.#host.now() + RETRY_INTERVAL;
    }
  }

  #write(text: string | null): void {
    if (text !== this.#text) writeText(this.#host.node.markers.serversFile, text);
    this.#text = text;
  }
}

/** Sorted, and without their roles, so that an election does not change the file. */
function serversIn(groups: readonly GroupRecord[]): GroupNode[] {
  return groups
    .flatMap(({ status, nodes }) => (status === 'forgotten' ? [] : nodes))
    .map(({ name, host, port }) => ({ name, host, port }))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .slice(0, MAX_SERVERS);
}
