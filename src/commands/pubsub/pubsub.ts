import { localBudget } from '../../budget/budget.ts';
import type { Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import type { ContainerCommand, LocalCommand, LocalContext } from '../command.ts';
import { Glob } from '../glob.ts';
import { helpCommand, tooManyArguments } from '../help.ts';
import type { SubscriptionKind } from './kinds.ts';

type Facts = Pick<LocalCommand, 'name' | 'arity' | 'since' | 'summary' | 'syntax' | 'run'>;

function subcommand(facts: Facts): LocalCommand {
  return {
    ...facts,
    kind: 'local',
    flags: ['pubsub', 'loading', 'stale'],
    group: 'pubsub',
    complexity: 'O(N) for N channels',
  };
}

function names(kind: SubscriptionKind): LocalCommand['run'] {
  return ({ node }, args): Reply => {
    if (args.count > 3) return tooManyArguments(args);
    const all = node.subscriptions.names(kind);
    if (args.count < 3) return all;
    const glob = new Glob(args.string(2), localBudget());
    return all.filter((name) => glob.matches(name));
  };
}

/**
 * Cluster clients add up the counts of all nodes, or of all masters, while a client with one address
 * needs the total there. So a follower tells cluster clients 0, and the leader counts for it.
 */
function leavesCountToLeader({ node, session }: LocalContext): boolean {
  return node.role === 'follower' && (session.readOnly || session.knowsCluster);
}

/** The subscribers of one name; without a name, the number of names. */
function count(context: LocalContext, kind: SubscriptionKind, name?: string): number {
  const { subscriptions } = context.node;
  const own = context.session.mode.isStandalone ? null : subscriptions.own(kind);
  if (own !== null) return name === undefined ? own.size : (own.get(name)?.size ?? 0);
  if (leavesCountToLeader(context)) return 0;
  return name === undefined ? subscriptions.nameCount(kind) : subscriptions.count(kind, name);
}

function counts(kind: SubscriptionKind): LocalCommand['run'] {
  return (context, args): Reply =>
    readStrings(args, 2).flatMap((name) => [name, count(context, kind, name)]);
}

const SUBCOMMANDS: readonly LocalCommand[] = [
  subcommand({
    name: 'pubsub|channels',
    arity: -2,
    since: '2.8.0',
    summary: 'Lists channels with subscribers, on all nodes.',
    syntax: '[pattern]',
    run: names('channel'),
  }),
  subcommand({
    name: 'pubsub|numsub',
    arity: -2,
    since: '2.8.0',
    summary: 'Counts the subscribers of channels, on all nodes.',
    syntax: '[channel [channel ...]]',
    run: counts('channel'),
  }),
  subcommand({
    name: 'pubsub|numpat',
    arity: 2,
    since: '2.8.0',
    summary: 'Counts the patterns that clients have subscribed to, on all nodes.',
    syntax: '',
    run: (context) => count(context, 'pattern'),
  }),
  subcommand({
    name: 'pubsub|shardchannels',
    arity: -2,
    since: '7.0.0',
    summary: 'Lists shard channels with subscribers, on all nodes.',
    syntax: '[pattern]',
    run: names('shard'),
  }),
  subcommand({
    name: 'pubsub|shardnumsub',
    arity: -2,
    since: '7.0.0',
    summary: 'Counts the subscribers of shard channels, on all nodes.',
    syntax: '[shardchannel [shardchannel ...]]',
    run: counts('shard'),
  }),
];

export const pubsub: ContainerCommand = {
  kind: 'container',
  name: 'pubsub',
  arity: -2,
  flags: [],
  group: 'pubsub',
  since: '2.8.0',
  summary: 'Commands about channels and their subscribers.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [
    ...SUBCOMMANDS,
    helpCommand('pubsub', { group: 'pubsub', since: '6.2.0' }, SUBCOMMANDS),
  ],
};
