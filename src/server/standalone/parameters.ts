import { sharesMainPort } from '../../config/address.ts';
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
