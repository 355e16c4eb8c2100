import { followState } from '../../../src/commands/follow/state.ts';
import type { Command } from '../../redis-files/fixture.ts';
import { pipeline, type Scene, scene } from '../scene.ts';
import { FakeSource } from './fake-source.ts';

export interface Followed extends Scene {
  readonly source: FakeSource;
  /** Replies over a new connection to any node. */
  ask(...commands: Command[]): unknown[];
  caughtUp(): void;
  info(): string;
}

/** Three nodes with the key `old`, which were just told to follow a simulated Redis. */
export function following(
  seed: number,
  prepare: (source: FakeSource) => void = () => {},
  options: string[] = [],
): Followed {
  const made = scene(seed, options);
  const { cluster } = made;
  const source = new FakeSource(cluster.simulation);
  prepare(source);
  cluster.ask(made.direct, ['SET', 'old', 'data']);
  cluster.ask(made.relayed, ['REPLICAOF', source.host, '6379']);
  const ask = (...commands: Command[]): unknown[] => {
    cluster.until(
      'a node leads',
      () => cluster.leader()?.server?.node.replica?.servesReads === true,
    );
    return pipeline(
      cluster,
      cluster.client([(cluster.leader() ?? made.leader).address]),
      ...commands,
    );
  };
  const caughtUp = (): void => {
    const offset = (): number | undefined => {
      const keyspace = cluster.leader()?.server?.node.replica?.keyspace;
      return keyspace && followState(keyspace)?.position?.offset;
    };
    cluster.until(
      'it has caught up',
      () => offset() === source.offset && source.acknowledged === source.offset,
      600_000,
    );
  };
  return { ...made, source, ask, caughtUp, info: () => String(ask(['INFO', 'replication'])[0]) };
}
