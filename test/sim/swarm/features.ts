/** All that a scenario is drawn from. A new feature of the server joins the search here. */

import { ADVANCE_SETTING, advanceTime } from './actions/advance-time.ts';
import { backup } from './actions/backups.ts';
import { follow } from './actions/following.ts';
import { halfImport, importFile } from './actions/importing.ts';
import { join, remove, replace, transfer } from './actions/members.ts';
import { clientPause, minReplicas } from './actions/refusals.ts';
import { placementRule } from './actions/rules.ts';
import { configSet, raiseLevel, snapshot, status } from './actions/settings.ts';
import {
  addGroup,
  balance,
  cancel,
  claim,
  move,
  removeGroup,
  unshard,
} from './actions/sharding.ts';
import { BLOOM } from './clients/bloom.ts';
import { keyBrowser } from './clients/console.ts';
import { pipelines, readers, sweep, transactions, watchers } from './clients/counters.ts';
import { crossBank } from './clients/cross-group/bank.ts';
import { crossBatches, crossFlushes } from './clients/cross-group/batches.ts';
import { crossDeadlines } from './clients/cross-group/deadlines.ts';
import { crossDraws } from './clients/cross-group/draws.ts';
import { crossFollowUps } from './clients/cross-group/follow-ups.ts';
import { crossText } from './clients/cross-group/full-text.ts';
import { crossIndexOptions } from './clients/cross-group/index-options.ts';
import { crossLeases } from './clients/cross-group/leases.ts';
import { longPipelines } from './clients/cross-group/long-pipelines.ts';
import { crossMessages } from './clients/cross-group/messages.ts';
import { crossPipelines } from './clients/cross-group/pipelines.ts';
import { crossQueues } from './clients/cross-group/queues.ts';
import { crossReplies } from './clients/cross-group/replies.ts';
import { crossSearch } from './clients/cross-group/search.ts';
import { autoPlacement } from './clients/cross-group/tallies.ts';
import { crossTokens } from './clients/cross-group/tokens.ts';
import { crossVectors } from './clients/cross-group/vectors.ts';
import { crossVisitors } from './clients/cross-group/visitors.ts';
import { DOCUMENTS } from './clients/documents.ts';
import { crossFamilies, families } from './clients/families.ts';
import { flood } from './clients/flood.ts';
import { journals } from './clients/journals.ts';
import { local } from './clients/local.ts';
import { locks } from './clients/locks.ts';
import { crossModelled, modelled } from './clients/modelled.ts';
import { producers } from './clients/producers.ts';
import { QUEUES } from './clients/queues.ts';
import { replicas } from './clients/replicas.ts';
import { scripts } from './clients/scripts.ts';
import { standaloneCache, standaloneKeys, standaloneSettings } from './clients/standalone.ts';
import { subscribers } from './clients/subscribers.ts';
import { conditionalWrites } from './clients/unchanged/conditional-writes.ts';
import { streamReaders } from './clients/unchanged/stream-readers.ts';
import { users } from './clients/users.ts';
import { archive, COPIES, standby } from './copies/features.ts';
import { sentinelFailover } from './copies/sentinel.ts';
import { DEPLOYMENTS } from './deployments/features.ts';
import { readdress } from './faults/addresses.ts';
import { inElection, inFork, inTransfer } from './faults/aimed/elections.ts';
import { inMove, moveStorm } from './faults/aimed/moves.ts';
import { clientRace, electionStorm, linkStorm } from './faults/aimed/storms.ts';
import { commitStorm, inBatch, inTransaction } from './faults/aimed/transactions.ts';
import { inWrite } from './faults/aimed/writes.ts';
import { clockDrift, clockStep, suspend } from './faults/clocks.ts';
import { clone } from './faults/clones.ts';
import { damage, damageAll } from './faults/damage.ts';
import { failingSnapshots, fullDisk, slowDisk } from './faults/disks.ts';
import { lostDisk, lostGroup, reusedAddress } from './faults/losses.ts';
import { fullMemory } from './faults/memory.ts';
import { deadMinority } from './faults/minority.ts';
import { awayAndBack, cut, isolation, lag, partition, reset } from './faults/network.ts';
import { poisonedEntry } from './faults/poison.ts';
import {
  absence,
  busy,
  crash,
  hungGroup,
  pause,
  powerCut,
  relay,
  stall,
} from './faults/processes.ts';
import { rollback } from './faults/rollback.ts';
import { skippedEntries } from './faults/skipped-entries.ts';
import { SLOW_MINORITIES } from './faults/slow-minority.ts';
import { smallVolumes } from './faults/volumes.ts';
import type { Feature, Shape } from './feature.ts';
import { gateways } from './gateways/features.ts';
import { SETTINGS as GENERAL_SETTINGS } from './settings.ts';

export const SETTINGS = [...GENERAL_SETTINGS, ...DEPLOYMENTS.settings, ADVANCE_SETTING];

const CROSS_GROUP: readonly Feature[] = [
  ...[
    crossBank,
    crossBatches,
    crossFlushes,
    crossTokens,
    crossQueues,
    crossSearch,
    crossIndexOptions,
    crossText,
    autoPlacement,
  ],
  ...[crossPipelines, longPipelines, crossMessages, crossDeadlines, crossFamilies, crossModelled],
  ...[crossReplies, crossLeases, crossVisitors, crossDraws, crossFollowUps],
  subscribers,
];

export const CLIENTS: readonly Feature[] = [
  ...[
    pipelines,
    journals,
    readers,
    sweep,
    transactions,
    watchers,
    conditionalWrites,
    streamReaders,
  ],
  ...[locks, ...QUEUES, families, modelled, scripts, local, flood, replicas],
  ...[standaloneKeys, standaloneCache, standaloneSettings, keyBrowser],
  ...CROSS_GROUP,
  crossVectors,
  ...COPIES,
  ...DEPLOYMENTS.clients,
  ...BLOOM,
  producers,
  ...DOCUMENTS,
];

export const ACTIONS: readonly Feature[] = [
  ...[join, remove, replace, transfer],
  ...[move, cancel, addGroup, balance, removeGroup, claim, unshard, placementRule],
  ...[importFile, halfImport, follow, sentinelFailover, backup],
  ...[configSet, raiseLevel, snapshot, status, clientPause, minReplicas],
  ...DEPLOYMENTS.actions,
  advanceTime,
];

export const FAULTS: readonly Feature[] = [
  ...SLOW_MINORITIES,
  ...[inElection, inFork, inTransfer, inWrite, inBatch, inTransaction, inMove],
  ...[electionStorm, linkStorm, moveStorm, commitStorm, clientRace],
  ...[crash, absence, deadMinority, powerCut, relay, pause, stall, hungGroup, busy],
  ...[partition, isolation, cut, lag, reset, awayAndBack],
  ...[damage, damageAll, rollback, skippedEntries],
  ...[slowDisk, fullMemory, fullDisk, smallVolumes, failingSnapshots],
  ...DEPLOYMENTS.faults,
  ...[clockStep, clockDrift, suspend],
  ...[lostDisk, reusedAddress, lostGroup, poisonedEntry, readdress, clone],
];

/** Features that work on the same state. A seed that draws a theme favours them. */
export interface Theme {
  /** Of all seeds. The rest have no theme. */
  readonly share: number;
  readonly features: readonly Feature[];
  /** It has little else, so that most of its steps are aimed at the code that the guarantees rest on. */
  readonly isNarrow?: boolean;
  /** Whether its features have work in this shape. */
  readonly fits?: (shape: Shape) => boolean;
  /** In place of the usual shapes. */
  readonly shapes?: readonly Shape[];
}

const isSharded = ({ groups }: Shape): boolean => groups.length > 1;

export const THEMES: Readonly<Record<string, Theme>> = {
  consensus: {
    share: 0.2,
    isNarrow: true,
    shapes: [{ groups: [3] }, { groups: [3] }, { groups: [5] }],
    features: [
      ...[journals, readers, transactions, users, conditionalWrites, streamReaders],
      ...[inElection, inFork, inTransfer, inWrite, electionStorm, linkStorm, stall, lag, suspend],
    ],
  },
  commit: {
    share: 0.2,
    isNarrow: true,
    // Only a group that outlives its leader must finish a transaction while its clients still wait, and
    // only with three groups can one writer have a commit that another lacks.
    shapes: [{ groups: [2, 2] }, { groups: [3, 3] }, { groups: [2, 2, 2] }, { groups: [2, 2, 2] }],
    features: [
      ...[journals, crossBank, crossPipelines, crossLeases, crossDraws],
      ...[inTransaction, inBatch, inMove, inWrite, lag],
      ...[linkStorm, moveStorm, commitStorm, clientRace],
    ],
  },
  repair: {
    share: 0.06,
    features: [
      ...[flood, sweep, snapshot],
      ...[crash, powerCut, relay, partition, damage, damageAll, rollback],
    ],
  },
  storage: {
    share: 0.06,
    features: [
      ...[flood, snapshot, backup],
      ...[crash, absence, relay, fullDisk, smallVolumes, failingSnapshots],
    ],
  },
  sharding: {
    share: 0.08,
    features: [
      ...BLOOM,
      ...DOCUMENTS,
      ...[transactions, readers, sweep, locks, families, modelled, standaloneKeys, standaloneCache],
      ...[move, addGroup, balance, cancel, unshard],
      ...[crash, pause, lag, reset, partition, lostGroup, inMove],
    ],
  },
  crossGroup: {
    share: 0.08,
    fits: isSharded,
    features: [
      ...CROSS_GROUP,
      ...[replicas, standby, archive],
      ...[move, addGroup, removeGroup, placementRule, backup, raiseLevel],
      ...[crash, pause, hungGroup, fullMemory, slowDisk, lag, reset, partition, inTransaction],
    ],
  },
  migration: {
    share: 0.06,
    features: [
      ...[readers, sweep],
      ...[importFile, halfImport, follow, backup, move, addGroup, status, crash],
    ],
  },
  members: {
    share: 0.06,
    features: [
      ...[local, locks, sweep],
      ...[join, remove, replace, transfer, addGroup, removeGroup, unshard, status],
      ...[lag, lostDisk, reusedAddress, lostGroup, readdress, clone, rollback],
    ],
  },
};

export const FEATURES: readonly Feature[] = [
  ...new Set([...CLIENTS, ...ACTIONS, ...FAULTS, ...CLIENTS.flatMap(({ steps = [] }) => steps)]),
  // Every theme has the same share of them, so `scenario.ts` draws them apart.
  ...[gateways, ...gateways.steps],
];

export function featureNamed(name: string): Feature {
  const feature = FEATURES.find((one) => one.name === name);
  if (feature === undefined)
    throw new Error(`Unknown feature '${name}': the names are in test/sim/swarm`);
  return feature;
}
