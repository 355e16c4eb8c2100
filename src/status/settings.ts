/**
 * Finds settings that should agree and do not. Anybody who may read a node's status sees these values, so
 * a secret may be listed only in {@link COMPARED_PASSWORDS}.
 */
import { listText, type Problem, problem, shortId } from './problems.ts';
import type { NodeStatus } from './types.ts';

/** Its value is the usual names of the renamed commands. The new names are secrets. */
export const RENAMED = 'rename-command';

/** With different values, a client's result depends on its node, on the leader or on the key's slot. */
const OF_CLUSTER: readonly string[] = [
  ...['maxmemory-policy', 'maxmemory-samples', 'lfu-log-factor', 'lfu-decay-time'],
  ...['databases', 'notify-keyspace-events', 'acl-pubsub-default', 'timeout', RENAMED],
  ...['proto-max-bulk-len', 'client-query-buffer-limit', 'client-output-buffer-limit'],
  ...['hash-max-listpack-entries', 'hash-max-listpack-value', 'list-max-listpack-size'],
  ...['set-max-intset-entries', 'set-max-listpack-entries', 'set-max-listpack-value'],
  ...['zset-max-listpack-entries', 'zset-max-listpack-value', 'hll-sparse-max-bytes'],
  ...['bf-error-rate', 'bf-initial-size', 'bf-expansion-factor'],
  ...['json.max-path-limit', 'json.max-document-size'],
  ...['stream-node-max-entries', 'stream-node-max-bytes', 'stop-writes-on-bgsave-error'],
  ...['stream-idmp-duration', 'stream-idmp-maxsize'],
  ...['raft.quorum-reads', 'raft.pubsub', 'raft.max-feature-level'],
];

/** Groups may differ in these, as they may in size and network. */
const OF_GROUP: readonly string[] = [
  ...['maxmemory', 'min-replicas-to-write', 'min-replicas-max-lag', 'replica-serve-stale-data'],
  ...['replica-field-ttls', 'raft.follower-proxy', 'raft.election-timeout', 'raft.request-timeout'],
  'raft.leader-zone',
];

export const COMPARED_SETTINGS: readonly string[] = [...OF_CLUSTER, ...OF_GROUP];

/** Their values are fingerprints under a group's own secret, so only its members can be compared. */
export const COMPARED_PASSWORDS: readonly string[] = ['requirepass', 'raft.cluster-password'];

/** Who has which value. Witnesses, and nodes of release 0.2, report none. */
type Holding = readonly [holder: string, value: string | undefined];

export function differencesInGroup(reports: readonly NodeStatus[]): Problem[] {
  return [...COMPARED_SETTINGS, ...COMPARED_PASSWORDS].flatMap((name) => {
    const values = reports.map(
      ({ server, settings }): Holding => [server.address, settings?.[name]],
    );
    return difference(name, 'nodes', values);
  });
}

/** A group whose members disagree is left out: that is a problem of its own. */
export function differencesBetweenGroups(groups: readonly (readonly NodeStatus[])[]): Problem[] {
  return OF_CLUSTER.flatMap((name) => {
    const values = groups.map((reports): Holding => {
      const [value, ...others] = new Set(reports.flatMap(({ settings }) => settings?.[name] ?? []));
      return [shortId(reports[0]?.raft.groupId ?? ''), others.length === 0 ? value : undefined];
    });
    return difference(name, 'groups', values);
  });
}

function difference(name: string, between: string, holdings: readonly Holding[]): Problem[] {
  const values = new Set(holdings.flatMap(([, value]) => value ?? []));
  if (values.size < 2) return [];
  const parts = [...values].sort().map((value) => {
    const holders = holdings.filter((one) => one[1] === value).map(([holder]) => holder);
    return `${JSON.stringify(value)} on ${listText(holders.sort())}`;
  });
  const text = `${name} differs between ${between}: ${parts.join('; ')}. Set one value on all nodes`;
  return [problem('settings-differ', text)];
}
