/** The rules for nodes of `start()` that need the whole configuration, with the included files. */
import { FOURTH_LEVEL, SECOND_LEVEL } from '../base/feature-level.ts';
import type { Ownership } from '../base/ownership.ts';
import type { Config } from './config.ts';
import { gatewayWarnings } from './gateway/parameters.ts';

/** Matches an absolute path, or one that goes up, on any platform. */
const LEAVES_DIR = /^([a-z]:)?[\\/]|(^|[\\/])\.\.[\\/]/i;

/** Whether the node's files are deleted with the server, and nobody has said whether to sync them. */
export function isUnsyncedByDefault(config: Config): boolean {
  const isAsked =
    config.isChosen('raft.log-fsync') || config.launchText('appendfsync') === 'always';
  return hasTemporaryData(config) && !isAsked;
}

export function hasTemporaryData({ owner, settings }: Config): boolean {
  return owner?.isTemporary === true && !LEAVES_DIR.test(settings.raftLogFilename);
}

/** Returns why `start()` cannot give a working server with this configuration. */
export function ownedProblems(config: Config, owner: Ownership): string[] {
  if (config.settings.gateway !== '') return ofGateway(config, owner);
  return [
    ...ofAnyServer(config, owner),
    ...(owner.groups.flat().length > 1 ? ofSeveralNodes(config) : ofOneNode(config, owner)),
    ...(owner.groups.length > 1 ? ofSeveralGroups(config) : []),
  ].filter((problem) => problem !== false);
}

function ofGateway(config: Config, { options }: Ownership): string[] {
  if (!options.includes('gateway'))
    return ['An included file cannot make the server a gateway. Pass gateway to start() itself'];
  // The caller would not see a warning.
  return gatewayWarnings(config, options);
}

type Findings = (string | false)[];

function ofAnyServer({ settings }: Config, { isNew, groups }: Ownership): Findings {
  const level = settings.raftMaxFeatureLevel || FOURTH_LEVEL;
  const mayJoin = groups.flat().length === 1 && settings.raftPeers !== '';
  return [
    settings.enableAdvanceTime &&
      level < FOURTH_LEVEL &&
      `enable-advance-time needs feature level ${FOURTH_LEVEL}. Leave out raft.max-feature-level`,
    isNew &&
      !mayJoin &&
      !settings.raftAutoInit &&
      'With raft.auto-init off, a server without data never starts. Leave it out at the first start, or check dir',
  ];
}

function ofOneNode({ settings }: Config, { isNew }: Ownership): Findings {
  const hasPeers = settings.raftPeers !== '';
  const role = settings.raftWitness ? 'raft.witness' : settings.raftReader && 'raft.reader';
  const name = role || 'raft.init off';
  return [
    isNew &&
      !hasPeers &&
      (role !== false || !settings.raftInit) &&
      `With ${name}, a server without data must join a cluster. Set raft.peers too`,
    hasPeers &&
      settings.enableAdvanceTime &&
      'enable-advance-time needs all nodes in one start(). Use nodes instead of raft.peers',
  ];
}

function ofSeveralNodes(config: Config): Findings {
  const { bind } = config.settings;
  const meets = bind.some((address) => /^-?(127\.0\.0\.1|0\.0\.0\.0|\*)$/.test(address));
  return [
    config.settings.raftReader &&
      'With raft.reader none of the nodes would vote. Start a reader by itself, with raft.peers',
    bind.length > 0 && !meets && 'Several nodes meet at 127.0.0.1. Add it to bind',
    ...['unixsocket', 'raft.log-filename'].map(
      (name) =>
        LEAVES_DIR.test(config.launchText(name)) &&
        `Several nodes cannot share the ${name} ${config.launchText(name)}. Give a file name, which each has in its own dir`,
    ),
  ];
}

function ofSeveralGroups(config: Config): Findings {
  const { raftMaxFeatureLevel: level, raftLogFilename, raftExternalSharding } = config.settings;
  return [
    level > 0 &&
      level <= SECOND_LEVEL &&
      'Several groups need feature level 3. Leave out raft.max-feature-level',
    raftLogFilename === '' &&
      'raft.log-filename cannot be empty for several groups. Leave out dir for temporary data',
    raftExternalSharding &&
      'raft.external-sharding cannot be set for several groups. Call start() once for each group',
    config.launchText('replicaof') !== '' &&
      'replicaof cannot be set for several groups, because each would copy all keys. Use groups: 1',
  ];
}
