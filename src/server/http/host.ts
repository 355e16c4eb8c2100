import type { Core } from '../feature.ts';

/** What the HTTP port needs of its server. */
export type HttpHost = Core;
