import { commandStats, latencyStats } from './info-commands.ts';
import { memory } from './info-memory.ts';
import { raftClients, raftGeneral, raftLog, raftStats, raftVersion } from './info-raft.ts';
import { backlogMemory, replication, syncCounts } from './info-replication.ts';
import { searchErrors, searchIndexes, searchMemory } from './info-search.ts';
import type { InfoSource } from './info-sections.ts';
import {
  clients,
  cluster,
  cpu,
  errorStats,
  type Fields,
  keyspace,
  modules,
  server,
  stats,
} from './info-sections.ts';
import { persistence, raftSnapshot } from './info-snapshots.ts';

interface Section {
  readonly title: string;
  readonly fields: (server: InfoSource) => Fields;
}

/** By the name of a section: what it shows instead of its usual fields. */
export type SectionFields = Readonly<Record<string, Section['fields']>>;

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

const RAFT_SECTIONS: Readonly<Record<string, Section>> = {
  raft_version: { title: 'raft_version', fields: raftVersion },
  raft_general: { title: 'raft_general', fields: raftGeneral },
  raft_log: { title: 'raft_log', fields: raftLog },
  raft_snapshot: { title: 'raft_snapshot', fields: raftSnapshot },
  raft_clients: { title: 'raft_clients', fields: raftClients },
  raft_stats: { title: 'raft_stats', fields: raftStats },
  raft_witness: { title: 'raft_witness', fields: ({ witnesses }) => witnesses.fields },
};

const SEARCH_SECTIONS: Readonly<Record<string, Section>> = {
  search_indexes: { title: 'search_indexes', fields: searchIndexes },
  search_memory: { title: 'search_memory', fields: searchMemory },
  search_warnings_and_errors: { title: 'search_warnings_and_errors', fields: searchErrors },
};

const MODULE_SECTIONS: Readonly<Record<string, Section>> = { ...RAFT_SECTIONS, ...SEARCH_SECTIONS };
const ALL_SECTIONS: Readonly<Record<string, Section>> = { ...REDIS_SECTIONS, ...MODULE_SECTIONS };

/** INFO's text for these section names; none: the default ones. */
export function infoText(
  node: InfoSource,
  names: readonly string[],
  instead: SectionFields = {},
): string {
  const wanted: string[] = [];
  const add = (keys: readonly string[]): void => {
    for (const key of keys) if (!wanted.includes(key)) wanted.push(key);
  };
  for (const name of names.length === 0 ? ['default'] : names) {
    const key = name.toLowerCase();
    const ofRedis = Object.keys(REDIS_SECTIONS);
    if (key === 'default') add(ofRedis.filter((section) => !LONG_SECTIONS.includes(section)));
    else if (key === 'all') add(ofRedis);
    else if (key === 'everything') add(Object.keys(ALL_SECTIONS));
    else if (key === 'raft') add(Object.keys(RAFT_SECTIONS));
    else if (key === 'search') add(Object.keys(SEARCH_SECTIONS));
    else if (key === 'modules') add(['modules', ...Object.keys(MODULE_SECTIONS)]);
    else if (Object.hasOwn(ALL_SECTIONS, key)) add([key]);
  }
  const textOf = (key: string): string => {
    const { title, fields } = ALL_SECTIONS[key] as Section;
    return linesOf(title, (instead[key] ?? fields)(node));
  };
  return wanted.map(textOf).join('\r\n');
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
