import { assert } from '../../base/assert.ts';
import { NO_NODE } from '../../base/ids.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { ALL_SLOTS, normalized, type SlotRange, without } from '../../slots/ranges.ts';
import type { SlotView } from '../../slots/slot-view.ts';
import { type GroupRecord, heldBy } from '../../slots/state.ts';
import type { LocalContext } from '../command.ts';
import type { ClusterFacts, ClusterNode } from '../local.ts';

const NO_MEMBERS = new ErrorReply('LOADING this node has not received the list of members yet');
const LOADING = new ErrorReply('LOADING this node has not applied the slot map yet');
/** A node's name begins with the id of its group. */
export const GROUP_DIGITS = 32;

/** One Raft group, as cluster clients see it. */
export interface Shard {
  readonly slots: readonly SlotRange[];
  readonly epoch: number;
  /**
   * The leader. In the own group, this node while none is known: it is alive, whereas another node may be
   * dead. Commands are held here until there is a leader.
   */
  readonly master: ClusterNode;
  readonly replicas: readonly ClusterNode[];
  /** Names of replicas that led when they went down. Redis lists those as failed masters. */
  readonly failedMasters: readonly string[];
  readonly isHealthy: boolean;
}

export interface Layout {
  readonly facts: ClusterFacts;
  readonly own: Shard;
  /** By their first slot. */
  readonly shards: readonly Shard[];
}

/** Whether this node is connected to it, or is it. */
export function isAlive(node: ClusterNode): boolean {
  return node.myself || node.connected;
}

/** As this client sees it. */
export function clusterLayout({ node, session }: LocalContext): Layout | ErrorReply {
  session.updateMode({ knowsCluster: true });
  return layoutOf(node, session.isSecure);
}

/** For clients that route by it. They would keep the gaps of an old map, since no redirect corrects those. */
export function routingLayout(context: LocalContext): Layout | ErrorReply {
  const { groups } = context.node;
  const layout = clusterLayout(context);
  const view = groups.isReplaying ? groups.shownView() : null;
  return view !== null && without(ALL_SLOTS, view.state.ranges).length > 0 ? LOADING : layout;
}

export function layoutOf(node: LocalContext['node'], isSecure: boolean): Layout | ErrorReply {
  const facts = node.cluster(isSecure);
  const view = node.groups.shownView();
  if (view === null) {
    if (facts.unavailable !== null) return facts.unavailable;
    if (node.groups.isAwaited) return LOADING;
    if (facts.nodes.length === 0) return NO_MEMBERS;
    const slots = [{ first: 0, last: SLOTS - 1 }];
    const own = shardOf(facts.nodes, {
      slots,
      epoch: facts.term,
      failedMasters: [],
      isHealthy: facts.healthy,
    });
    return { facts, own, shards: [own] };
  }
  const own = ownShard(view, facts, isSecure);
  if (own === null) return NO_MEMBERS;
  const others = view.state.groups
    .filter(
      ({ id, status, nodes }) =>
        id !== view.state.self && status !== 'forgotten' && nodes.length > 0,
    )
    .map((group) => {
      const isHealthy = !node.groups.isUnreachable(group.id);
      return shardOf(nodesOf(group, isSecure, isHealthy), {
        ...holdings(view, group.id),
        isHealthy,
      });
    });
  const start = ({ slots }: Shard): number => slots[0]?.first ?? SLOTS;
  const byName = (a: Shard, b: Shard): number => (a.master.name < b.master.name ? -1 : 1);
  return {
    facts,
    own,
    shards: [own, ...others].sort((a, b) => start(a) - start(b) || byName(a, b)),
  };
}

function shardOf(nodes: readonly ClusterNode[], facts: Omit<Shard, 'master' | 'replicas'>): Shard {
  const [master, ...replicas] = nodes;
  assert(master !== undefined, 'a group has a node');
  return { ...facts, master, replicas };
}

function holdings(view: SlotView, id: string): Pick<Shard, 'slots' | 'epoch' | 'failedMasters'> {
  const held = heldBy(view.state, id);
  const failed = view.group(id)?.nodes.filter(({ down }) => down === 'leader') ?? [];
  const epoch = held.reduce((highest, range) => Math.max(highest, range.epoch), 0);
  return { slots: normalized(held), epoch, failedMasters: failed.map(({ name }) => name) };
}

/**
 * A guest, or a node that has just joined, has no members to list: it stands for itself. Null: it does not
 * even know itself yet.
 */
function ownShard(view: SlotView, facts: ClusterFacts, isSecure: boolean): Shard | null {
  const { self } = view.state;
  const record = view.group(self);
  if (
    record?.status !== 'active' &&
    record !== undefined &&
    (facts.nodes.length === 0 || record.status === 'guest')
  ) {
    const nodes = nodesOf(record, isSecure, true).map((node) => ({ ...node, myself: true }));
    if (nodes.length === 0) return null;
    return shardOf(nodes, { ...holdings(view, self), isHealthy: true });
  }
  if (facts.nodes.length === 0) return null;
  const nodes = facts.nodes.map((node) => ({
    ...node,
    name: self + node.name.slice(GROUP_DIGITS),
  }));
  return shardOf(nodes, { ...holdings(view, self), isHealthy: facts.healthy });
}

function nodesOf({ nodes }: GroupRecord, isSecure: boolean, isReachable: boolean): ClusterNode[] {
  return nodes.map(({ name, host, port, tlsPort, down }, i) => ({
    id: NO_NODE,
    name,
    host,
    port: (isSecure && tlsPort) || port,
    ...(tlsPort !== undefined && { ports: { plain: port, tls: tlsPort } }),
    sentinelPort: 0,
    myself: false,
    leader: i === 0,
    connected: isReachable && down === undefined,
  }));
}
