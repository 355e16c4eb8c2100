/** What gateways and nodes tell each other, beside the frames of any proxy link. SPEC.md explains it. */

import type { HostPort } from '../../commands/local.ts';
import type { NameAndValue } from '../../config/config.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import type { News } from '../../slots/state.ts';
import { reader } from '../sharding/messages.ts';

/** To a gateway. Body: a {@link GroupState} as JSON. */
export const FRAME_STATE = 50;
/**
 * To a gateway. Header: 1 if it has all users, and else 0. Body: the digest of all users, and then the name
 * and rules of each, encoded like a command. A deleted user has no rules.
 */
export const FRAME_USERS = 51;
/** To a leader. Body: a {@link GatewayReport} as JSON. */
export const FRAME_REPORT = 52;
/** To a gateway. Header: a number. Body: a command about clients, such as CLIENT LIST. */
export const FRAME_ASK = 53;
/** Header: that number. Body: the reply in RESP2. */
export const FRAME_ANSWER = 54;
/** To a leader. Body: database and name of each key of a sampled script that has used several groups. */
export const FRAME_SCRIPT_KEYS = 55;

/** Where a cluster's nodes and slots are, as one member knows it. */
export interface Directory {
  /** The id of the member's group, and of the Raft cluster that runs it. A restore changes the latter. */
  readonly group: string;
  readonly cluster: string;
  /** The members of that group, the leader first. */
  readonly nodes: readonly HostPort[];
  /** It is absent unless the cluster is sharded. */
  readonly map?: News | undefined;
  /** Another group may be below feature level 5. */
  readonly hasOlderGroups: boolean;
}

/** What a leader tells its gateways when their links open, and whenever it changes. */
export interface GroupState {
  readonly directory: Directory;
  readonly level: number;
  readonly databases: number;
  /** Every committed write is on so many nodes besides the leader. */
  readonly copies: number;
  /** The error of commands that need memory. It is empty while the leader has some. */
  readonly memoryRefusal: string;
  /** The leader's values of the parameters in `FROM_CLUSTER`. */
  readonly settings: readonly NameAndValue[];
  /** The commands whose names `rename-command` has taken away on the leader. */
  readonly renamed: readonly string[];
}

export interface GatewayReport {
  readonly version: string;
  readonly port: number;
  readonly clients: number;
  /** The gateway takes its users from this group, and is listed by it. */
  readonly isHome: boolean;
  /** The digest of the users that it has. */
  readonly users: string;
}

type Reader<T> = (text: string) => T | ErrorReply;

export const readDirectory: Reader<Directory> = reader<Directory>(
  'the directory',
  'gatewayDirectory',
  ({ map }) => [map?.ranges ?? []],
);

export const readState: Reader<GroupState> = reader<GroupState>(
  "the group's state",
  'gatewayState',
  ({ directory }) => [directory.map?.ranges ?? []],
);

export const readReport: Reader<GatewayReport> = reader("the gateway's report", 'gatewayReport');

const RELAYED =
  /^(info|role|debug|lastsave|save|bgsave|bgrewriteaof|module\|list|memory\|(doctor|malloc-stats|purge|stats)|config\|(get|set|resetstat|rewrite)|ft\.config\|[gs]et|acl\|(setuser|deluser|getuser|list)|client\|(list|kill|unblock|pause|unpause)|(slow|command)log\|reset|pubsub\|(?!help).*)$/;

/** Whether a local command concerns the cluster, so that a gateway has a leader run it. */
export function isRelayed(name: string): boolean {
  return RELAYED.test(name);
}
