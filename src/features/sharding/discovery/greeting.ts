import { request } from '../../../client/connection.ts';
import type { HostPort } from '../../../commands/local.ts';
import { type ErrorReply, isError } from '../../../resp/reply.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import { type PeerHost, peerSetup } from '../../../server/node/peer-setup.ts';
import { reader } from '../messages.ts';

/** A process that says which server it is. */
export interface Claimant extends HostPort {
  /** As in CLUSTER MYID. */
  readonly name: string;
  readonly runId: string;
  /** Of a group's only member: the last entry that its log had when the process started. */
  readonly startedWith?: number | undefined;
}

/** What a server says about itself in RAFT.NODE GREET, and in the reply. */
export interface Greeting extends Claimant {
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
  'greeting',
);

/** `done` gets null if the server is down, refuses, or is of an older release. */
export function greet(
  host: PeerHost,
  to: HostPort,
  own: Greeting,
  timeout: number,
  done: (reply: Greeting | null) => void,
): void {
  request(peerSetup(host, timeout), to, ['RAFT.NODE', 'GREET', JSON.stringify(own)], (reply) => {
    const greeting = isError(reply) ? reply : readGreeting(textIn(reply));
    done(isError(greeting) ? null : greeting);
  });
}
