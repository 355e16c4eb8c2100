import { parseAddress } from '../base/address.ts';
import type { HostPort } from './formats.ts';
import { parsePeers } from './formats.ts';
import type { Settings } from './settings.ts';

/** Where a node is reached. */
export interface Place extends HostPort {
  /** For encrypted connections, if they do not go to `port`. */
  readonly tlsPort?: number;
  /** Where it answers like Sentinel, if it does. */
  readonly sentinelPort?: number;
}

/**
 * The address that clients and other nodes get for this node: `raft.addr`, else what is announced,
 * else `localHost` (the first address of this machine that is not loopback) and `port`.
 */
export function advertisedAddress(settings: Settings, localHost: string | undefined): Place {
  const tlsPort = settings.clusterAnnounceTlsPort || settings.tlsPort;
  const sentinelPort = settings.raftSentinelPort;
  const others = {
    ...(settings.port > 0 && tlsPort > 0 && { tlsPort }),
    ...(sentinelPort > 0 && { sentinelPort }),
  };
  const given = parseAddress(settings.raftAddr);
  if (given !== null) return { ...given, ...others };
  const announced = settings.clusterAnnounceHostname || settings.clusterAnnounceIp;
  return {
    host: announced || (localHost ?? '127.0.0.1'),
    port: settings.port === 0 ? tlsPort : settings.clusterAnnouncePort || settings.port,
    ...others,
  };
}

/** Whether an address of `bind` stands for all interfaces. */
export function isWildcard(address: string): boolean {
  return ['*', '::*', '0.0.0.0', '::'].includes(address.replace(/^-/, ''));
}

interface AddressChoice {
  /** The hosts of `raft.peers` that may be this node. */
  readonly hosts: readonly string[];
  /** The default of `raft.addr`, given the IP addresses of `hosts`; null: none is this node's. */
  choose(resolved: readonly string[]): string | null;
}

/**
 * A node that listens on several addresses announces the one that `raft.peers` leads to. Null: there
 * is no choice to make. `local`: the machine's addresses.
 */
export function addressChoice(settings: Settings, local: readonly string[]): AddressChoice | null {
  const { bind, raftAddr, clusterAnnounceHostname, clusterAnnounceIp } = settings;
  const own = bind.some(isWildcard) ? local : bind.map((address) => address.replace(/^-/, ''));
  if (own.length < 2 || raftAddr || clusterAnnounceHostname || clusterAnnounceIp) return null;
  const { port, tlsPort } = advertisedAddress(settings, undefined);
  const peers = parsePeers(settings.raftPeers) ?? [];
  return {
    hosts: peers.filter((peer) => [port, tlsPort].includes(peer.port)).map(({ host }) => host),
    choose(resolved) {
      const host = own.find((address) => resolved.includes(address));
      return host === undefined ? null : `${host}:${port}`;
    },
  };
}

/** What this node logs in to other nodes with, on every kind of link. */
export function peerCredentials(settings: Settings): {
  readonly user: string;
  readonly password: string;
} {
  const { raftClusterUser, raftClusterPassword, masteruser, masterauth, requirepass } = settings;
  if (raftClusterPassword === '' && masterauth !== '')
    return { user: masteruser || raftClusterUser, password: masterauth };
  return { user: raftClusterUser, password: raftClusterPassword || requirepass };
}

/** Whether the standalone port is the main port, so that nodes and operators have no other. */
export function sharesMainPort({ raftStandalonePort, port, tlsPort }: Settings): boolean {
  return raftStandalonePort > 0 && (raftStandalonePort === port || raftStandalonePort === tlsPort);
}
