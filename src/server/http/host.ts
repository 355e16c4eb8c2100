import type { Socket, SocketEvents } from '../../world/world.ts';
import type { Access } from '../access/access.ts';
import type { NodeFacts } from '../dispatch/facts.ts';
import type { WaitingList } from '../dispatch/waiting.ts';
import type { Groups } from '../groups/groups.ts';
import type { Admin } from '../local/admin.ts';
import type { Saving } from '../local/saving.ts';
import type { Shared } from '../node/shared.ts';
import type { Session, Transport } from '../session/session.ts';
import type { AllNodes } from '../standalone/all-nodes.ts';
import type { Status } from '../status/status.ts';

/**
 * What the HTTP port needs of its server. This folder is not in the server's bundle, and is loaded
 * only with `http-port`. So what it imports is a second copy: it must not share classes with the server.
 */
export interface HttpHost extends Shared {
  readonly copies: { readonly refusal: object | null };
  readonly waiting: WaitingList;
  readonly status: Status;
  readonly access: Access;
  readonly admin: Admin;
  readonly dataPort: { infoFields(sections: readonly string[]): string };
  readonly facts: NodeFacts;
  readonly groups: Groups;
  readonly saving: Saving;
  readonly listeners: {
    readonly hosts: readonly { readonly host: string; readonly isOptional: boolean }[];
    isProtectedFrom(host: string): boolean;
    admit(socket: Socket, user: string): { events: SocketEvents; session: Session | null };
  };
  readonly standalone: { readonly nodes: AllNodes };
  readonly sessions: { newSession(transport: Transport): Session };
}
