import { readStrings } from '../args.ts';
import type { LocalCommand } from '../command.ts';
import { DEFERRED } from '../local.ts';
import type { SubscriptionKind } from './kinds.ts';

interface Form {
  readonly name: string;
  readonly kind: SubscriptionKind;
  readonly ends: boolean;
  readonly since: string;
  readonly summary: string;
  readonly argument: string;
}

const SHARD_CHANNELS = {
  keys: [{ first: 1, last: -1, step: 1, access: 'not_key' }],
} as const;

const FORMS: readonly Form[] = [
  {
    name: 'subscribe',
    kind: 'channel',
    ends: false,
    since: '2.0.0',
    summary: 'Subscribes to channels.',
    argument: 'channel',
  },
  {
    name: 'unsubscribe',
    kind: 'channel',
    ends: true,
    since: '2.0.0',
    summary: 'Ends subscriptions to channels; without a name, to all.',
    argument: 'channel',
  },
  {
    name: 'psubscribe',
    kind: 'pattern',
    ends: false,
    since: '2.0.0',
    summary: 'Subscribes to all channels that match patterns.',
    argument: 'pattern',
  },
  {
    name: 'punsubscribe',
    kind: 'pattern',
    ends: true,
    since: '2.0.0',
    summary: 'Ends subscriptions to patterns; without one, to all.',
    argument: 'pattern',
  },
  {
    name: 'ssubscribe',
    kind: 'shard',
    ends: false,
    since: '7.0.0',
    summary: 'Subscribes to shard channels.',
    argument: 'shardchannel',
  },
  {
    name: 'sunsubscribe',
    kind: 'shard',
    ends: true,
    since: '7.0.0',
    summary: 'Ends subscriptions to shard channels; without a name, to all.',
    argument: 'shardchannel',
  },
];

/** SUBSCRIBE and its kin: answered once for each name, by the node that has the client. */
export const subscriptionCommands: readonly LocalCommand[] = FORMS.map(
  ({ name, kind, ends, since, summary, argument }) => ({
    kind: 'local',
    name,
    arity: ends ? -1 : -2,
    flags: ['pubsub', 'noscript', 'loading', 'stale'],
    group: 'pubsub',
    since,
    summary,
    complexity: 'O(N) for N names',
    syntax: ends ? `[${argument} [${argument} ...]]` : `${argument} [${argument} ...]`,
    ...(kind === 'shard' ? SHARD_CHANNELS : {}),
    ...(ends ? {} : { channels: kind === 'pattern' ? ('patterns' as const) : ('all' as const) }),
    isForSubscribers: true,
    run({ node, session }, args) {
      const names = readStrings(args, 1);
      const refusal =
        kind === 'shard' && !ends ? node.groups.refuseShardChannels(session, names) : null;
      if (refusal !== null) return refusal;
      if (ends) node.subscriptions.end(session, kind, names);
      else node.subscriptions.begin(session, kind, names);
      return DEFERRED;
    },
  }),
);
