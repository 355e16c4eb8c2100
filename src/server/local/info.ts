import { witnessFields } from '../witness/witnesses.ts';
import { commandStats, latencyStats } from './info-commands.ts';
import { memory } from './info-memory.ts';
import { raftClients, raftGeneral, raftLog, raftStats, raftVersion } from './info-raft.ts';
import { backlogMemory, replication, syncCounts } from './info-replication.ts';
import {
  clients,
  cluster,
  cpu,
  errorStats,
  type Fields,
  type InfoSource,
  keyspace,
  modules,
  type SectionFields,
  server,
  stats,
} from './info-sections.ts';
import { persistence, raftSnapshot } from './info-snapshots.ts';

interface Section {
  readonly title: string;
  readonly fields: (server: InfoSource) => Fields;
}

const REDIS_SECTIONS: Readonly<Record<string, Section>> = {
  server: { title: 'Server', fields: server },
  clients: { title: 'Clients', fields: clients },
  memory: { title: 'Memory', fields: (source) => [...memory(source), ...backlogMemory(source)] },
  persistence: { title: 'Persistence', fields: persistence },
  stats: { title: 'Stats', fields: (source) => [...stats(source), ...syncCounts(source)] },
  replication: { title: 'Replication', fields: replication },
  cpu: { title: 'CPU', fields: cpu },
  modules: { title: 'Modules', fields: modules },
  commandstats: { title: 'Commandstats', fields: commandStats },
  errorstats: { title: 'Errorstats', fields: errorStats },
  latencystats: { title: 'Latencystats', fields: latencyStats },
  cluster: { title: 'Cluster', fields: cluster },
  keyspace: { title: 'Keyspace', fields: keyspace },
};

/** Only on demand: they have a line for each command. */
const LONG_SECTIONS: readonly string[] = ['commandstats', 'latencystats'];

const RAFT_SECTIONS: SectionFields = {
  raft_version: raftVersion,
  raft_general: raftGeneral,
  raft_log: raftLog,
  raft_snapshot: raftSnapshot,
  raft_clients: raftClients,
  raft_stats: raftStats,
  raft_witness: witnessFields,
};

/** INFO's text for these section names; none: the default ones. */
export function infoText(
  node: InfoSource,
  names: readonly string[],
  instead: SectionFields = {},
): string {
  const modules: SectionFields = Object.assign(
    {},
    RAFT_SECTIONS,
    ...node.features.map(({ info }) => info),
  );
  const [ofRedis, ofModules] = [Object.keys(REDIS_SECTIONS), Object.keys(modules)];
  const keysOf = (name: string): readonly string[] => {
    if (name === 'default') return ofRedis.filter((key) => !LONG_SECTIONS.includes(key));
    if (name === 'all') return ofRedis;
    if (name === 'everything') return [...ofRedis, ...ofModules];
    if (name === 'modules') return ['modules', ...ofModules];
    if (ofRedis.includes(name)) return [name];
    return ofModules.filter((key) => key === name || key.split('_')[0] === name);
  };
  const textOf = (key: string): string => {
    const { title, fields } =
      REDIS_SECTIONS[key] ?? ({ title: key, fields: modules[key] } as Section);
    return linesOf(title, (instead[key] ?? fields)(node));
  };
  const wanted = (names.length === 0 ? ['default'] : names).flatMap((name) =>
    keysOf(name.toLowerCase()),
  );
  return [...new Set(wanted)].map(textOf).join('\r\n');
}

function linesOf(title: string, fields: Fields): string {
  return `# ${title}\r\n${fields.map(([name, value]) => lineOf(name, value)).join('')}`;
}

/** Values may come from clients and other nodes, and must not begin lines of their own. */
function lineOf(name: string, value: string | number): string {
  return `${name}:${String(value).replace(/[\r\n]/g, ' ')}\r\n`;
}

/** RAFT.INFO of the module's older generations: the same facts, named without `raft_`. */
export function legacyRaftInfo(node: InfoSource): string {
  const strip = (fields: Fields): Fields =>
    fields.map(([name, value]) => [name.replace(/^raft_/, ''), value] as const);
  return [
    linesOf('Raft', strip(raftGeneral(node))),
    linesOf('Log', strip(raftLog(node))),
    linesOf('Snapshot', [
      ...strip(raftSnapshot(node)),
      ['snapshots_loaded', node.node.replica?.snapshots.received ?? 0],
    ]),
    linesOf('Clients', [['clients_in_multi_state', 0], ...strip(raftClients(node))]),
  ].join('\r\n');
}
