import type { Args } from '../../resp/args.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { LocalSession } from '../local.ts';

/** RedisRaft's sharding interface, as local commands see it. */
export interface LocalShardGroups {
  /** An orchestrator makes the slot map, and slots move key by key. */
  readonly isExternal: boolean;
  readonly scanSize: number;
  /** Why this node cannot append entries of feature level 2; null: it, or its leader, can. */
  readonly unavailable: ErrorReply | null;
  request(session: LocalSession, args: Args, done: (reply: Reply) => void): void;
  /** The client has sent ASKING. */
  asks(session: LocalSession): void;
}
