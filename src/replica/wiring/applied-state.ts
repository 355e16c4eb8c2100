/**
 * Several parts of a replica keep state that follows from the applied log, beside the dataset. These
 * functions update them together when a snapshot replaces that state, or an entry changes the members.
 */
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import type { LogIndex } from '../../base/ids.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import type { Configuration } from '../../raft/configuration.ts';
import type { Raft } from '../../raft/raft.ts';
import type { EntryReader } from '../apply-loop.ts';
import type { DivergenceDetector } from '../divergence/detector.ts';
import type { LogClock } from '../log-clock.ts';
import type { Outcomes } from '../outcomes/outcomes.ts';
import type { Proposals } from '../proposals.ts';
import type { Roster } from '../roster.ts';
import type { SkipAgreement } from '../skips/skip-agreement.ts';
import { type Snapshots, usedIdsOf } from '../snapshot/snapshots.ts';
import type { SnapshotMeta } from '../snapshot/store/meta.ts';

interface StateParts {
  readonly isWitness: boolean;
  readonly raft: Raft;
  readonly keyspace: Keyspace;
  readonly clock: LogClock;
  readonly roster: Roster;
  readonly proposals: Proposals;
  readonly outcomes: Outcomes;
  readonly snapshots: Snapshots;
  readonly divergence: DivergenceDetector;
  readonly skips: SkipAgreement;
}

/** The state is now that of a snapshot from another node. */
export function adoptSnapshot(parts: StateParts, applier: EntryReader, meta: SnapshotMeta): void {
  const { applied } = applier;
  applier.continueAfter(meta.index);
  parts.divergence.reset();
  parts.skips.reset();
  // Their entries are in the snapshot, if ever committed, but this node does not know the outcome.
  parts.proposals.abandon();
  if (parts.isWitness) takeClock(parts.keyspace, meta);
  else parts.outcomes.restore(meta.outcomes ?? [], meta.waiters, applied);
  parts.roster.restore(meta.configuration, usedIdsOf(meta));
}

/** All that a witness takes from a snapshot's dataset: the log's time and the feature level. */
export function takeClock(own: Keyspace, { keyspace, index }: SnapshotMeta): void {
  own.advance(keyspace.clock, index);
  own.timeOffset = keyspace.timeOffset ?? 0;
  own.raiseLevel(keyspace.level ?? FIRST_LEVEL);
}

/** The entry at `index` is a configuration: what is kept for nodes that have left is dropped. */
export function applyConfiguration(
  parts: StateParts,
  configuration: Configuration,
  index: LogIndex,
): void {
  parts.roster.applied(configuration, index);
  // The newest configuration decides who may receive snapshots: the one being applied may be
  // older than a node that is just being sent one.
  parts.snapshots.senders.retain(parts.raft.configuration.members);
  parts.clock.retain(configuration.members);
  parts.outcomes.retain(configuration.members);
  if (configuration.databases !== undefined) parts.keyspace.resize(configuration.databases);
}
