import type { Core } from '../../server/feature.ts';

/** What the HTTP port needs of its server. */
export type HttpHost = Core;
