/** Which parameters a gateway has, which it takes from its cluster, and which it refuses. */
import type { Config } from '../config.ts';
import { PARAMETERS_BY_SETTING } from '../parameters.ts';

/** These describe the gateway's own process, whatever the nodes have. */
const OWN =
  /^(gateway|port|bind|tcp-backlog|tls-.*|unixsocket.*|http-.*|requirepass|master(user|auth)|logfile|pidfile|daemonize|supervised|syslog-.*|dir|availability-zone|raft\.tls-enabled)$/;

/** A gateway has the cluster's values of these, unless it was started with its own. */
export const FROM_CLUSTER: readonly string[] = [
  'maxclients',
  'maxmemory-clients',
  'timeout',
  'tcp-keepalive',
  'shutdown-timeout',
  'loglevel',
  'proto-max-bulk-len',
  'client-query-buffer-limit',
  'client-output-buffer-limit',
  'slowlog-log-slower-than',
  'slowlog-max-len',
  'slowlog-entry-max-argc',
  'slowlog-entry-max-string-len',
  'commandlog-request-larger-than',
  'commandlog-large-request-max-len',
  'commandlog-reply-larger-than',
  'commandlog-large-reply-max-len',
  'latency-monitor-threshold',
  'latency-tracking',
  'latency-tracking-info-percentiles',
  'acllog-max-len',
  'enable-debug-command',
  'search-cursor-max-idle',
  'search-index-cursor-limit',
  'raft.election-timeout',
  'raft.election-hold',
  'raft.proxy-response-timeout',
];

/** Whoever sets one of these expects a protection or a role that a gateway would not give. */
const REFUSED: ReadonlyMap<RegExp, string> = new Map([
  [
    /^raft\.cluster-(password|secret|user)$/,
    'it would let this machine act as a node. Log in as an ACL user, with masteruser and masterauth',
  ],
  [/^(aclfile|ldap\..*)$/, "a gateway enforces the cluster's users. Set it on the nodes"],
  [
    /^(raft\.(peers|init|witness|reader|id|sharding|sentinel-port|standalone-port)|cluster-enabled)$/,
    'a gateway is no node. Remove one of the two',
  ],
]);

export function isOwnOfGateway(name: string): boolean {
  return OWN.test(name.toLowerCase());
}

export function isUsedByGateway(name: string): boolean {
  // A gateway is like a standalone server anyway.
  return name === 'standalone' || isOwnOfGateway(name) || FROM_CLUSTER.includes(name);
}

function chosenNames(config: Config): string[] {
  const changed = Object.values(PARAMETERS_BY_SETTING).filter((each) => config.differs(each));
  return changed.map(({ name }) => name);
}

/** Returns why a gateway cannot start with this configuration. */
export function gatewayProblems(config: Config): string[] {
  const problems = chosenNames(config).flatMap((name) =>
    [...REFUSED]
      .filter(([names]) => names.test(name))
      .map(([, why]) => `gateway and ${name} exclude each other: ${why}`),
  );
  if (config.userLines.length > 0)
    problems.push(
      "gateway and user exclude each other: a gateway enforces the cluster's users. Define them on the nodes",
    );
  if (config.get(['replicaof'])[0]?.[1] !== '')
    problems.push(
      'gateway and replicaof exclude each other: a gateway has no data. Remove one of the two',
    );
  return problems;
}

/** Lists the parameters that have been given a value, although only a node uses them. */
export function unusedByGateway(config: Config): string[] {
  const isRefused = (name: string): boolean => [...REFUSED.keys()].some((one) => one.test(name));
  return chosenNames(config)
    .filter((name) => !isUsedByGateway(name) && !isRefused(name))
    .filter((name) => !(name === 'protected-mode' && config.settings.protectedMode));
}

/** Returns a log line for each of them, or only for those among `names`. */
export function gatewayWarnings(config: Config, names?: readonly string[]): string[] {
  return unusedByGateway(config)
    .filter((name) => names?.includes(name) !== false)
    .map((name) => `${name} has no effect on a gateway. Remove it, or set it on the nodes`);
}
