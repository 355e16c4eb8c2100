import type { Reply } from '../../resp/reply.ts';
import type { Core } from '../../server/feature.ts';

export type Done = (reply: Reply) => void;

/** What the parts that deal with other groups need of their server. */
export type GroupsHost = Core;
