import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Coverage, WantedScope } from '../../../commands/feed/local-replicas.ts';
import type { Replica } from '../../../replica/replica.ts';
import { seizedSlots } from '../../../slots/directory.ts';
import { SLOTS } from '../../../slots/key-slot.ts';
import { ALL_SLOTS, countSlots, normalized } from '../../../slots/ranges.ts';
import { type SlotState, served } from '../../../slots/state.ts';

/** Of the groups that identify a cluster. */
const MAX_IDS = 64;

/** What this node can give a consumer with this wish. */
export function coverageFor({ keyspace, clusterId }: Replica, wanted: WantedScope): Coverage {
  const { slots, formerSlots, level } = keyspace;
  const map = (slots ?? formerSlots)?.state;
  const known = map?.groups ?? [];
  const seized = map === undefined ? 0 : seizedSlots(map);
  const ids = (status: string): string[] =>
    known.filter((one) => one.status === status).map(({ id }) => id);
  const all = new Set([slots?.state.self ?? clusterId, ...ids('active'), ...ids('forgotten')]);
  const groups = [...all].slice(0, MAX_IDS);
  const clusters = clustersOf(slots?.state, clusterId);
  const whole: Coverage = { scope: 'cluster', slots: ALL_SLOTS, groups, seized, clusters };
  if (slots === null) return wanted === 'group' ? { ...whole, scope: 'group' } : whole;
  const { ranges, self, external } = slots.state;
  // Such a group may be one of several that were never linked.
  const isUnlinked = countSlots(ranges) < SLOTS && ranges.every(({ group }) => group === self);
  if (wanted === 'cluster' && level >= FOURTH_LEVEL && external === undefined && !isUnlinked)
    return whole;
  return { scope: 'group', slots: normalized(served(slots.state)), groups };
}

function clustersOf(map: SlotState | undefined, own: string): Coverage['clusters'] {
  const clusters = new Map<string, string>();
  for (const { id, status, cluster } of map?.groups ?? [])
    if (status === 'active' && cluster !== undefined) clusters.set(id, cluster);
  return [...clusters.set(map?.self ?? own, own)].sort();
}

/** The first group that another Raft cluster runs than before, so that it may lack writes which it had. */
export function restoredGroup(
  before: Coverage['clusters'],
  after: Coverage['clusters'] = [],
): string | undefined {
  const known = new Map(before);
  return after.find(([group, cluster]) => (known.get(group) ?? cluster) !== cluster)?.[0];
}

/** The addresses of the other groups' nodes. */
export function otherNodes({ keyspace: { slots } }: Replica, isSecure: boolean): string[] {
  return (slots?.state.groups ?? [])
    .filter(({ id, status }) => status === 'active' && id !== slots?.state.self)
    .flatMap(({ nodes }) => nodes)
    .map(({ host, port, tlsPort = port }) => `${host}:${isSecure ? tlsPort : port}`)
    .sort();
}
