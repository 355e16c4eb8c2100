import type { DatabaseStatus } from '../../status/types.ts';
import { replication, syncCounts } from '../local/info-replication.ts';
import {
  clients,
  dataModules,
  type Fields,
  type InfoSource,
  keyspace,
  type SectionFields,
  server,
  stats,
} from '../local/info-sections.ts';
import { persistence } from '../local/info-snapshots.ts';
import type { TrackingCounts } from '../pubsub/tracking.ts';
import { standaloneRole } from '../status/role-status.ts';
import { databasesStatus } from '../status/server-status.ts';

/** The sections of INFO that differ on the standalone port. `ofLeader`: what it tracks for this node too. */
export function standaloneSections(ofLeader: TrackingCounts | null): SectionFields {
  if (ofLeader === null) return SECTIONS;
  const withLeader = (source: InfoSource): Fields => {
    const { keys, items } = source.pubsub.tracking.counts();
    return replaced([...stats(source), ...syncCounts(source)], {
      tracking_total_keys: keys + ofLeader.keys,
      tracking_total_items: items + ofLeader.items,
    });
  };
  return { ...SECTIONS, stats: withLeader };
}

const SECTIONS: SectionFields = {
  server: (source) =>
    replaced(server(source), {
      redis_mode: 'standalone',
      tcp_port: source.settings.raftStandalonePort,
    }),
  // The keys that clients wait for are in the log, wherever the clients are.
  clients: (source) => clients(source, true),
  persistence: durable,
  replication: (source) => replication(source, standaloneRole(source)),
  modules: dataModules,
  keyspace: (source) => keyspace(source, allDatabases(source)),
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

/** Of all groups. The others report ten times a second, so that INFO never waits for one. */
function allDatabases(source: InfoSource): DatabaseStatus[] {
  const elsewhere = source.services.sharding?.changes.databases ?? [];
  return sumOfDatabases([...databasesStatus(source), ...elsewhere]);
}

/** Adds up what several groups have in each database. */
export function sumOfDatabases(parts: readonly DatabaseStatus[]): DatabaseStatus[] {
  const sums = new Map<number, DatabaseStatus>();
  for (const { index, keys, expiring } of parts) {
    const sum = sums.get(index) ?? { keys: 0, expiring: 0 };
    sums.set(index, { index, keys: sum.keys + keys, expiring: sum.expiring + expiring });
  }
  return [...sums.values()].filter(({ keys }) => keys > 0).sort((a, b) => a.index - b.index);
}

function replaced(fields: Fields, values: Readonly<Record<string, string | number>>): Fields {
  return fields.map(([name, value]) => [name, values[name] ?? value]);
}
