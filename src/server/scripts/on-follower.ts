import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { DataCommand } from '../../commands/command.ts';
import { NO_SCRIPT } from '../../commands/scripting/eval.ts';
import { NOT_FOUND } from '../../commands/scripting/fcall.ts';
import { WRITES_ON_FOLLOWER } from '../../commands/scripting/script-run.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Reply } from '../../resp/reply.ts';

/** After READONLY a follower runs EVAL and FCALL itself, up to their first write. */
export function mayTryOnFollower({ level }: Keyspace, command: DataCommand): boolean {
  return level !== FIRST_LEVEL && command.runsOthers === true;
}

/** Whether the script wanted to write, or is one that the leader may know already. */
export function isForLeader(reply: Reply): boolean {
  return reply === WRITES_ON_FOLLOWER || reply === NO_SCRIPT || reply === NOT_FOUND;
}
