import { INT32_MAX, type ParameterOf } from './parameter.ts';
import type { ServiceSettings } from './settings.ts';

/** Redis's parameters for running as a system service. */
export const SERVICE_PARAMETERS: { readonly [K in keyof ServiceSettings]: ParameterOf<ServiceSettings[K]> } = {
daemonize: {
name: 'daemonize', type: 'bool', default: false,  change: 'launch', text: 'Run in the background. The command returns once the node accepts connections. Set `logfile` and `pidfile` too. Ignored under `supervised` by systemd.'},
supervised: {
name: 'supervised', type: 'enum', default: 'no', values: ['upstart', 'systemd', 'auto', 'no'], change: 'launch', text: '`systemd` and `auto` report readiness to `NOTIFY_SOCKET` through the `systemd-notify` program. The unit needs `Type=notify` and `NotifyAccess=all`.'},
syslogEnabled: {
name: 'syslog-enabled', type: 'bool', default: false,  change: 'launch', text: 'Also send the log to syslog, through the `logger` program.'},
syslogIdent: {
name: 'syslog-ident', type: 'string', default: 'redis',  change: 'launch', text: 'Program name in syslog.'},
syslogFacility: {
name: 'syslog-facility', type: 'enum', default: 'local0', values: ['user', 'daemon', 'local0', 'local1', 'local2', 'local3', 'local4', 'local5', 'local6', 'local7'], change: 'launch', text: 'Syslog facility.'},
unixsocket: {
name: 'unixsocket', type: 'string', default: '', format: 'path', change: 'launch', text: 'Unix socket for clients, relative to `dir`; empty is none. Set `raft.follower-proxy` too, because redirects name TCP addresses.'},
unixsocketperm: {
name: 'unixsocketperm', type: 'string', default: '0', format: 'permissions', change: 'launch', text: 'Permissions of `unixsocket`, in octal; 0 admits only its owner.'},
save: {
name: 'save', type: 'string', default: '', format: 'save-rules', words: true, change: 'any-time', text: 'Pairs of seconds and changes: take a snapshot once both are reached. Snapshots shorten restarts; the Raft log makes writes durable without them.'},
minReplicasToWrite: {
name: 'min-replicas-to-write', type: 'int', default: 0, alias: 'min-slaves-to-write', min: 0, max: INT32_MAX, change: 'any-time', text: 'A leader with fewer connected followers refuses writes with NOREPLICAS. A write always needs a majority as well.'},
minReplicasMaxLag: {
name: 'min-replicas-max-lag', type: 'int', default: 10, alias: 'min-slaves-max-lag', min: 0, max: INT32_MAX, unit: 's', change: 'any-time', text: 'A follower that is silent for longer does not count for `min-replicas-to-write`; 0 disables that check.'},
replicaAnnounceIp: {
name: 'replica-announce-ip', type: 'string', default: '', alias: 'slave-announce-ip', format: 'host', change: 'any-time', text: 'Host that Sentinel replies and `INFO replication` give for this node. Empty: that of `raft.addr`.'},
replicaAnnouncePort: {
name: 'replica-announce-port', type: 'int', default: 0, alias: 'slave-announce-port', min: 0, max: 65535, change: 'any-time', text: 'Port that they give for this node; 0 is that of `raft.addr`.'},
};
