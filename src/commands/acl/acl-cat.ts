import type { FeatureLevel } from '../../base/feature-level.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import { aclCategories } from '../categories.ts';
import type { Command, CommandFlag, CommandLookup, LocalCommand } from '../command.ts';

const FLAGS: readonly CommandFlag[] = ['noscript', 'loading', 'stale'];

/** In Redis's order. */
const CATEGORIES: readonly string[] = [
  'keyspace',
  'read',
  'write',
  'set',
  'sortedset',
  'list',
  'hash',
  'string',
  'bitmap',
  'hyperloglog',
  'geo',
  'stream',
  'pubsub',
  'admin',
  'fast',
  'slow',
  'blocking',
  'dangerous',
  'connection',
  'transaction',
  'scripting',
  'json',
  'bloom',
  'search',
];

export const aclCat: LocalCommand = {
  kind: 'local',
  name: 'acl|cat',
  arity: -2,
  flags: FLAGS,
  group: 'server',
  since: '6.0.0',
  summary: 'Lists the categories of commands, or the commands of one.',
  complexity: 'O(N) with N commands',
  syntax: '[category]',
  run({ table, node }, args) {
    if (args.count > 3) {
      const name = args.string(1);
      return new ErrorReply(
        `ERR unknown subcommand or wrong number of arguments for '${name}'. Try ACL HELP.`,
      );
    }
    if (args.count === 2) return CATEGORIES;
    const category = args.string(2).toLowerCase();
    if (!CATEGORIES.includes(category)) {
      return new ErrorReply(`ERR Unknown category '${args.string(2)}'`);
    }
    return commandsIn(table, category, node.users.keyspace.level);
  },
};

function commandsIn(table: CommandLookup, category: string, level: FeatureLevel): Reply {
  const names: string[] = [];
  const add = (command: Command): void => {
    if (aclCategories(command, level).includes(category)) names.push(command.name);
    if (command.kind === 'container') command.subcommands.forEach(add);
  };
  table.list().forEach(add);
  return names;
}
