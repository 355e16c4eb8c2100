import type { Core } from '../../server/feature.ts';
import type { Groups } from '../sharding/groups.ts';

/** What the HTTP port needs of its server. */
export type HttpHost = Core & { readonly groups: Groups };
