import type { Core } from '../../server/feature.ts';
import type { Shared } from '../../server/node/shared.ts';
import type { Groups } from '../sharding/groups.ts';

/** What the HTTP port uses of a node or a gateway. */
export type PortHost = Shared &
  Pick<Core, 'access' | 'sessions' | 'listeners' | 'dataPort' | 'standalone' | 'waiting'> &
  Pick<Core, 'admin' | 'saving' | 'status' | 'facts' | 'copies'>;

/** What the views of a node use. */
export type HttpHost = PortHost & { readonly groups: Groups };
