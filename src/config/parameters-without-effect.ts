import type { BoolParameter, Parameter, StringParameter } from './parameter.ts';

/**
 * Parameters of Redis that would weaken balsa's guarantees, or that an operator must not believe to
 * be in force: any value but the harmless one is refused, with the reason.
 */
export const REFUSED_PARAMETERS: readonly Parameter[] = [
  onlyNo('cluster-enabled', 'Redis Cluster', 'balsa forms clusters of its own: use RAFT.CLUSTER'),
  onlyNo(
    'daemonize',
    'Going to the background',
    'balsa stays in the foreground: start it with systemd, nohup or a container',
  ),
  // In Redis this is only a directive; CONFIG GET does not list it.
  {
    ...onlyEmpty(
      'rename-command',
      'Other names for commands',
      'balsa does not rename commands: take them from users with ACL SETUSER (`-flushall`, `-@dangerous`)',
    ),
    hidden: true,
  },
  nobody('replicaof'),
  nobody('slaveof'),
];

function onlyNo(name: string, subject: string, reason: string): BoolParameter {
  return {
    name,
    type: 'bool',
    default: false,
    change: 'launch',
    only: { value: false, reason },
    text: `${subject}; only \`no\`.`,
  };
}

function onlyEmpty(name: string, subject: string, reason: string): StringParameter {
  return {
    name,
    type: 'string',
    default: '',
    words: true,
    change: 'launch',
    only: { value: '', reason },
    text: `${subject}; only empty.`,
  };
}

function nobody(name: string): StringParameter {
  return {
    name,
    type: 'string',
    default: '',
    words: true,
    format: 'nobody',
    change: 'launch',
    text: 'Redis replication; only `no one`.',
  };
}

/** Why the parameters of a group have no effect, each with the value that CONFIG GET shows. */
const IGNORED: readonly (readonly [reason: string, defaults: Readonly<Record<string, string>>])[] =
  [
    [
      'the Raft log and its checkpoints keep the data',
      {
        save: '',
        appendonly: 'no',
        appendfilename: 'appendonly.aof',
        appenddirname: 'appendonlydir',
        appendfsync: 'everysec',
        'no-appendfsync-on-rewrite': 'no',
        'auto-aof-rewrite-percentage': '100',
        'auto-aof-rewrite-min-size': '67108864',
        'aof-load-truncated': 'yes',
        'aof-use-rdb-preamble': 'yes',
        'aof-timestamp-enabled': 'no',
        'aof-rewrite-incremental-fsync': 'yes',
        'rdb-save-incremental-fsync': 'yes',
        rdbcompression: 'yes',
        rdbchecksum: 'yes',
        'rdb-del-sync-files': 'no',
        'sanitize-dump-payload': 'no',
        'stop-writes-on-bgsave-error': 'yes',
      },
    ],
    [
      'nodes follow their leader through the Raft log',
      {
        'repl-diskless-sync': 'yes',
        'repl-diskless-sync-delay': '5',
        'repl-diskless-sync-max-replicas': '0',
        'repl-diskless-load': 'disabled',
        'repl-ping-replica-period': '10',
        'repl-ping-slave-period': '10',
        'repl-timeout': '60',
        'repl-disable-tcp-nodelay': 'no',
        'repl-backlog-size': '1048576',
        'repl-backlog-ttl': '3600',
        'slave-serve-stale-data': 'yes',
        'replica-read-only': 'yes',
        'slave-read-only': 'yes',
        'replica-priority': '100',
        'slave-priority': '100',
        'replica-announced': 'yes',
        'replica-announce-ip': '',
        'slave-announce-ip': '',
        'replica-announce-port': '0',
        'slave-announce-port': '0',
        'replica-ignore-maxmemory': 'yes',
        'slave-ignore-maxmemory': 'yes',
        'replica-lazy-flush': 'no',
        'slave-lazy-flush': 'no',
        'min-replicas-to-write': '0',
        'min-slaves-to-write': '0',
        'min-replicas-max-lag': '10',
        'min-slaves-max-lag': '10',
      },
    ],
    [
      'balsa forms clusters of its own',
      {
        'cluster-config-file': 'nodes.conf',
        'cluster-node-timeout': '15000',
        'cluster-port': '0',
        'cluster-announce-bus-port': '0',
        'cluster-announce-human-nodename': '',
        'cluster-preferred-endpoint-type': 'ip',
        'cluster-require-full-coverage': 'yes',
        'cluster-migration-barrier': '1',
        'cluster-allow-replica-migration': 'yes',
        'cluster-replica-validity-factor': '10',
        'cluster-replica-no-failover': 'no',
        'cluster-allow-reads-when-down': 'no',
        'cluster-allow-pubsubshard-when-down': 'yes',
        'cluster-link-sendbuf-limit': '0',
      },
    ],
    [
      'tickets resume a session, so that the server keeps none',
      { 'tls-session-cache-size': '20480' },
    ],
    [
      'how values are kept is fixed, so that all nodes agree',
      {
        'list-max-listpack-size': '-2',
        'list-max-ziplist-size': '-2',
        'list-compress-depth': '0',
        activerehashing: 'yes',
        activedefrag: 'no',
        'jemalloc-bg-thread': 'yes',
      },
    ],
    [
      'keys are evicted and expire through the Raft log',
      {
        'maxmemory-eviction-tenacity': '10',
        'active-expire-effort': '1',
        'lazyfree-lazy-eviction': 'no',
        'lazyfree-lazy-expire': 'no',
        'lazyfree-lazy-server-del': 'no',
        'lazyfree-lazy-user-del': 'no',
        'lazyfree-lazy-user-flush': 'no',
      },
    ],
    [
      'a script is stopped after a number of steps that is the same on every node',
      { 'lua-time-limit': '5000', 'busy-reply-threshold': '5000' },
    ],
    [
      'balsa has no use for it',
      {
        'io-threads': '1',
        'io-threads-do-reads': 'no',
        hz: '10',
        'dynamic-hz': 'yes',
        supervised: 'no',
        'always-show-logo': 'no',
        'set-proc-title': 'yes',
        'proc-title-template': '{title} {listen-addr} {server-mode}',
        'crash-log-enabled': 'yes',
        'crash-memcheck-enabled': 'yes',
        'disable-thp': 'yes',
        'oom-score-adj': 'no',
        'oom-score-adj-values': '0 200 800',
        'syslog-enabled': 'no',
        'syslog-ident': 'redis',
        'syslog-facility': 'local0',
        unixsocket: '',
        unixsocketperm: '0',
        'bind-source-addr': '',
        'socket-mark-id': '0',
        'shutdown-on-sigint': 'default',
        'shutdown-on-sigterm': 'default',
        'enable-protected-configs': 'no',
        'enable-module-command': 'no',
        'ignore-warnings': '',
        'propagation-error-behavior': 'ignore',
        server_cpulist: '',
        bio_cpulist: '',
        aof_rewrite_cpulist: '',
        bgsave_cpulist: '',
        'locale-collate': '',
      },
    ],
  ];

/** Parameters of Redis that are accepted so that its configuration files work, but have no effect. */
export const IGNORED_PARAMETERS: readonly StringParameter[] = IGNORED.flatMap(
  ([reason, defaults]) =>
    Object.entries(defaults).map(([name, value]) => ignored(name, value, reason)),
);

function ignored(name: string, value: string, reason: string): StringParameter {
  const secret = name.endsWith('-pass');
  return {
    name,
    type: 'string',
    default: value,
    words: true,
    change: 'any-time',
    ...(secret ? { sensitive: true } : {}),
    ignored: reason,
    text: `No effect: ${reason}.`,
  };
}
