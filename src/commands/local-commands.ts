import { acl } from './acl/acl-commands.ts';
import { cluster } from './cluster/cluster.ts';
import type { Command } from './command.ts';
import { connectionCommands } from './connection/connection-commands.ts';
import { externalCommands } from './external/commands.ts';
import { psync, replconf } from './feed/psync.ts';
import { replicaof, slaveof } from './follow/replicaof.ts';
import { raftExport } from './load/raft-export.ts';
import { raftLoad } from './load/raft-load.ts';
import { sync } from './load/sync.ts';
import { migrate } from './migrate/migrate.ts';
import { pubsub } from './pubsub/pubsub.ts';
import { subscriptionCommands } from './pubsub/subscribe.ts';
import { raftBackup } from './raft/backup.ts';
import { raftCluster } from './raft/cluster.ts';
import { raftDebug } from './raft/debug.ts';
import { raft } from './raft/explicit.ts';
import { raftGateway } from './raft/gateway.ts';
import { raftTimeoutNow, raftTransferLeader } from './raft/leadership.ts';
import { raftConfig, raftInfo } from './raft/legacy.ts';
import { raftNode } from './raft/node.ts';
import { raftNodeShutdown } from './raft/node-shutdown.ts';
import { raftPassword } from './raft/password.ts';
import { raftPeer } from './raft/peer.ts';
import { raftRejectRandomCommand, raftSortReply } from './raft/sort-reply.ts';
import { ftConfig } from './search/config-commands.ts';
import { ftCursor } from './search/cursor-commands.ts';
import { commandlog, slowlog } from './server/command-logs.ts';
import { config } from './server/config.ts';
import { debug } from './server/debug.ts';
import { failover } from './server/failover.ts';
import { info } from './server/info.ts';
import { latency } from './server/latency.ts';
import { lolwut } from './server/lolwut.ts';
import { module } from './server/module.ts';
import { monitor } from './server/monitor.ts';
import { role } from './server/role.ts';
import { bgrewriteaof, bgsave, lastsave, save } from './server/save.ts';
import { shutdown } from './server/shutdown.ts';
import { time } from './server/time.ts';
import { raftSlots } from './slots/raft-slots.ts';
import { discard, exec, multi, unwatch, watch } from './transactions/multi.ts';

const transactionCommands: readonly Command[] = [discard, exec, multi, unwatch, watch];

const serverCommands: readonly Command[] = [
  acl,
  bgrewriteaof,
  bgsave,
  config,
  debug,
  failover,
  info,
  lastsave,
  latency,
  lolwut,
  module,
  monitor,
  psync,
  replconf,
  replicaof,
  role,
  save,
  shutdown,
  slaveof,
  slowlog,
  commandlog,
  sync,
  time,
];

const raftCommands: readonly Command[] = [
  raft,
  raftRejectRandomCommand,
  raftSortReply,
  raftBackup,
  raftCluster,
  raftConfig,
  raftDebug,
  raftExport,
  raftInfo,
  raftLoad,
  raftNode,
  raftNodeShutdown,
  raftPassword,
  raftPeer,
  raftSlots,
  raftGateway,
  raftTimeoutNow,
  raftTransferLeader,
];

/**
 * The commands about a connection or a node, by family, except COMMAND, which is about the table of
 * all commands.
 */
export const localCommands: readonly Command[] = [
  ...connectionCommands,
  ...transactionCommands,
  ...serverCommands,
  ...subscriptionCommands,
  pubsub,
  cluster,
  migrate,
  ftConfig,
  ftCursor,
  ...raftCommands,
  ...externalCommands,
];
