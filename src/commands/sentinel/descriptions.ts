import { MapReply } from '../../resp/reply.ts';
import { isAlive } from '../cluster/layout.ts';
import type { ClusterNode } from '../local.ts';
import type { Watched } from './watch.ts';

/** Sentinel measures these; here the nodes watch each other in another way. */
const PINGS: readonly (readonly [string, string])[] = [
  ['link-pending-commands', '0'],
  ['link-refcount', '1'],
  ['last-ping-sent', '0'],
  ['last-ok-ping-reply', '0'],
  ['last-ping-reply', '0'],
];

type Pair = readonly [string, string];

/** Fields and values are texts, as Sentinel has them. */
function describe(
  name: string,
  { host, port, name: id }: ClusterNode,
  flags: string,
  more: readonly Pair[],
): MapReply {
  const where: readonly Pair[] = [
    ['name', name],
    ['ip', host],
    ['port', String(port)],
    ['runid', id],
    ['flags', flags],
  ];
  return new MapReply([...where, ...PINGS, ...more]);
}

export function describeMaster(
  name: string,
  { master, isDown, replicas, others }: Watched,
  { patienceMs, epoch }: { readonly patienceMs: number; readonly epoch: number },
): MapReply {
  const voters = replicas.filter(({ isReader }) => !isReader).length + 1;
  return describe(name, master, isDown ? 's_down,o_down,master' : 'master', [
    ['down-after-milliseconds', String(patienceMs)],
    ['info-refresh', '0'],
    ['role-reported', 'master'],
    ['role-reported-time', '0'],
    ['config-epoch', String(epoch)],
    ['num-slaves', String(replicas.length)],
    ['num-other-sentinels', String(others.length)],
    ['quorum', String(Math.floor(voters / 2) + 1)],
    ['failover-timeout', String(patienceMs)],
    ['parallel-syncs', String(replicas.length)],
  ]);
}

export function describeReplica(replica: ClusterNode, { master, isDown }: Watched): MapReply {
  const flags = isAlive(replica) ? 'slave' : 's_down,slave,disconnected';
  return describe(`${replica.host}:${replica.port}`, replica, flags, [
    ['role-reported', 'slave'],
    ['master-link-down-time', '0'],
    ['master-link-status', isDown ? 'err' : 'ok'],
    ['master-host', master.host],
    ['master-port', String(master.port)],
    ['slave-priority', replica.isReader ? '0' : '100'],
    ['slave-repl-offset', '0'],
    ['replica-announced', '1'],
  ]);
}

export function describeSentinel(other: ClusterNode): MapReply {
  const flags = isAlive(other) ? 'sentinel' : 's_down,sentinel,disconnected';
  return describe(other.name, { ...other, port: other.sentinelPort }, flags, [
    ['last-hello-message', '0'],
    ['voted-leader', '?'],
    ['voted-leader-epoch', '0'],
  ]);
}
