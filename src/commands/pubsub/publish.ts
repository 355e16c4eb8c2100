import type { Message } from '../../keyspace/outbox.ts';
import { readPart } from '../args.ts';
import { type Command, type CommandFacts, type DataCommand, dataCommand } from '../command.ts';

/**
 * Whether the command sends messages. Those run like reads, but have an effect: they must not be
 * repeated, and only the leader can give them an order.
 */
export function publishes({ kind, flags }: Pick<Command, 'kind' | 'flags'>): boolean {
  return kind === 'read' && flags.includes('pubsub');
}

function publishCommand(
  kind: Message['kind'],
  facts: Pick<CommandFacts, 'name' | 'since' | 'summary' | 'syntax' | 'keys'>,
): DataCommand {
  return dataCommand<Message>({
    ...facts,
    // It changes nothing, so the leader makes it an entry only for the subscribers of other nodes.
    kind: 'read',
    arity: 3,
    flags: ['pubsub', 'loading', 'stale', 'fast'],
    channels: 'first',
    group: 'pubsub',
    complexity:
      'O(N+M) with N clients on the channel and M patterns that any client has subscribed to',
    parse: (args) => ({ kind, channel: args.string(1), text: readPart(args, 2) }),
    run({ keyspace, budget }, message) {
      budget.text(message.text.length);
      budget.spendBytes(message.text.length);
      return keyspace.outbox.publish(message);
    },
  });
}

export const publish: DataCommand = publishCommand('channel', {
  name: 'publish',
  since: '2.0.0',
  summary: 'Sends a message to the clients that have subscribed to a channel, on all nodes.',
  syntax: 'channel message',
});

export const spublish: DataCommand = publishCommand('shard', {
  name: 'spublish',
  since: '7.0.0',
  summary: 'Sends a message to the clients that have subscribed to a shard channel, on all nodes.',
  syntax: 'shardchannel message',
  keys: [{ first: 1, last: 1, step: 1, access: 'not_key' }],
});
