import { ErrorReply, isError } from '../../resp/reply.ts';
import type { LocalCommand } from '../command.ts';
import { replicaLine } from './cluster-nodes.ts';
import { clusterLayout } from './layout.ts';

function replicasCommand(
  name: string,
  facts: Pick<LocalCommand, 'since' | 'deprecated'>,
): LocalCommand {
  return {
    ...facts,
    kind: 'local',
    name,
    arity: 3,
    flags: ['admin', 'stale'],
    group: 'cluster',
    summary: 'Lists the followers of the leader with the given id.',
    complexity: 'O(N) with N nodes',
    syntax: 'node-id',
    tips: ['nondeterministic_output'],
    run(context, args) {
      const layout = clusterLayout(context);
      if (isError(layout)) return layout;
      const of = args.string(2);
      const shard = layout.shards.find(({ master }) => master.name === of);
      if (shard !== undefined)
        return shard.replicas.map((each) => replicaLine(shard, each).trimEnd());
      const isKnown = layout.shards.some(({ replicas }) =>
        replicas.some((each) => each.name === of),
      );
      return new ErrorReply(
        isKnown ? 'ERR The specified node is not a master' : `ERR Unknown node ${of}`,
      );
    },
  };
}

export const clusterReplicas: LocalCommand = replicasCommand('cluster|replicas', {
  since: '5.0.0',
});

export const clusterSlaves: LocalCommand = replicasCommand('cluster|slaves', {
  since: '3.0.0',
  deprecated: { since: '5.0.0', instead: '`CLUSTER REPLICAS`' },
});
