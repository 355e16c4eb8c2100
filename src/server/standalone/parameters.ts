import { sharesMainPort } from '../../config/address.ts';
import { isSensitive } from '../../config/parameters.ts';
import type { Settings } from '../../config/settings.ts';

/** What CONFIG GET shows on the standalone port, whatever the node was configured with. */
export function fixedParameters(settings: Settings): ReadonlyMap<string, string> {
  const fixed = new Map([
    ['appendonly', 'yes'],
    ['appendfsync', settings.raftLogFsync ? 'always' : 'no'],
    ['cluster-enabled', 'no'],
  ]);
  if (sharesMainPort(settings)) return fixed;
  return fixed.set(settings.port === 0 ? 'tls-port' : 'port', `${settings.raftStandalonePort}`);
}

const OF_ONE_NODE =
  /^(raft\.|tls-|ldap\.|http-|rdma-|(replica|cluster)-announce|(masteruser|availability-zone|protected-mode)$)/;

/**
 * Whether a parameter stays out of the log: it names files or addresses of one machine, is a secret, or
 * could keep a node from reaching the others, and so from ever learning a better value.
 */
export function isOfOneNode(name: string): boolean {
  return OF_ONE_NODE.test(name) || isSensitive(name);
}
