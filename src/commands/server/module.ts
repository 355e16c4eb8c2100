import { MapReply, type Reply } from '../../resp/reply.ts';
import type { CommandGroup, ContainerCommand, LocalCommand } from '../command.ts';
import { helpCommand } from '../help.ts';

/** The module that has the commands of a group in Redis 8. Here they are built in. */
export const MODULE_OF_GROUP: Readonly<Partial<Record<CommandGroup, string>>> = {
  json: 'ReJSON',
  search: 'search',
  bf: 'bf',
};

/** 8.0.0: since Redis 8 its modules have its version. Clients compare it with a minimum. */
export const MODULE_VERSION = 80000;

export function modulesReply(): Reply {
  return Object.values(MODULE_OF_GROUP).map(
    (name) =>
      new MapReply([
        ['name', name],
        ['ver', MODULE_VERSION],
        ['path', ''],
        ['args', []],
      ]),
  );
}

const moduleList: LocalCommand = {
  kind: 'local',
  name: 'module|list',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'server',
  since: '4.0.0',
  summary: 'Lists the modules of Redis whose commands are built in.',
  complexity: 'O(1)',
  syntax: '',
  tips: ['nondeterministic_output_order'],
  run: modulesReply,
};

export const module: ContainerCommand = {
  kind: 'container',
  name: 'module',
  arity: -2,
  flags: [],
  group: 'server',
  since: '4.0.0',
  summary: 'Commands about modules.',
  complexity: 'Depends on the sub-command.',
  syntax: '',
  subcommands: [
    moduleList,
    helpCommand('module', { group: 'server', since: '5.0.0' }, [moduleList]),
  ],
};
