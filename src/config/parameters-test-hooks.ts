import { INT32_MAX, type ParameterOf } from './parameter.ts';
import type { Settings } from './settings.ts';

export type TestHook =
  | 'enableAdvanceTime'
  | 'raftLogDelayApply'
  | 'raftLogDisableApply'
  | 'raftSnapshotDelay'
  | 'raftSnapshotFail'
  | 'raftSnapshotDisable'
  | 'raftSnapshotDisableLoad'
  | 'raftMigrationDebug';

/** Parameters for tests. Those of RedisRaft slow down or break a node. */
export const TEST_HOOK_PARAMETERS: { readonly [K in TestHook]: ParameterOf<Settings[K]> } = {
  enableAdvanceTime: {
    name: 'enable-advance-time',
    type: 'bool',
    default: false,
    change: 'launch',
    hidden: true,
    text: 'For tests: the program that has called `start()` may use `advanceTime()`. Clients never can.',
  },
  raftLogDelayApply: {
    name: 'raft.log-delay-apply',
    type: 'int',
    default: 0,
    min: 0,
    max: INT32_MAX,
    unit: 'µs',
    change: 'any-time',
    hidden: true,
    text: 'For tests: pause before each entry is applied.',
  },
  raftLogDisableApply: {
    name: 'raft.log-disable-apply',
    type: 'bool',
    default: false,
    change: 'any-time',
    hidden: true,
    text: 'For tests: entries are not applied.',
  },
  raftSnapshotDelay: {
    name: 'raft.snapshot-delay',
    type: 'int',
    default: 0,
    min: 0,
    max: INT32_MAX,
    unit: 's',
    change: 'any-time',
    hidden: true,
    text: 'For tests: seconds between the start of a snapshot and its first record.',
  },
  raftSnapshotFail: {
    name: 'raft.snapshot-fail',
    type: 'bool',
    default: false,
    change: 'any-time',
    hidden: true,
    text: 'For tests: snapshots fail.',
  },
  raftSnapshotDisable: {
    name: 'raft.snapshot-disable',
    type: 'bool',
    default: false,
    change: 'any-time',
    hidden: true,
    text: 'For tests: no snapshot is taken unless a command asks for it.',
  },
  raftSnapshotDisableLoad: {
    name: 'raft.snapshot-disable-load',
    type: 'bool',
    default: false,
    change: 'any-time',
    hidden: true,
    text: 'For tests: received snapshots are not loaded.',
  },
  raftMigrationDebug: {
    name: 'raft.migration-debug',
    unsupported: 'no faults are injected into MIGRATE. Stop the importing group to try a failure',
    type: 'enum',
    default: 'none',
    values: ['none', 'fail-connect', 'fail-import', 'fail-unlock'],
    change: 'any-time',
    hidden: true,
    text: 'For tests: the step at which MIGRATE fails.',
  },
};
