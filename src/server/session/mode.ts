import type { ModeChoices } from '../../commands/local.ts';
import type { Settings } from '../../config/settings.ts';

/** How this node serves a connection. It is computed again when a setting or a client's choice changes. */
export interface ClientMode {
  /** The commands that a follower proxies. It redirects the others. */
  readonly proxies: 'all' | 'reads' | 'keyless';
  /** The client expects the keys of every group at this node. */
  readonly crossesGroups: boolean;
  /** The client may take this node for the leader, and finds the next one only by reconnecting. */
  readonly expectsLeader: boolean;
}

export type ModeSettings = Pick<
  Settings,
  'raftFollowerProxy' | 'raftFollowerReads' | 'raftSentinelPort' | 'raftReader'
>;

interface Client extends ModeChoices {
  readonly transport: { readonly kind: 'socket' | 'proxy' | 'own' };
  readonly tracking: object | null;
}

const ONE_SERVER: ClientMode = { proxies: 'all', crossesGroups: true, expectsLeader: false };
/** The client's own node decides where its commands go. */
const PROXIED: ClientMode = { proxies: 'keyless', crossesGroups: false, expectsLeader: false };

export function modeOf(client: Client, settings: ModeSettings): ClientMode {
  const { transport, isStandalone, knowsCluster, readOnly, tracking } = client;
  if (transport.kind === 'proxy') return PROXIED;
  if (transport.kind === 'own' || isStandalone) return ONE_SERVER;
  const expectsLeader = !knowsCluster && !readOnly;
  // Only the standalone port tracks keys across groups.
  if (settings.raftFollowerProxy)
    return { proxies: 'all', crossesGroups: expectsLeader && tracking === null, expectsLeader };
  // Programs that know Sentinel send reads to followers, and do not understand MOVED.
  const servesReads =
    settings.raftFollowerReads ||
    settings.raftReader ||
    (settings.raftSentinelPort > 0 && !knowsCluster);
  return { proxies: servesReads ? 'reads' : 'keyless', crossesGroups: false, expectsLeader };
}

/** Whether any plain client of this node can have a mode that proxies all its commands. */
export function nodeProxies(
  settings: Pick<Settings, 'raftFollowerProxy' | 'raftStandalonePort'>,
): boolean {
  return settings.raftFollowerProxy || settings.raftStandalonePort > 0;
}
