/**
 * Subcommands that level 2 adds. At level 1 they are unknown, also to scripts and in ACL
 * rules, as they are on the nodes that run balsa 0.1.
 */
export const ADDED_AT_LEVEL_2: ReadonlySet<string> = new Set([
  ...['cluster|myshardid', 'cluster|addslots', 'cluster|addslotsrange', 'cluster|setslot'],
  ...['cluster|migrateslots', 'cluster|getslotmigrations', 'cluster|cancelslotmigrations'],
  ...['cluster|saveconfig', 'cluster|set-config-epoch', 'cluster|delslots', 'cluster|bumpepoch'],
]);

/** Top-level commands that level 2 adds. They are answered by one node, so only scripts must not see them. */
export const LOCAL_SINCE_LEVEL_2: ReadonlySet<string> = new Set([
  ...['bgrewriteaof', 'raft.export', 'raft.load', 'replconf', 'sync'],
  ...['failover', 'psync', 'replicaof', 'slaveof'],
  ...['migrate', 'raft.import', 'raft.scan', 'raft.shardgroup', 'raft.slots'],
]);
