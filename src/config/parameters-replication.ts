import { INT32_MAX, INT64_MAX, type ParameterOf } from './parameter.ts';
import type { ReplicationSettings } from './settings.ts';

/** For replicas: servers and tools that follow a node with PSYNC. */
export const REPLICATION_PARAMETERS: {
  readonly [K in keyof ReplicationSettings]: ParameterOf<ReplicationSettings[K]>;
} = {
  replBacklogSize: {
    name: 'repl-backlog-size',
    type: 'memory',
    default: 67108864,
    min: 1,
    max: INT64_MAX,
    change: 'any-time',
    text: 'Bytes of the replication stream that this node keeps, so that a replica can continue without a full synchronization. Taken only while the cluster has or recently had a replica.',
  },
  replBacklogTtl: {
    name: 'repl-backlog-ttl',
    type: 'int',
    default: 3600,
    min: 0,
    max: INT64_MAX,
    unit: 's',
    change: 'any-time',
    text: 'Time without a replica on any node after which the leader ends the replication stream, and all nodes free their backlogs; 0: never.',
  },
  replPingReplicaPeriod: {
    name: 'repl-ping-replica-period',
    alias: 'repl-ping-slave-period',
    type: 'int',
    default: 10,
    min: 1,
    max: INT32_MAX,
    unit: 's',
    change: 'any-time',
    text: 'Longest time between two PINGs to the replicas of this node. Each costs a log entry.',
  },
  replTimeout: {
    name: 'repl-timeout',
    type: 'int',
    default: 60,
    min: 1,
    max: INT32_MAX,
    unit: 's',
    change: 'any-time',
    text: 'Silence after which a replication link is closed.',
  },
  replicaPriority: {
    name: 'replica-priority',
    alias: 'slave-priority',
    type: 'int',
    default: 100,
    min: 0,
    max: INT32_MAX,
    change: 'any-time',
    text: 'Redis Sentinels promote the replica with the lowest number, and never one with 0. Only a lone replica of a lone balsa server reports it; other nodes report 0.',
  },
  replicaSearchIndexes: {
    name: 'replica-search-indexes',
    type: 'bool',
    default: true,
    change: 'any-time',
    text: 'Take the search indexes of a followed server, and of the files that a new cluster starts with. With `no`, an index that balsa lacks is no obstacle, and you create the indexes yourself. Set it on all nodes.',
  },
  replicaFieldTtls: {
    name: 'replica-field-ttls',
    type: 'bool',
    default: false,
    change: 'any-time',
    text: 'Send TTLs of hash fields to replicas that do not show that they have them. Set it for Redis 7.4, whose handshake is that of 7.0.',
  },
};
