import type { Core, Feature } from '../server/feature.ts';
import { http } from './http/feature.ts';
import { ldap } from './ldap/feature.ts';
import { replication } from './replication/feature.ts';
import { search } from './search/feature.ts';
import { sentinel } from './sentinel/feature.ts';

/** Constructs all that is built on top of the replicated Redis. A new feature gets its line here. */
export function allFeatures(core: Core): Feature[] {
  return [replication(core), search(core), sentinel(core), ldap(core), http(core)];
}
