import { Prng } from '../../../src/base/prng.ts';
import { type Command, Dataset } from '../../redis-files/fixture.ts';
import { SEED } from '../../support/seed.ts';
import type { SimVolume } from '../disks/bound/sim-volume.ts';
import { askNode, diskCluster, leaderOf } from '../disks/disk-fixture.ts';
import { pass } from '../scene.ts';
import type { SimCluster } from '../sim-cluster.ts';

export const CAPACITY = 8_000_000;
export const RESERVE: number = 0.4 * CAPACITY;
export const KEYS_PER_MB = 50;

const random = new Prng(1, 1);
/** It cannot be compressed. */
export const VALUE: string = Buffer.from(
  Array.from({ length: 1_000_000 / KEYS_PER_MB }, () => random.below(256)),
).latin1Slice();

export function sets(megabytes: number, key = (i: number): string => `key${i}`): Command[] {
  return Array.from({ length: megabytes * KEYS_PER_MB }, (_, i) => ['SET', key(i), VALUE]);
}

export function rdbOf(megabytes: number): Buffer {
  return new Dataset(sets(megabytes)).rdb();
}

export interface OnSmallVolume {
  readonly cluster: SimCluster;
  readonly volume: SimVolume;
  ask(...words: string[]): string;
  logged(pattern: RegExp): number;
  /** Lets time pass. Returns the least that was free or ballast meanwhile. */
  leastAvailable(milliseconds: number): number;
}

/** A cluster of one. */
export function onSmallVolume(...options: string[]): OnSmallVolume {
  const { cluster, simulation, lines } = diskCluster(SEED, 1, options);
  const { volume } = cluster.node(0).machine.disk;
  volume.capacity = CAPACITY;
  pass(cluster, 300);
  const leastAvailable = (milliseconds: number): number => {
    const end = simulation.now + milliseconds;
    let least = Number.POSITIVE_INFINITY;
    const hasEnded = (): boolean => {
      const ballast = cluster.node(0).server?.node.replica?.snapshots.reserve.ballast.bytes ?? 0;
      least = Math.min(least, volume.free + ballast);
      return simulation.now >= end;
    };
    cluster.until('the time has passed', hasEnded, 2 * milliseconds);
    return least;
  };
  return {
    cluster,
    volume,
    ask: (...words) => askNode(cluster, leaderOf(cluster), words),
    logged: (pattern) => lines.filter(({ line }) => pattern.test(line)).length,
    leastAvailable,
  };
}
