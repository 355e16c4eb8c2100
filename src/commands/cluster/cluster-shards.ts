import { isError, MapReply, type Reply } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import type { ClusterNode } from '../local.ts';
import { isAlive, routingLayout } from './layout.ts';

export const clusterShards: LocalCommand = {
  kind: 'local',
  name: 'cluster|shards',
  arity: 2,
  flags: ['loading', 'stale'],
  group: 'cluster',
  since: '7.0.0',
  summary: 'Returns the slots and nodes of each shard.',
  complexity: 'O(N) with N nodes',
  syntax: '',
  tips: ['nondeterministic_output'],
  run(context) {
    const layout = routingLayout(context);
    if (isError(layout)) return layout;
    const { isSecure } = context.session;
    return layout.shards.map(
      ({ slots, master, replicas }) =>
        new MapReply([
          ['slots', slots.flatMap(({ first, last }) => [first, last])],
          [
            'nodes',
            [
              describe(master, 'master', isSecure),
              ...replicas.map((each) => describe(each, 'replica', isSecure)),
            ],
          ],
        ]),
    );
  },
};

function describe(node: ClusterNode, role: 'master' | 'replica', isSecure: boolean): Reply {
  const ports: [string, number][] =
    node.ports === undefined
      ? [[isSecure ? 'tls-port' : 'port', node.port]]
      : [
          ['port', node.ports.plain],
          ['tls-port', node.ports.tls],
        ];
  return new MapReply([
    ['id', node.name],
    ...ports,
    ['ip', node.host],
    ['endpoint', node.host],
    ['role', role],
    ['replication-offset', 0],
    ['health', isAlive(node) ? 'online' : 'fail'],
  ]);
}
