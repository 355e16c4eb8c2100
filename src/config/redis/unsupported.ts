import type { Parameter } from '../parameter.ts';
import {
  because,
  hidden,
  int,
  long,
  no,
  noLongerAccepted,
  oneOf,
  refused,
  text,
  warned,
  yes,
} from './shapes.ts';

/**
 * Parameters that promise behaviour which balsa lacks. A value other than the default is refused. It is only
 * warned of if it changes no reply, or only permits a command that balsa then refuses by itself.
 */
export const UNSUPPORTED_PARAMETERS: readonly Parameter[] = [
  noLongerAccepted(
    yes('replica-read-only|slave-read-only'),
    'followers keep no writes of their own. Set raft.follower-proxy to forward writes to the leader',
  ),
  noLongerAccepted(
    no('cluster-replica-no-failover|cluster-slave-no-failover'),
    'any member can be elected. Move leadership with RAFT.TRANSFER_LEADER',
  ),
  noLongerAccepted(
    yes('replica-announced'),
    'Sentinel replies list every member. Choose replicas in the client',
  ),
  noLongerAccepted(
    no('cluster-allow-reads-when-down'),
    'use READONLY and replica-serve-stale-data',
  ),
  noLongerAccepted(
    yes('replica-ignore-maxmemory|slave-ignore-maxmemory'),
    'only the leader, or a followed source, evicts keys. Set maxmemory there',
  ),
  noLongerAccepted(
    oneOf('cluster-preferred-endpoint-type', 'ip hostname unknown-endpoint'),
    'clients always get an address. Announce one that they can reach, or use the standalone port',
    ['hostname'],
  ),
  ...because('it must be 1, or equal to `databases`, which decides', [
    { ...int('cluster-databases', 1, 1), change: 'launch' },
  ]),
  warned(
    oneOf('oom-score-adj', 'no yes relative absolute'),
    'use OOMScoreAdjust in the systemd unit, or choom',
  ),
  warned(text('server-cpulist|server_cpulist'), 'use CPUAffinity in the systemd unit, or taskset'),
  warned(text('bind-source-addr'), 'set the source address in the routing table'),
  warned(long('socket-mark-id', 0), 'mark packets by port in the firewall'),
  warned(
    text('shutdown-on-sigint', 'default', 'shutdown-flags'),
    'a signal always transfers leadership and syncs the log. Use SHUTDOWN for other options',
  ),
  warned(
    text('shutdown-on-sigterm', 'default', 'shutdown-flags'),
    'a signal always transfers leadership and syncs the log. Use SHUTDOWN for other options',
  ),
  warned(oneOf('enable-protected-configs', 'no yes local'), 'set dir and dbfilename at launch'),
  warned(
    oneOf('enable-module-command', 'no yes local'),
    'balsa loads no modules. Use Lua functions',
  ),
  noLongerAccepted(
    text('locale-collate'),
    'strings compare by their bytes. Sort by locale in the client',
    ['C', 'POSIX', 'C.UTF-8', 'C.utf8'],
  ),
  warned(
    no('hide-user-data-from-log'),
    'a few warnings quote keys or values. Restrict access to the log',
  ),
  noLongerAccepted(no('key-memory-histograms'), 'use MEMORY USAGE'),
  warned(text('cluster-slot-stats-enabled', 'no'), 'use INFO commandstats'),
  refused(oneOf('log-format', 'legacy logfmt json'), 'convert lines in your log collector'),
  refused(
    oneOf('log-timestamp-format', 'legacy iso8601 milliseconds'),
    'convert timestamps in your log collector',
  ),
  refused(no('import-mode'), 'keys always expire. Set their TTLs after the import'),
  refused(int('rdma-port', 0, 0, 65535), 'use port or tls-port'),
  refused(text('unixsocketgroup'), 'put the socket into a setgid directory of that group'),
  refused(
    text('cluster-announce-client-ipv4'),
    'use replica-announce-ip and replica-announce-port',
  ),
  refused(
    text('cluster-announce-client-ipv6'),
    'use replica-announce-ip and replica-announce-port',
  ),
  refused(
    int('cluster-announce-client-port', 0, 0, 65535),
    'use replica-announce-ip and replica-announce-port',
  ),
  refused(int('cluster-announce-client-tls-port', 0, 0, 65535), 'use cluster-announce-tls-port'),
  refused(hidden(no('gopher-enabled')), 'use a Redis client'),
  refused(
    hidden(no('lua-enable-insecure-api|lua-enable-deprecated-api')),
    'rewrite the scripts that need it',
  ),
  {
    ...text('replicaof|slaveof', '', 'source'),
    change: 'launch',
    text: 'Host and port of a balsa, Redis or Valkey server that this cluster [follows](standby.md). Without `raft.peers` it implies `raft.init`.',
  },
];
