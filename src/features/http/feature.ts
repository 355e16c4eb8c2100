import type { Core, Feature } from '../../server/feature.ts';
import type { Groups } from '../sharding/groups.ts';
import { HttpPort } from './http-port.ts';

/** Serves probes, metrics, the JSON API and the console on `http-port`. Without that, nothing of it runs. */
export function http(core: Core, groups: Groups): Feature {
  if (core.settings.httpPort === 0) return {};
  return { open: (ready) => new HttpPort({ ...core, groups }).open(ready) };
}
