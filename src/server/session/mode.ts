import type { ModeChoices } from '../../commands/local.ts';
import type { Settings } from '../../config/settings.ts';
import { STANDALONE } from './observation.ts';

/** How this node serves a connection. It is computed again when a setting or a client's choice changes. */
export interface ClientMode {
  /** The client is connected to this node's standalone port, and takes the cluster for one Redis. */
  readonly isStandalone: boolean;
  /** A command about all keys means all groups: the client uses the standalone port, here or elsewhere. */
  readonly seesAllGroups: boolean;
  /** The commands that a follower proxies. It redirects the others. */
  readonly proxies: 'all' | 'reads' | 'keyless';
  /** The client expects the keys of every group at this node. */
  readonly crossesGroups: boolean;
  /** The client may take this node for the leader, and finds the next one only by reconnecting. */
  readonly expectsLeader: boolean;
  /** The client knows no errors of a cluster. Its commands wait, and at last its connection closes. */
  readonly hidesOutages: boolean;
}

export type ModeSettings = Pick<
  Settings,
  'raftFollowerProxy' | 'raftFollowerReads' | 'raftSentinelPort' | 'raftReader'
>;

interface Client extends Omit<ModeChoices, 'isStandalone'> {
  readonly transport: { readonly kind: 'socket' | 'proxy' | 'own' };
  readonly mode: ClientMode;
  readonly remote: { readonly observation: number } | null;
  readonly tracking: object | null;
  readonly wantsErrors: boolean;
}

/** `isHoldChosen` says that the operator has set `raft.election-hold`, and so wants errors after that. */
export function modeOf(
  client: Client,
  settings: ModeSettings,
  isHoldChosen = false,
  isStandalone: boolean = client.mode.isStandalone,
): ClientMode {
  const { transport, remote, knowsCluster, readOnly, tracking } = client;
  const isOnMainPort = transport.kind === 'socket' && !isStandalone;
  const seesOneServer = isStandalone || transport.kind === 'own';
  const expectsLeader = isOnMainPort && !knowsCluster && !readOnly;
  // For another node's client, that node has decided already where its commands go.
  const proxies = isOnMainPort ? proxiedOnMainPort(client, settings) : 'keyless';
  return {
    isStandalone,
    seesAllGroups: isStandalone || ((remote?.observation ?? 0) & STANDALONE) !== 0,
    proxies: seesOneServer ? 'all' : proxies,
    // Only the standalone port tracks keys across groups.
    crossesGroups: seesOneServer || (proxies === 'all' && expectsLeader && tracking === null),
    expectsLeader,
    hidesOutages: isStandalone && !client.wantsErrors && !isHoldChosen,
  };
}

function proxiedOnMainPort(
  { knowsCluster }: Client,
  settings: ModeSettings,
): ClientMode['proxies'] {
  if (settings.raftFollowerProxy) return 'all';
  // Programs that know Sentinel send reads to followers, and do not understand MOVED.
  const mayUseSentinel = settings.raftSentinelPort > 0 && !knowsCluster;
  return settings.raftFollowerReads || settings.raftReader || mayUseSentinel ? 'reads' : 'keyless';
}

/** Whether any plain client of this node can have a mode that proxies all its commands. */
export function nodeProxies(
  settings: Pick<Settings, 'raftFollowerProxy' | 'raftStandalonePort'>,
): boolean {
  return settings.raftFollowerProxy || settings.raftStandalonePort > 0;
}
