import { fail } from '../../base/assert.ts';
import type { Core, Feature } from '../../server/feature.ts';
import type { Groups } from '../sharding/groups.ts';
import { HttpPort } from './http-port.ts';
import { gatewaySite, nodeSite, type Site } from './site.ts';

/** Serves probes, metrics, the JSON API and the console on `http-port`. Without that, nothing of it runs. */
export function http(core: Core, groups: Groups): Feature {
  return serving(core, () => nodeSite({ ...core, groups }));
}

/** A gateway serves only probes and metrics there. */
export function httpAtGateway(core: Core): Feature {
  return serving(core, () => gatewaySite(core, core.services.gateway ?? fail('this is a gateway')));
}

function serving(core: Core, makeSite: () => Site): Feature {
  if (core.settings.httpPort === 0) return {};
  return { open: (ready) => new HttpPort(core, makeSite()).open(ready) };
}
