import type { Core } from '../../server/feature.ts';
import type { Shared } from '../../server/node/shared.ts';
import type { Groups } from '../sharding/groups.ts';

/** What the HTTP port uses of its server. */
export type HttpHost = Shared &
  Pick<Core, 'access' | 'sessions' | 'listeners' | 'dataPort' | 'standalone' | 'waiting'> &
  Pick<Core, 'admin' | 'saving' | 'status' | 'facts' | 'copies'> & { readonly groups: Groups };
