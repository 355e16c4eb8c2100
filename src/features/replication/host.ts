import type { Core } from '../../server/feature.ts';
import type { Shared } from '../../server/node/shared.ts';
import type { Groups } from '../sharding/groups.ts';

/** What Redis's replication uses of its server. */
export interface ReplicationHost extends Shared, Pick<Core, 'facts' | 'pubsub'> {
  readonly groups: Groups;
}
