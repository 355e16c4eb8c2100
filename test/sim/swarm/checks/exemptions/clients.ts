import { isErrorOfCommand, isErrorOfFirstLevel } from '../../clients/command-errors.ts';
import { DENIED } from '../../clients/commands.ts';
import { newDirectory } from '../../clients/directory.ts';
import {
  INCREMENT_UNDECLARED,
  isIntendedFailure,
  SCRIPTS,
  WRITE_SECOND,
} from '../../clients/family-scripts.ts';
import { MISTYPED } from '../../clients/journals.ts';
import { isAboveFirstLevel } from '../../settings.ts';
import type { Trial } from '../trial.ts';
import type { Exemption } from './exemption.ts';

type Answers = Readonly<Record<string, RegExp>>;

/** An error reply that does not say that the command was left unserved. */
const ANSWER = /^(?!NO-REPLY|LATE|TIMEOUT|TRYAGAIN|CLUSTERDOWN|NOTLEADER|LOADING)/;
/** These begin like the errors of invalid commands, but come from the cluster. */
const NOT_OF_MODELS =
  'internal|leader transfer|the (reply would|command (would|has (not )?run)|script has used undeclared)';

/** By command: the errors that are the right answer in any state of the cluster. */
const LOCAL_ANSWERS: Answers = {
  CLUSTER: /^ERR (Unknown node 0{40}|.*needs feature level 2, and the cluster is at level 1)/,
  'RAFT.SHARDGROUP': /^ERR RedisRaft sharding not enabled/,
  'RAFT.LOAD': /^(MOVED |ERR an import needs feature level 2)/,
  COMMANDLOG: /^ERR 'commandlog' needs feature level 3/,
  SPUBLISH: /^MOVED /,
};
const INDEX_ANSWERS: Answers = {
  'FT.SEARCH': /no such index$|^TRYAGAIN the index has been/,
  'FT.AGGREGATE': /^No such index|^TRYAGAIN the index has been/,
  'FT.CREATE': /^Index already exists/,
  'FT.ALTER': /^Unknown index name|^Duplicate field/,
  'FT.DROPINDEX': /^Unknown index name/,
};

function anyOf(answers: Answers): RegExp {
  const sources = Object.values(answers).map(({ source }) => source);
  return new RegExp(sources.join('|'));
}

/** The reply to EXEC has the errors of the commands before it. */
function isAnswer(answers: Answers, { words, commands }: Trial, error: string): boolean {
  return (words[0] === 'EXEC' ? commands : [words]).some(([name]) => answers[name]?.test(error));
}

/** These change the cluster or save its data, so each has refusals and time limits of its own. */
const ADMINISTERS = /^(RAFT\.|CLUSTER (?!MYID|NODES)|(REPLICAOF|SLAVEOF|FAILOVER|MIGRATE|SAVE) )/i;

/** The caller judges these replies. */
export const OF_OPERATORS: readonly Exemption[] = [
  {
    name: "operator's request",
    reason: 'It may rightly be refused, or wait for as long as its work takes.',
    errors: /^/,
    applies: (trial) =>
      trial.is('operator') &&
      trial.commands.some(([name, what]) => ADMINISTERS.test(`${name} ${what}`)),
  },
  {
    name: 'operator at another cluster',
    reason: 'Nothing records whether a server outside the cluster under test could answer.',
    errors: /^/,
    applies: (trial) => trial.is('operator') && trial.node.isForeign,
  },
  {
    name: "operator's probe",
    reason: 'An operator sends other commands to learn whether a node refuses them.',
    errors: /^(?!NO-REPLY|LATE|TIMEOUT|TRYAGAIN)/,
    applies: (trial) => trial.is('operator'),
  },
];

/** The errors that a client brings about with its own commands. */
export const OF_CLIENTS: readonly Exemption[] = [
  {
    name: 'mistyped number',
    reason: 'Some pipelines have an invalid command between the others.',
    errors: /^ERR value is not an integer/,
    applies: ({ words }) => words[2] === MISTYPED,
  },
  {
    name: 'random command',
    reason: 'It meets a value that does not suit it, or an empty dataset refuses it too.',
    errors: ANSWER,
    applies: (trial, error) =>
      trial.is('random') &&
      isErrorOfCommand(error, trial.commands, trial.run.clientMachine.world.clock.wall()),
  },
  {
    name: 'random command at level 1',
    reason: 'Level 1 refuses what release 0.1 has refused, in the same words.',
    errors: ANSWER,
    applies: (trial, error) =>
      trial.is('random') &&
      !isAboveFirstLevel(trial.run.scenario) &&
      trial.commands.some((words) => isErrorOfFirstLevel(error, words)),
  },
  {
    name: 'modelled command',
    reason: "The client compares the error with its private dataset's reply.",
    errors: new RegExp(
      `^(?!ERR (${NOT_OF_MODELS}))(ERR|WRONGTYPE|NOGROUP|BUSYGROUP|BUSYKEY|INVALIDOBJ|NONEXISTENT|SYNTAXERR|OUTOFBOUNDARIES|OVERFLOW) `,
    ),
    applies: (trial) => trial.is('modelled'),
  },
  {
    name: 'undeclared key of another group',
    reason: 'Only the standalone port fetches such a key for a script (docs/one-keyspace.md).',
    errors: /^ERR Script attempted to access a non local key/,
    applies: (trial) =>
      !trial.isStandalone &&
      (trial.is('scripts') ||
        [...SCRIPTS, WRITE_SECOND, INCREMENT_UNDECLARED].includes(trial.words[1])),
  },
  {
    name: 'unknown script',
    reason: 'The client guesses what the cache holds, and an import deletes its library.',
    errors: /^NOSCRIPT |^ERR Function not found/,
    applies: (trial) => trial.is('scripts') && /^(EVALSHA|FCALL)$/.test(trial.words[0]),
  },
  {
    name: 'script that fails halfway',
    reason: 'One script is meant to, so that its members must agree on what it has left.',
    errors: /^WRONGTYPE /,
    applies: (trial, error) => trial.is('scripts') && isIntendedFailure(error),
  },
  {
    name: 'no permission',
    reason: 'The client tries what its user may not do, and judges each denial by the rules.',
    errors: DENIED,
    applies: (trial) => trial.is('restricted user'),
  },
  {
    name: 'directory down',
    reason: 'A login through LDAP needs an answer of the directory.',
    errors: /^ERR LDAP lookup failed/,
    applies: (trial) =>
      trial.is('restricted user') &&
      trial.words[0] === 'AUTH' &&
      trial.run.state(newDirectory).state === 'down',
  },
  {
    name: 'cluster client',
    reason: 'READONLY marks a cluster client, which is redirected rather than proxied.',
    errors: /^MOVED /,
    applies: (trial) => trial.is('readonly'),
  },
  {
    name: 'slot in migration',
    reason: 'The client asks any group for a key while an orchestrator moves the slot key by key.',
    errors: /^ASK |^TRYAGAIN($| slots began to move)/,
    applies: (trial) => trial.is('migrating slot'),
  },
  {
    name: 'nothing to rename',
    reason: 'The key has expired or was not written, or another client has renamed it first.',
    errors: /^ERR no such key/,
    applies: (trial) => trial.is('renaming') && trial.sends(/^RENAME/),
  },
  {
    name: 'consumer group exists',
    reason: 'Another producer has created it, or an attempt that had no reply.',
    errors: /^BUSYGROUP/,
    applies: (trial) => trial.is('producer') && trial.words[0] === 'XGROUP',
  },
  {
    name: 'no stream to configure',
    reason: 'The command before it has failed to create the stream, or the stream is lost.',
    errors: /^ERR no such key/,
    applies: (trial) => trial.is('producer') && trial.words[0] === 'XCFGSET',
  },
  {
    name: 'queue destroyed',
    reason: 'An import, or the loss of a whole group, has taken the stream.',
    errors: /^(NOGROUP|UNBLOCKED the stream)/,
    applies: (trial) =>
      trial.is('worker') &&
      trial.words.some((word) => word.startsWith('{') && !trial.run.keys.isCurrent(word)),
  },
  {
    name: 'worker has left',
    reason: 'A server closes the connection of a blocked client that has closed its own half.',
    errors: /^NO-REPLY connection closed$/,
    applies: (trial) => trial.is('worker') && trial.context.isHalfClosed === true,
  },
  {
    name: 'index in change',
    reason: 'Several clients create, alter and drop the index that they search.',
    errors: anyOf(INDEX_ANSWERS),
    applies: (trial, error) => trial.is('search') && isAnswer(INDEX_ANSWERS, trial, error),
  },
  {
    name: 'listener gone',
    reason: 'The connection that is to get the invalidations has ended.',
    errors: /^ERR The client ID you want/,
    applies: (trial) => trial.is('cache') && trial.words.includes('REDIRECT'),
  },
  {
    name: 'command for all nodes',
    reason: 'It names a node or a group that has not answered.',
    errors: /^ERR the command has not reached/,
    applies: (trial) =>
      trial.is('configuration') &&
      trial.held('outage', 'degraded', 'no-holder', 'lag', 'slow-disk', 'full-disk', 'full-log'),
  },
  {
    name: 'setting for all nodes below level 3',
    reason: 'CONFIG SET reaches all nodes only from feature level 3 on.',
    errors: /^ERR CONFIG SET for all nodes needs/,
    applies: (trial) => trial.is('configuration') && trial.words[0] === 'CONFIG',
  },
  {
    name: 'local command',
    reason: 'It asks for something that the cluster does not have, or that another node has.',
    errors: anyOf(LOCAL_ANSWERS),
    applies: (trial, error) => trial.is('local') && isAnswer(LOCAL_ANSWERS, trial, error),
  },
  {
    name: 'witness',
    reason: 'A witness has no data.',
    errors: /^MOVED |witness/,
    applies: (trial) => trial.is('local') && trial.node.isWitness,
  },
];
