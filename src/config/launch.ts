import type { Ownership } from '../base/ownership.ts';
import { REDIS_VERSION, VERSION } from '../base/version.ts';
import { Config, conflictIn } from './config.ts';
import {
  COMMENT_HINT,
  type Directive,
  LaunchError,
  Problems,
  readCommandLine,
} from './directives.ts';
import { type ConfigFiles, FileReader } from './file-reader.ts';
import { gatewayProblems, gatewayWarnings } from './gateway/parameters.ts';
import { helpText } from './help.ts';
import { launchNotices, launchWarnings } from './launch-messages.ts';
import { isLegacyName, translateLegacy } from './legacy.ts';
import { isUnsyncedByDefault, ownedProblems } from './owned.ts';
import type { Parameter } from './parameter.ts';
import { findParameter } from './parameters.ts';
import { parameterFromFile, readPasswordFile } from './password-file.ts';
import { readModuleArguments } from './redis/module-arguments.ts';
import { contradictionIn, hasRaftLog } from './redis/refusals.ts';
import { applyRenames } from './rename-lines.ts';
import { suggestName } from './suggest.ts';
import { userLines } from './user-lines.ts';
import { fromByteString, toByteString } from './words.ts';

export type Launch =
  /** `notices` and `warnings` are for the log: settings that have no effect or look unwise. */
  | {
      readonly kind: 'run';
      readonly config: Config;
      readonly notices: readonly string[];
      readonly warnings: readonly string[];
    }
  | { readonly kind: 'help' | 'version'; readonly text: string }
  /** The lines are for standard error; the process exits with 1. */
  | { readonly kind: 'fatal'; readonly lines: readonly string[] };

/** Interprets the command line. `args` lack the program's name; those that are not UTF-8 come as bytes. */
export function launch(
  args: readonly (string | Uint8Array)[],
  read: ConfigFiles['read'],
  list: ConfigFiles['list'] = () => [],
  owner: Ownership | null = null,
): Launch {
  const argv = args.map((arg) =>
    typeof arg === 'string' ? toByteString(arg) : Buffer.from(arg).latin1Slice(),
  );
  const first = argv[0];
  if (first === '--help' || first === '-h') return { kind: 'help', text: helpText() };
  if (first === '--version' || first === '-v') {
    return { kind: 'version', text: `balsa-server v=${VERSION} redis=${REDIS_VERSION}` };
  }
  try {
    return run(argv, { read, list }, owner);
  } catch (error) {
    if (error instanceof LaunchError) return { kind: 'fatal', lines: error.lines };
    throw error;
  }
}

/** Where the directives of one launch go. */
interface Launching {
  readonly config: Config;
  readonly notices: Set<string>;
  readonly warnings: Set<string>;
  readonly problems: Problems;
  readonly users: Directive[];
  readonly renames: Directive[];
  /** The lines that only a node with data may have, and why: see `redis/refusals.ts`. */
  readonly outdated: Map<Directive, string>;
  readonly read: ConfigFiles['read'];
  /** A `loadmodule` line names RedisRaft. */
  hasRaftModule: boolean;
}

/** A launch that sets one of these means to be part of a cluster. */
const CLUSTER_PARAMETERS: readonly string[] = [
  'raft.peers',
  'raft.addr',
  'raft.id',
  'raft.init',
  'raft.witness',
  'raft.reader',
  'raft.sharding',
  'raft.slot-config',
  'raft.follower-proxy',
];

const SENTINEL_LINE =
  'balsa needs no Sentinel processes, because its nodes elect a leader themselves. For Sentinel ' +
  'clients, set raft.sentinel-port and raft.sentinel-names on each node';

function run(argv: readonly string[], files: ConfigFiles, owner: Ownership | null): Launch {
  const { file, standardInput, options } = readCommandLine(argv);
  const config = new Config(file, owner);
  const problems = new Problems(owner !== null);
  const reader = new FileReader(files, problems, () => config.settings.dir);
  const launching: Launching = {
    config,
    problems,
    notices: new Set(),
    warnings: new Set(),
    users: [],
    renames: [],
    outdated: new Map(),
    read: files.read,
    hasRaftModule: false,
  };
  const isDefaults = ({ words }: Directive): boolean =>
    words[0] === 'defaults' && words.length === 2;
  const defaults = options
    .filter(isDefaults)
    .flatMap(({ words }) => [...reader.read(fromByteString(words[1] ?? ''))]);
  const isStandalone = ({ words }: Directive): boolean => words.join(' ') === 'standalone yes';
  applyAll(
    launching,
    defaults.filter((directive) => !isStandalone(directive)),
  );
  if (file !== null) applyAll(launching, reader.read(file));
  if (standardInput) applyAll(launching, reader.read('-'));
  for (const option of options)
    if (!isDefaults(option)) applyAll(launching, reader.expand(option, ['']));
  const isGateway = config.settings.gateway !== '';
  // An unset variable of a script must not turn a gateway into a node with data of its own.
  if (!isGateway && config.isChosen('gateway'))
    problems.addText('gateway is empty. Give it the addresses of nodes, or remove it');
  if (defaults.some(isStandalone) && !isGateway) implyStandalone(launching);
  applyRenames(launching.renames, config.renames, problems);
  config.userLines.push(
    ...userLines(launching.users, config.settings.aclfile, (directive, reason) =>
      problems.add(directive, reason),
    ),
  );
  implyTlsLinks(launching);
  if (isGateway) checkGateway(launching);
  else implyNode(config);
  refuseOutdated(launching, files);
  const conflict = conflictIn(config.settings);
  if (conflict !== null) problems.addText(conflict);
  if (owner !== null) for (const text of ownedProblems(config, owner)) problems.addText(text);
  problems.throwIfAny();
  const notices = [...launching.notices, ...launchNotices(config)];
  const warnings = [...launching.warnings, ...launchWarnings(config)];
  // This default deserves no warning.
  if (isUnsyncedByDefault(config)) config.supply('raft.log-fsync', 'no');
  return { kind: 'run', config, notices, warnings };
}

function refuseOutdated(
  { config, outdated, problems, warnings }: Launching,
  files: ConfigFiles,
): void {
  const contradiction = contradictionIn(config);
  if (outdated.size === 0 && contradiction === null) return;
  if (hasRaftLog(config, files.list)) {
    for (const reason of [...outdated.values(), ...(contradiction === null ? [] : [contradiction])])
      warnings.add(
        `${reason}. This node ignores the setting, but one without data refuses to start`,
      );
    return;
  }
  for (const [directive, reason] of outdated) problems.add(directive, reason);
  if (contradiction !== null) problems.addText(contradiction);
}

function checkGateway({ config, problems, warnings }: Launching): void {
  for (const text of gatewayProblems(config)) problems.addText(text);
  for (const text of gatewayWarnings(config)) warnings.add(text);
  config.supply('raft.standalone-port', String(config.settings.port || config.settings.tlsPort));
}

function implyNode(config: Config): void {
  implyProxy(config);
  implyInit(config);
  implyStandalonePort(config);
}

/** A node that is to join a cluster must not create its own because of a default. */
function implyStandalone({ config, hasRaftModule }: Launching): void {
  const { clusterEnabled, raftClusterPassword } = config.settings;
  if (hasRaftModule || clusterEnabled || raftClusterPassword !== '') return;
  if (['standalone', ...CLUSTER_PARAMETERS].some((name) => config.isChosen(name))) return;
  config.supply('standalone', 'yes');
}

/** Launch lines without `raft.peers` or `standalone` are those of RedisRaft, whose followers redirect. */
function implyProxy(config: Config): void {
  const { raftPeers, standalone } = config.settings;
  if ((raftPeers === '' && !standalone) || config.isChosen('raft.follower-proxy')) return;
  config.supply('raft.follower-proxy', 'yes');
}

/** With `standalone` or `replicaof` a server is its own cluster, unless it is to form or join another. */
function implyInit(config: Config): void {
  const { raftPeers, raftWitness, raftReader, standalone } = config.settings;
  if (raftPeers !== '' || raftWitness || raftReader || config.isChosen('raft.init')) return;
  if (standalone || config.get(['replicaof'])[0]?.[1] !== '') config.supply('raft.init', 'yes');
}

function implyStandalonePort(config: Config): void {
  const { standalone, port, tlsPort } = config.settings;
  if (!standalone || config.isChosen('raft.standalone-port')) return;
  config.supply('raft.standalone-port', String(port || tlsPort));
}

/** Nodes with one launch line and no plaintext port can reach each other only with TLS. */
function implyTlsLinks({ config, notices }: Launching): void {
  const { raftPeers, port, tlsPort } = config.settings;
  if (raftPeers === '' || port !== 0 || tlsPort === 0 || config.isChosen('tls-cluster')) return;
  config.supply('tls-cluster', 'yes');
  notices.add('tls-cluster is on, because raft.peers is set and port is 0');
}

function applyAll(launching: Launching, directives: Iterable<Directive>): void {
  for (const directive of directives) {
    const reasons = apply(launching, directive);
    const only = findParameter(directive.words[0] ?? '')?.only;
    if (only?.wasAccepted === true && reasons[0] === only.reason)
      launching.outdated.set(directive, only.reason);
    else if (reasons.length > 0) launching.problems.add(directive, ...reasons);
    else if (directive.hasComment === true && directive.words.length > 2)
      launching.warnings.add(`${directive.place}: '${directive.shown}'. ${COMMENT_HINT}`);
  }
}

/** Returns what is wrong with the directive, as do the other `apply` functions. */
function apply(launching: Launching, directive: Directive): readonly string[] {
  const [name = '', ...words] = directive.words;
  const password = parameterFromFile(name);
  if (password !== undefined) return applyPasswordFile(launching, password, words);
  switch (name.toLowerCase()) {
    case 'loadmodule':
      return applyModule(launching, directive);
    case 'user':
      launching.users.push(directive);
      return [];
    case 'rename-command':
      // balsa 0.1 accepts the directive without a name.
      if (words.join('') !== '') launching.renames.push(directive);
      return [];
    case 'sentinel':
      return [SENTINEL_LINE];
    case 'standalone':
      return applyParameter(launching.config, name, words.length === 0 ? ['yes'] : words);
    case 'save':
      return applySave(launching.config, words);
    default:
      return applyParameter(launching.config, name, words);
  }
}

function applyParameter(config: Config, name: string, words: readonly string[]): readonly string[] {
  const parameter = findParameter(name);
  if (parameter === undefined)
    return config.owner
      ? ['there is no such parameter', hint(name)[0] ?? 'Correct or remove it']
      : ['Bad directive or wrong number of arguments', ...hint(name)];
  if (words.length !== 1 && !takesWords(parameter)) return ['wrong number of arguments'];
  const reason = config.assign(parameter.name, words.join(' '));
  if (reason === null) return [];
  return config.owner && parameter.type === 'memory'
    ? [reason, "Write a size as in '64mb'"]
    : [reason];
}

/** The password counts as not chosen, so that CONFIG REWRITE does not copy it into the configuration. */
function applyPasswordFile(
  { config, read }: Launching,
  name: string,
  words: readonly string[],
): readonly string[] {
  if (words.length !== 1) return ['wrong number of arguments'];
  const password = readPasswordFile(fromByteString(words[0] ?? ''), read);
  if (password instanceof Error) return [password.message];
  config.supply(name, password);
  return [];
}

/** `save` lines add up, and an empty one removes the earlier rules. */
function applySave(config: Config, words: readonly string[]): readonly string[] {
  // Container launch lines often pass the quotes of `--save ""` on.
  const text = words.join(' ').replace(/^(""|'')$/, '');
  const all = text === '' ? '' : `${config.settings.save} ${text}`;
  return applyParameter(config, 'save', [...new Set(all.match(/[^ ]+( +[^ ]+)?/g))]);
}

function takesWords(parameter: Parameter): boolean {
  switch (parameter.type) {
    case 'list':
    case 'flags':
    case 'buffer-limits':
      return true;
    case 'string':
      return parameter.words === true;
    default:
      return false;
  }
}

/** The file names of Redis's and Valkey's modules, and what balsa has of each. */
const BUILT_IN: readonly (readonly [file: RegExp, notice: string])[] = [
  [/json[^/]*$/i, 'JSON is built in'],
  [/search[^/]*$/i, 'search is built in'],
  [/bloom[^/]*$/i, 'Bloom filters are built in, but not CF.*, CMS.*, TOPK.* and TDIGEST.*'],
];

/**
 * `loadmodule PATH`, followed by what RedisRaft took as arguments: `name=value` in its first
 * generation, `name value` in its second.
 */
function applyModule(launching: Launching, directive: Directive): readonly string[] {
  const [, path, ...args] = directive.words;
  if (path === undefined) return ['wrong number of arguments'];
  const shown = `loadmodule ${fromByteString(path)} has no effect`;
  const builtIn = BUILT_IN.find(([file]) => file.test(path))?.[1];
  if (builtIn !== undefined) {
    launching.notices.add(`${shown}: ${builtIn}`);
    applyModuleArguments(launching, directive, args);
    return [];
  }
  const isRaft = /raft[^/]*$/i.test(path);
  // The caller of start() would not see a warning.
  if (!isRaft && launching.config.owner?.options.includes('loadmodule'))
    return ['balsa loads no modules. Leave it out: JSON, search and Bloom filters are built in'];
  launching.hasRaftModule ||= isRaft;
  if (isRaft) launching.notices.add(`${shown}: Raft is built in, and no module is loaded`);
  else
    launching.warnings.add(
      `${shown}: balsa loads no modules. Keep data that needs this one in Redis`,
    );
  const reasons: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const word = args[at] ?? '';
    const equals = word.indexOf('=');
    const name = equals < 0 ? word : word.slice(0, equals);
    if (!isLegacyName(name))
      return [...reasons, `RedisRaft has no parameter '${name}'`, ...hint(name)];
    const text = equals < 0 ? args[++at] : word.slice(equals + 1);
    if (text === undefined) reasons.push(`'${name}' requires a value`);
    else reasons.push(...applyLegacy(launching, name, text));
  }
  return reasons;
}

function applyModuleArguments(
  { config, outdated, warnings }: Launching,
  directive: Directive,
  args: readonly string[],
): void {
  const { settings, others } = readModuleArguments(args);
  for (const [name, text] of settings) {
    const reason = config.assign(name, text);
    if (reason !== null) outdated.set(directive, `invalid '${name}' value: ${reason}`);
  }
  if (others.length > 0)
    warnings.add(
      `${directive.place}: balsa has no parameter for the module's arguments '${fromByteString(others.join(' '))}'. See docs/configuration.md`,
    );
}

function applyLegacy(
  { config, notices }: Launching,
  name: string,
  text: string,
): readonly string[] {
  const translation = translateLegacy(name, text, config.settings.raftSlotConfig);
  switch (translation.kind) {
    case 'dropped':
      notices.add(`${name} has no effect: every command goes through the Raft log`);
      return [];
    case 'set': {
      const reason = config.assign(translation.parameter.name, translation.text);
      return reason === null ? [] : [`invalid '${name}' value: ${reason}`];
    }
    default:
      return [`invalid '${name}' value`];
  }
}

function hint(name: string): string[] {
  if (/^(ts|cf)-/i.test(name))
    return ['balsa has no time series or cuckoo filters: remove their parameters'];
  const equals = name.indexOf('=');
  if (equals > 0 && findParameter(name.slice(0, equals)) !== undefined) {
    return [`Did you mean '${name.slice(0, equals)} ${name.slice(equals + 1)}'?`];
  }
  const suggestion = suggestName(name);
  return suggestion === null ? [] : [`Did you mean '${suggestion}'?`];
}
