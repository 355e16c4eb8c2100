import type { NodeId } from '../../base/ids.ts';
import type { Raft } from '../../raft/raft.ts';
import type { ClockTalk } from '../clock-talk.ts';
import type { FeatureLevels } from '../feature-levels.ts';
import type { PeerHello, PeerKeys } from '../links/handshake.ts';
import type { LinkEvents } from '../links/peer-link.ts';
import { Peers } from '../links/peers.ts';
import { sendSubscribers } from '../links/published.ts';
import type { LogStore } from '../log-store.ts';
import type { RollbackGuard } from '../repair/rollback-guard.ts';
import type { ReplicaEvents, ReplicaSetup } from '../replica-setup.ts';
import type { Roster } from '../roster.ts';

/** A replica, as its links see it. `roster` and `levels` are made after them, so read those late. */
interface LinkedReplica {
  readonly self: NodeId;
  readonly clusterId: string;
  readonly isWitness: boolean;
  readonly isLeader: boolean;
  readonly keys: () => PeerKeys;
  readonly raft: Raft;
  readonly store: LogStore;
  readonly roster: Roster;
  readonly levels: FeatureLevels;
  readonly rollback: RollbackGuard;
  touch(): void;
}

interface LinkHooks {
  /** It is made after the links, on which it sends. */
  readonly clockTalk: () => ClockTalk;
  /** Another node refuses a link, because this one is no longer a member. */
  readonly removed: () => void;
}

/** The links on which a replica sends to other nodes. Its parts hear when one comes up or goes down. */
export function makePeers(replica: LinkedReplica, setup: ReplicaSetup, hooks: LinkHooks): Peers {
  const { world, settings, events, address } = setup;
  return new Peers({
    world,
    settings,
    store: replica.store,
    keys: replica.keys,
    hello: (to, purpose) => helloOf(replica, address(), to, purpose),
    requiredLevel: () => replica.levels.required,
    raft: replica.raft,
    events: linkEvents(replica, events, hooks),
  });
}

/** The first message on a link from `replica`, which is reached at `address`, to another node. */
export function helloOf(
  { clusterId, self: from, isWitness, roster }: LinkedReplica,
  address: ReturnType<ReplicaSetup['address']>,
  to: NodeId,
  purpose: PeerHello['purpose'],
): PeerHello {
  const hello: PeerHello = { version: 2, clusterId, from, to, purpose, ...address };
  const isForHosted = roster.isHosted(to);
  return {
    ...hello,
    ...(isWitness && { isWitness: true }),
    ...(isForHosted && { isForHosted }),
  };
}

function linkEvents(replica: LinkedReplica, events: ReplicaEvents, hooks: LinkHooks): LinkEvents {
  return {
    up: (link) => {
      events.notice(`link to node ${link.id} is up`);
      replica.rollback.tell(link);
      hooks.clockTalk().tell(link);
      replica.roster.tellPlaces();
      sendSubscribers(link, events.pubsub.report());
      replica.raft.peerReachable(link.id);
      replica.touch();
    },
    down: (link) => {
      replica.levels.linkDown(link.id);
      replica.raft.peerUnreachable(link.id, link.isOutdated);
      // An election may need the idle links to other followers. Only traffic shows whether they work.
      if (!replica.isLeader) hooks.clockTalk().tellAll();
      replica.touch();
    },
    frame: () => {},
    refusedAsRemoved: hooks.removed,
    log: (text) => events.notice(text),
    refused: (text) => events.notice(text),
  };
}
