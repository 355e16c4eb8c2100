import type { HostPort } from '../../../commands/local.ts';
import type { ErrorReply } from '../../../resp/reply.ts';
import { validators } from '../../schemas/validators.js';
import { reader } from '../messages.ts';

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

export const readGreeting: (text: string) => Greeting | ErrorReply = reader<Greeting>(
  'the greeting',
  validators.greeting,
);
