import type { Command, ContainerCommand, LocalCommand } from '../command.ts';
import { CommandTable } from '../command-table.ts';
import { auth } from '../connection/auth.ts';
import { client } from '../connection/client.ts';
import { hello } from '../connection/hello.ts';
import { ping } from '../connection/ping.ts';
import { quit, reset } from '../connection/quit.ts';
import { subscriptionCommands } from '../pubsub/subscribe.ts';
import { command } from '../server/command.ts';
import { info } from '../server/info.ts';
import { sentinelCommand } from './sentinel.ts';
import type { LocalSentinel } from './watch.ts';

/** CLIENT, as far as it is about the connection that sends it. */
const ownClient: ContainerCommand = {
  ...client,
  subcommands: client.subcommands.filter(({ flags }) => !flags.includes('admin')),
};

/** The commands of `raft.sentinel-port`. Those for data are unknown there, as Sentinel's are elsewhere. */
export function sentinelTable(sentinel: LocalSentinel): CommandTable {
  const role: LocalCommand = {
    kind: 'local',
    name: 'role',
    arity: 1,
    flags: ['loading', 'stale', 'fast', 'sentinel'],
    group: 'server',
    since: '2.8.12',
    summary: 'Returns the Sentinel role and the master names.',
    complexity: 'O(1)',
    syntax: '',
    run: () => ['sentinel', sentinel.names],
  };
  const subscriptions = subscriptionCommands.filter(({ keys }) => keys === undefined);
  const connection: readonly Command[] = [auth, ownClient, hello, ping, quit, reset];
  return new CommandTable([
    ...connection,
    ...subscriptions,
    command,
    info,
    role,
    sentinelCommand(sentinel),
  ]);
}
