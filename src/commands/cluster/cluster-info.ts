import { isError, VerbatimReply } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { countSlots } from '../../slots/ranges.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { clusterLayout, type Layout, layoutOf, type Shard } from './layout.ts';

export const clusterInfo: LocalCommand = {
  kind: 'local',
  name: 'cluster|info',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'cluster',
  since: '3.0.0',
  summary: 'Returns the state of the cluster and of its Raft log.',
  complexity: 'O(1)',
  syntax: '',
  tips: ['nondeterministic_output'],
  run(context) {
    const layout = clusterLayout(context);
    if (isError(layout)) return layout;
    return new VerbatimReply('txt', textOf(layout));
  },
};

/** For monitoring, to which a node without a cluster has failed. */
export function clusterInfoText(node: LocalContext['node']): string {
  const layout = layoutOf(node, false);
  return isError(layout) ? 'cluster_state:fail\r\n' : textOf(layout);
}

function textOf(layout: Layout): string {
  return fields(layout)
    .map(([name, value]) => `${name}:${value}\r\n`)
    .join('');
}

/**
 * The state stays `ok` during an election, because some clients give up for good on `fail`. The
 * usual exporters pick up every numeric field that begins with `cluster_`.
 */
function fields({ facts, own, shards }: Layout): readonly (readonly [string, number | string])[] {
  const count = (some: readonly Shard[]): number => countSlots(some.flatMap(({ slots }) => slots));
  const assigned = count(shards);
  const served = count(shards.filter(({ isHealthy }) => isHealthy));
  return [
    ['cluster_state', own.isHealthy && assigned === SLOTS ? 'ok' : 'fail'],
    ['cluster_slots_assigned', assigned],
    ['cluster_slots_ok', served],
    ['cluster_slots_pfail', 0],
    ['cluster_slots_fail', assigned - served],
    ['cluster_known_nodes', shards.reduce((nodes, { replicas }) => nodes + 1 + replicas.length, 0)],
    ['cluster_size', shards.filter(({ slots }) => slots.length > 0).length],
    ['cluster_current_epoch', Math.max(...shards.map(({ epoch }) => epoch))],
    ['cluster_my_epoch', own.epoch],
    ...facts.raftFields,
  ];
}
