import { setDirectoryUser } from './acl/directory-users.ts';
import { userCommands } from './acl/internal-users.ts';
import type { DataCommand } from './command.ts';
import type { CommandTable } from './command-table.ts';
import { stored } from './connection/wait.ts';
import { awaitChange } from './cross-group/await-change.ts';
import { outcomeCommand } from './cross-group/outcome.ts';
import { partCommands } from './cross-group/part.ts';
import { prefixSize } from './cross-group/prefix-size.ts';
import { mergeDefinitions } from './definitions/merge.ts';
import { olderGroups } from './definitions/older-groups.ts';
import { externalEntries } from './external/entries.ts';
import { feedEntry } from './feed/feed-entry.ts';
import { followEntry } from './follow/follow-entry.ts';
import { groupPartCommands } from './follow/group-part.ts';
import { evict } from './keys/evict.ts';
import { setDataLimits } from './limits/stored.ts';
import { unmove } from './list/move.ts';
import { loadCommands } from './load/load-entry.ts';
import { migrateSteps } from './migrate/steps.ts';
import { setSettings } from './policy/settings.ts';
import { setPolicy } from './policy/stored.ts';
import { withAnswers } from './scripting/answers.ts';
import { setSubscribers } from './scripting/subscribers.ts';
import { indexLife } from './search/births.ts';
import { dropBatch, dropCheck } from './search/definition-commands.ts';
import { expireIndex, markIdle, sweepIndex } from './search/expiry-commands.ts';
import { indexPart } from './search/group-parts.ts';
import { debugPopulate } from './server/debug-populate.ts';
import { carryRules, surveyRules } from './slots/carried-keys.ts';
import { placementCommands } from './slots/placement-entry.ts';
import { servedSlots } from './slots/served.ts';
import { slotEntry } from './slots/slot-entry.ts';
import { slotScan } from './slots/slot-scan.ts';
import { nodeLimits } from './stream/node-limits.ts';
import { execCommands, version } from './transactions/exec.ts';
import { sparing } from './transactions/sparing.ts';
import { untilWaitCommand } from './transactions/until-wait.ts';

/** Commands that nodes send each other and write to the log in place of those that clients send. */
export function internalCommands(table: CommandTable): readonly DataCommand[] {
  return [
    ...execCommands(table),
    untilWaitCommand(table),
    ...partCommands(table),
    outcomeCommand(table),
    awaitChange,
    prefixSize,
    sparing(table),
    withAnswers(table),
    setSubscribers,
    version,
    unmove,
    debugPopulate,
    nodeLimits,
    setDataLimits,
    setPolicy,
    setSettings,
    stored,
    evict,
    slotEntry,
    ...placementCommands,
    carryRules,
    surveyRules,
    servedSlots,
    slotScan,
    indexLife,
    indexPart,
    dropCheck,
    dropBatch,
    markIdle,
    expireIndex,
    sweepIndex,
    mergeDefinitions,
    olderGroups,
    ...externalEntries,
    ...migrateSteps,
    ...loadCommands(table),
    followEntry(table),
    ...groupPartCommands(table),
    feedEntry,
    ...userCommands(table),
    setDirectoryUser(table),
  ];
}
