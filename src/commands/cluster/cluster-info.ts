import { isError, VerbatimReply } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import { SLOTS } from '../key-slot.ts';
import { clusterLayout, type Layout } from './layout.ts';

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
    const lines = fields(layout).map(([name, value]) => `${name}:${value}\r\n`);
    return new VerbatimReply('txt', lines.join(''));
  },
};

/**
 * The state stays `ok` during an election, because some clients give up for good on `fail`. The
 * usual exporters pick up every numeric field that begins with `cluster_`.
 */
function fields({ facts }: Layout): readonly (readonly [string, number | string])[] {
  return [
    ['cluster_state', facts.healthy ? 'ok' : 'fail'],
    ['cluster_slots_assigned', SLOTS],
    ['cluster_slots_ok', facts.healthy ? SLOTS : 0],
    ['cluster_slots_pfail', 0],
    ['cluster_slots_fail', facts.healthy ? 0 : SLOTS],
    ['cluster_known_nodes', facts.nodes.length],
    ['cluster_size', 1],
    ['cluster_current_epoch', facts.term],
    ['cluster_my_epoch', facts.term],
    ...facts.raftFields,
  ];
}
