import type { Reply } from '../../resp/reply.ts';
import type { Core } from '../../server/feature.ts';
import type { Shared } from '../../server/node/shared.ts';

export type Done = (reply: Reply) => void;

/** What the parts that deal with other groups need of their server. */
export type GroupsHost = Shared &
  Pick<Core, 'dispatcher' | 'sessions' | 'reads' | 'proxy' | 'proxyLinks' | 'pubsub'> &
  Pick<Core, 'access' | 'admin' | 'status' | 'facts' | 'copies'>;
