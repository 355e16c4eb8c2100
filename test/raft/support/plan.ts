import { Prng } from '../../../src/base/prng.ts';
import type { RaftOptions } from '../../../src/raft/setup.ts';
import type { NetworkOptions } from './network.ts';
import type { ClusterOptions, SnapshotOptions } from './sim-node.ts';

/** What can happen to a cluster: methods of `Chaos`. */
export type Action =
  | 'propose'
  | 'read'
  | 'crash'
  | 'crashAll'
  | 'partition'
  | 'cutOneWay'
  | 'break'
  | 'slowDisk'
  | 'pause'
  | 'addLearner'
  | 'remove'
  | 'transfer'
  | 'campaign'
  | 'checkpoint';

/** A run as the seed determines it: a selection of faults and sizes, never all at once. */
export interface Plan {
  readonly cluster: ClusterOptions & {
    readonly raft: RaftOptions;
    readonly network: NetworkOptions;
    readonly diskDelay: readonly [number, number];
    readonly turnDelay: readonly [number, number];
  };
  readonly actions: readonly (readonly [weight: number, action: Action])[];
  /** How snapshots are sent after the repair. */
  readonly calmSnapshots: SnapshotOptions;
  readonly duration: number;
  /** Mean milliseconds between two actions. */
  readonly pace: number;
}

export function makePlan(seed: number, random: Prng): Plan {
  // Of their own, so that the rest of a seed's plan stays as it was without them.
  const clocks = new Prng(seed, 4);
  const electionTimeout = 50 + random.below(100);
  const far = random.chance(0.3);
  const voters = random.chance(0.1) ? 1 + random.below(2) : 3 + random.below(3);
  const actions: [number, Action][] = [
    [10, 'propose'],
    [4, 'read'],
  ];
  const faults: [number, Action][] = [
    [1.5, 'crash'],
    [0.2, 'crashAll'],
    [0.8, 'partition'],
    [1, 'cutOneWay'],
    [2, 'break'],
    [0.7, 'slowDisk'],
    [0.7, 'pause'],
    [0.5, 'addLearner'],
    [0.7, 'remove'],
    [0.5, 'transfer'],
    [0.3, 'campaign'],
    [3, 'checkpoint'],
  ];
  for (const [weight, action] of faults) {
    if (random.chance(0.6)) actions.push([weight * (0.5 + random.float()), action]);
  }
  return {
    cluster: {
      seed,
      voters,
      ...followerHabits(seed),
      raft: {
        electionTimeout,
        heartbeatInterval: Math.floor(electionTimeout / (3 + random.below(3))),
        maxInflightAppends: 1 + random.below(5),
        maxAppendBytes: 1 + random.below(4),
        leases: clocks.chance(0.5),
        gathers: seed % 2 === 0,
        mayForget: false,
      },
      network: {
        delay: far ? [1, electionTimeout / 6] : [0.1, 2],
        detection: [0, electionTimeout * (random.chance(0.5) ? 0.1 : 1)],
        reconnect: [1, electionTimeout / 2],
        pairs: random.chance(0.4),
        copiesHeartbeats: seed % 7 === 3,
        strays: random.chance(0.3) ? 0.3 : 0,
      },
      diskDelay: random.chance(0.3) ? [0.5, electionTimeout / 4] : [0.1, 3],
      turnDelay: random.chance(0.5) ? [0, 0.5] : [0, 5],
      snapshots: makeSnapshots(electionTimeout, random),
      drift: clocks.chance(0.5) ? 0.04 : 0,
    },
    actions,
    calmSnapshots: calmSnapshots(electionTimeout),
    duration: electionTimeout * (20 + random.below(40)),
    pace: 2 + random.float() * 8,
  };
}

function makeSnapshots(timeout: number, random: Prng): SnapshotOptions {
  const isSlow = random.chance(0.5);
  return {
    writeTime: [0.1, random.chance(0.5) ? 3 : timeout],
    transferTime: [0.1, isSlow ? 4 * timeout : timeout / 4],
    loadTime: [0, random.chance(0.3) ? 3 * timeout : timeout / 4],
    patience: (isSlow ? 8 : 3) * timeout,
    loss: random.chance(0.5) ? random.float() * 0.4 : 0,
    duplicates: random.chance(0.5) ? random.float() * 0.5 : 0,
    falseReports: random.chance(0.5) ? 0.5 : 0,
    failures: random.chance(0.5) ? 0.2 : 0,
  };
}

function calmSnapshots(timeout: number): SnapshotOptions {
  return {
    writeTime: [0.1, 3],
    transferTime: [0.1, 5],
    loadTime: [0, timeout / 4],
    patience: 5 * timeout,
    loss: 0,
    duplicates: 0,
    falseReports: 0,
    failures: 0,
  };
}

function followerHabits(seed: number): { awaitsCommits: boolean; replays: boolean } {
  return { awaitsCommits: seed % 5 < 2, replays: seed % 7 < 2 };
}
