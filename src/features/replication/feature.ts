import type { Interceptor } from '../../server/dispatch/interceptor.ts';
import type { Core, Feature } from '../../server/feature.ts';
import type { Groups } from '../sharding/groups.ts';
import { routeOfCopy } from './admission.ts';
import { Replication } from './replication.ts';

/** Speaks Redis's replication: follows a Redis, feeds replicas and standbys, reads and writes RDB files. */
export function replication(core: Core, groups: Groups): Feature {
  const service = new Replication({ ...core, groups });
  groups.intake.beforeFedKeys = (leader) => service.replicas.openAhead(leader);
  const interceptor: Interceptor = {
    admit: (replica, _session, task) =>
      routeOfCopy(service.following, replica, task, core.settings),
  };
  return { interceptor, services: { replication: service } };
}
