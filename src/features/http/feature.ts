import type { Core, Feature } from '../../server/feature.ts';
import { HttpPort } from './http-port.ts';

/** Serves probes, metrics, the JSON API and the console on `http-port`. Without that, nothing of it runs. */
export function http(core: Core): Feature {
  return core.settings.httpPort > 0 ? { open: (ready) => new HttpPort(core).open(ready) } : {};
}
