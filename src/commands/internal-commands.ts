import { setDirectoryUser } from './acl/directory-users.ts';
import { userCommands } from './acl/internal-users.ts';
import type { DataCommand } from './command.ts';
import type { CommandTable } from './command-table.ts';
import { stored } from './connection/wait.ts';
import { evict } from './keys/evict.ts';
import { setDataLimits } from './limits/stored.ts';
import { unmove } from './list/move.ts';
import { setPolicy } from './policy/stored.ts';
import { withAnswers } from './scripting/answers.ts';
import { setSubscribers } from './scripting/subscribers.ts';
import { debugPopulate } from './server/debug-populate.ts';
import { nodeLimits } from './stream/node-limits.ts';
import { execCommands, version } from './transactions/exec.ts';
import { sparing } from './transactions/sparing.ts';

/** Commands that nodes send each other and write to the log in place of those that clients send. */
export function internalCommands(table: CommandTable): readonly DataCommand[] {
  return [
    ...execCommands(table),
    sparing(table),
    withAnswers(table),
    setSubscribers,
    version,
    unmove,
    debugPopulate,
    nodeLimits,
    setDataLimits,
    setPolicy,
    stored,
    evict,
    ...userCommands(table),
    setDirectoryUser(table),
  ];
}
