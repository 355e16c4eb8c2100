import type { Words } from '../../../client/connection.ts';
import type { IdentityCheck } from '../../../client/group-client.ts';
import type { HostPort } from '../../../commands/local.ts';

/** How a node or a gateway opens its links to the leaders of groups. */
export interface LinkTargets {
  /** The nodes of a group, its leader first. */
  addresses(group: string): readonly HostPort[];
  /** What a new connection must ask before it carries anything else. */
  introduction?(group: string): IdentityCheck | undefined;
  /** Turns a connection into a link. `isInDoubt`: a write of an earlier connection is unanswered. */
  linkCommand(group: string, origin: readonly string[], isInDoubt: boolean): Words;
  /** Whether a link without commands may be idle, because no client waits for news over it. */
  mayIdle?(): boolean;
  /** Whether any refusal by that group may end in a moment, so that it is worth asking again at once. */
  mayPass?(group: string): boolean;
  /** Whether commands are sent in the belief that the group has all keys. */
  expectsAllKeys?(): boolean;
}
