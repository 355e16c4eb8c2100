import type { SectionFields } from '../local/info.ts';
import { replication } from '../local/info-replication.ts';
import { type Fields, type InfoSource, server } from '../local/info-sections.ts';
import { persistence } from '../local/info-snapshots.ts';
import { standaloneRole } from '../status/role-status.ts';

/** The sections of INFO that differ on the standalone port. */
export const standaloneSections: SectionFields = {
  server: (source) =>
    replaced(server(source), {
      redis_mode: 'standalone',
      tcp_port: source.settings.raftStandalonePort,
    }),
  persistence: durable,
  replication: (source) => replication(source, standaloneRole(source)),
  modules: () => [],
  cluster: () => [['cluster_enabled', 0]],
};

/** The Raft log does the job of an append-only file. */
function durable(source: InfoSource): Fields {
  const isStuck = source.node.replica?.space.isStuck === true;
  return replaced(persistence(source), {
    aof_enabled: 1,
    aof_last_write_status: isStuck ? 'err' : 'ok',
  });
}

function replaced(fields: Fields, values: Readonly<Record<string, string | number>>): Fields {
  return fields.map(([name, value]) => [name, values[name] ?? value]);
}
