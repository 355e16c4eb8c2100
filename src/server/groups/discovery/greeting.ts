import type { HostPort } from '../../../commands/local.ts';
import type { ErrorReply } from '../../../resp/reply.ts';
import { ADDRESS, COUNT, GROUP, list, object, reader } from '../messages.ts';

/** Bounds every list of servers that discovery keeps or sends. */
export const MAX_SERVERS = 1024;

/** What a server says about itself in RAFT.NODE GREET, and in the reply. */
export interface Greeting extends HostPort {
  /** As in CLUSTER MYID. */
  readonly name: string;
  readonly runId: string;
  /** Its own Raft node, and the witnesses that it hosts. */
  readonly members: readonly { readonly clusterId: string; readonly id: number }[];
  /** Where it has lately spoken to other servers. */
  readonly contacts: readonly HostPort[];
  /** It could take part in a link of groups now: it has a leader, or is empty. */
  readonly canLink: boolean;
  /** In a request: an operator has named the receiver, which may be too far behind to know the sender. */
  readonly isRequested?: boolean;
  /** In a reply: the sender of the request is a server of the same cluster. */
  readonly knowsCaller?: boolean;
}

const FLAG = { type: 'boolean' };

export const readGreeting: (text: string) => Greeting | ErrorReply = reader<Greeting>(
  'the greeting',
  object(
    {
      ...ADDRESS,
      name: { type: 'string', minLength: 40, maxLength: 40 },
      runId: { type: 'string', maxLength: 64 },
      members: list(object({ clusterId: GROUP, id: COUNT }), MAX_SERVERS),
      contacts: list(object(ADDRESS), MAX_SERVERS),
      canLink: FLAG,
    },
    { isRequested: FLAG, knowsCaller: FLAG },
  ),
);
