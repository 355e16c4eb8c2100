import type { Core, Feature } from '../../server/feature.ts';
import { Sentinel } from './sentinel.ts';

/** Answers like Redis Sentinel on `raft.sentinel-port`, for programs that ask there who leads. */
export function sentinel(core: Core): Feature {
  const number = core.settings.raftSentinelPort;
  return { port: { parameter: 'raft.sentinel-port', number, handler: new Sentinel(core) } };
}
