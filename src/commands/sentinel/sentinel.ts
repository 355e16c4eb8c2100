import { localBudget } from '../../budget/budget.ts';
import { ErrorReply, NULL_ARRAY, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import { isAlive } from '../cluster/layout.ts';
import type { ContainerCommand, LocalCommand, LocalContext } from '../command.ts';
import { Glob } from '../glob.ts';
import { helpCommand } from '../help.ts';
import { DEFERRED } from '../local.ts';
import { describeMaster, describeReplica, describeSentinel } from './descriptions.ts';
import { type LocalSentinel, type Watched, watched } from './watch.ts';

const NO_MASTER: ErrorReply = new ErrorReply('ERR No such master with that name');
const MAX_NAME_CHARS = 256;

type Run = LocalCommand['run'];
type Answer = (found: Watched, context: LocalContext, name: string) => Reply;

const FORMS = {
  ckquorum: [3, '2.8.4', 'name', 'Tells whether a leader can be elected.'],
  config: [-2, '6.2.0', '', 'Not supported: use CONFIG on the data port.'],
  failover: [3, '2.8.4', 'name', 'Transfers leadership to another node.'],
  flushconfig: [2, '2.8.4', '', 'Does nothing: there is nothing to keep.'],
  'get-master-addr-by-name': [3, '2.8.4', 'name', 'Returns the address of the leader.'],
  'is-master-down-by-addr': [
    6,
    '2.8.4',
    'ip port current-epoch runid',
    'Tells whether there is no leader.',
  ],
  master: [3, '2.8.4', 'name', 'Describes the leader.'],
  masters: [2, '2.8.4', '', 'Describes the leader under each of its names.'],
  monitor: [-2, '2.8.4', '', 'Not supported: RAFT.CLUSTER JOIN adds a node.'],
  myid: [2, '6.2.0', '', 'Tells the name of this node.'],
  'pending-scripts': [2, '2.8.4', '', 'There are none.'],
  remove: [-2, '2.8.4', '', 'Not supported: RAFT.NODE REMOVE removes a node.'],
  replicas: [3, '5.0.0', 'name', 'Describes the followers.'],
  reset: [3, '2.8.4', 'pattern', 'Counts the names that match.'],
  sentinels: [3, '2.8.4', 'name', 'Lists the other nodes that have a Sentinel port.'],
  set: [-2, '2.8.4', '', 'Not supported: use CONFIG SET raft.election-timeout on the data port.'],
  slaves: [3, '2.8.0', 'name', 'The same as REPLICAS.'],
} as const;

type Word = keyof typeof FORMS;

/** They change something for everybody. */
const FOR_ADMINISTRATORS: readonly string[] = ['config', 'failover', 'monitor', 'remove', 'set'];

/**
 * SENTINEL, for programs that find their Redis by it. Every node answers for its cluster.
 */
export function sentinelCommand(sentinel: LocalSentinel): ContainerCommand {
  return commandWith(answers(sentinel));
}

/** For the rules of users, which are given on the port for data and may name it all the same. */
export const SENTINEL_IN_RULES: ContainerCommand = commandWith({});

function commandWith(runs: { readonly [K in Word]?: Run }): ContainerCommand {
  const subcommands = (Object.keys(FORMS) as Word[]).map((word): LocalCommand => {
    const [arity, since, syntax, summary] = FORMS[word];
    const admin = FOR_ADMINISTRATORS.includes(word) ? (['admin'] as const) : [];
    return {
      kind: 'local',
      name: `sentinel|${word}`,
      arity,
      flags: ['loading', 'stale', 'sentinel', ...admin],
      group: 'server',
      since,
      summary,
      complexity: 'O(N) with N nodes',
      syntax,
      run: runs[word] ?? notSupported(word, summary),
    };
  });
  return {
    kind: 'container',
    name: 'sentinel',
    arity: -2,
    flags: ['sentinel'],
    group: 'server',
    since: '2.8.4',
    summary: 'Reports the leader and followers to Sentinel clients.',
    complexity: 'Depends on the sub-command.',
    syntax: '',
    subcommands: [
      ...subcommands,
      helpCommand('sentinel', { group: 'server', since: '6.2.0' }, subcommands),
    ],
  };
}

/** Others would look like lines of INFO, or like several words of a message. */
function isName(sentinel: LocalSentinel, name: string): boolean {
  return name.length <= MAX_NAME_CHARS && /^[!-~]+$/.test(name) && sentinel.knows(name);
}

function notSupported(word: string, summary: string): Run {
  const instead = summary.replace(/^Not supported: /, '');
  const error = new ErrorReply(`ERR SENTINEL ${word.toUpperCase()} is not supported: ${instead}`);
  return () => error;
}

function answers(sentinel: LocalSentinel): { readonly [K in Word]?: Run } {
  /** The argument is a name for the leader. */
  const about =
    (answer: Answer): Run =>
    (context, args) => {
      const found = watched(context, sentinel);
      const name = args.string(2);
      if (found === null || !isName(sentinel, name)) return NO_MASTER;
      sentinel.note(name);
      return answer(found, context, name);
    };
  const describe: Answer = (found, { node, session }, name) =>
    describeMaster(name, found, {
      patienceMs: sentinel.patienceMs,
      epoch: node.cluster(session.isSecure).term,
    });
  const replicas = about((found) => found.replicas.map((each) => describeReplica(each, found)));
  return {
    ckquorum: about(quorumReply),
    failover: (context, args) => {
      if (watched(context, sentinel) === null || !isName(sentinel, args.string(2)))
        return NO_MASTER;
      sentinel.failover(context.defer());
      return DEFERRED;
    },
    flushconfig: () => OK,
    'get-master-addr-by-name': (context, args) => {
      if (watched(context, sentinel) === null || !isName(sentinel, args.string(2)))
        return NULL_ARRAY;
      return about(({ master }) => [master.host, String(master.port)])(context, args);
    },
    'is-master-down-by-addr': (context) => [
      watched(context, sentinel)?.isDown === true ? 1 : 0,
      '*',
      0,
    ],
    master: onceLed(sentinel, about(describe)),
    masters: onceLed(sentinel, (context) => {
      const found = watched(context, sentinel);
      if (found === null) return [];
      return sentinel.names.map((name) => describe(found, context, name));
    }),
    myid: ({ node, session }) =>
      node.cluster(session.isSecure).nodes.find((each) => each.myself)?.name ?? null,
    'pending-scripts': () => [],
    replicas,
    reset: (_context, args) => {
      const glob = new Glob(args.string(2), localBudget());
      return sentinel.names.filter((name) => glob.matches(name)).length;
    },
    sentinels: about((found) => found.others.map(describeSentinel)),
    slaves: replicas,
  };
}

/** During an election it waits for the end: programs take a missing master for a failure. */
function onceLed(sentinel: LocalSentinel, answer: Run): Run {
  return (context, args) => {
    if (watched(context, sentinel)?.isDown !== true) return answer(context, args);
    const reply = context.defer();
    const kept = args.copy();
    sentinel.whenLed(() => reply(answer(context, kept) as Reply));
    return DEFERRED;
  };
}

function quorumReply({ master, isDown, replicas }: Watched): Reply {
  const all = [master, ...replicas].filter(({ isReader }) => !isReader);
  const alive = all.filter(isAlive).length;
  if (!isDown && alive * 2 > all.length) {
    return new SimpleString(
      `OK ${alive} usable Sentinels. Quorum and failover authorization can be reached`,
    );
  }
  return new ErrorReply(
    `NOQUORUM ${alive} usable Sentinels. Not enough available Sentinels to reach the majority`,
  );
}
