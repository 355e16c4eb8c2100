import type { Core, Feature } from '../server/feature.ts';
import { gateway, linkedGateways } from './gateway/feature.ts';
import { http, httpAtGateway } from './http/feature.ts';
import { ldap } from './ldap/feature.ts';
import { replication } from './replication/feature.ts';
import { search, searchAtGateway } from './search/feature.ts';
import { sentinel } from './sentinel/feature.ts';
import { sharding } from './sharding/feature.ts';

/**
 * Constructs all that is built on top of the replicated Redis. Interceptors are asked in the order of this
 * list: search runs some commands on the client's node, which sharding would send to other groups.
 */
export function allFeatures(core: Core): Feature[] {
  // Features open in order too, and the probes must answer while a gateway waits for its cluster.
  if (core.node.mirror !== null) return [httpAtGateway(core), searchAtGateway(core), gateway(core)];
  const { groups, ...slots } = sharding(core);
  return [
    replication(core, groups),
    search(core, groups),
    slots,
    linkedGateways(core, groups),
    sentinel(core),
    ldap(core),
    http(core, groups),
  ];
}
