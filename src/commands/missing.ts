import type { CommandGroup } from './command.ts';

/** Commands of Redis 7.0 that are missing here, for a common reason. */
export interface Missing {
  readonly group: CommandGroup;
  /** Sub-commands are written `client|pause`; a missing container is listed with all of its own. */
  readonly names: readonly string[];
  /** Begins with `Not yet:` or `Not applicable:`. */
  readonly reason: string;
}

/** The commands of Redis 7.0 that get an error here, and why. */
export const MISSING: readonly Missing[] = [
  {
    group: 'generic',
    names: ['migrate'],
    reason:
      'Not yet: moving keys to another server. `DUMP` there and `RESTORE` here do it by hand.',
  },
  {
    group: 'server',
    names: ['bgrewriteaof'],
    reason:
      'Not applicable: there is no append only file. `BGSAVE` takes a snapshot and compacts the log.',
  },
  {
    group: 'server',
    names: ['psync', 'replconf', 'replicaof', 'slaveof', 'sync'],
    reason: 'Not applicable: nodes follow the leader of their cluster, see `RAFT.CLUSTER`.',
  },
  {
    group: 'server',
    names: ['failover'],
    reason: 'Not applicable: `RAFT.TRANSFER_LEADER` hands leadership over.',
  },
  {
    group: 'server',
    names: ['module|load', 'module|loadex', 'module|unload'],
    reason: 'Not applicable: balsa cannot load native Redis modules.',
  },
  {
    group: 'cluster',
    names: [
      ...['cluster|addslots', 'cluster|addslotsrange', 'cluster|delslots'],
      ...['cluster|delslotsrange', 'cluster|flushslots', 'cluster|setslot'],
    ],
    reason: 'Not applicable: a cluster is one shard, which has all slots.',
  },
  {
    group: 'cluster',
    names: [
      ...['cluster|bumpepoch', 'cluster|count-failure-reports', 'cluster|saveconfig'],
      'cluster|set-config-epoch',
    ],
    reason: 'Not applicable: nodes agree by Raft, without epochs and reports of failures.',
  },
];

const REASONS: ReadonlyMap<string, string> = new Map([
  ...MISSING.flatMap(({ names, reason }) => names.map((name) => [name, reason] as const)),
  ['sentinel', 'Not on this port: `raft.sentinel-port` opens one for clients that ask Sentinels.'],
]);

/** For somebody who types what a guide to Redis says: what to do instead. Null: nothing is known. */
export function missingReason(name: string): string | null {
  return REASONS.get(name.toLowerCase())?.replaceAll('`', '') ?? null;
}
