import type { CommandFlag, CommandGroup, LocalCommand } from '../command.ts';

const FLAGS: readonly CommandFlag[] = ['admin', 'noscript', 'loading', 'stale', 'module'];
const GROUP: CommandGroup = 'raft';

/**
 * A command of the RAFT family. These check their arguments themselves, because the order of the
 * checks is part of the interface, and know best in which states of the node they can be served.
 */
export function raftCommand(
  command: Pick<LocalCommand, 'name' | 'summary' | 'syntax' | 'run' | 'level' | 'needsLevel'> & {
    readonly flags?: readonly CommandFlag[];
    readonly complexity?: string;
    readonly since?: string;
  },
): LocalCommand {
  return {
    flags: FLAGS,
    complexity: 'O(1)',
    since: '0.1.0',
    ...command,
    kind: 'local',
    arity: -1,
    group: GROUP,
  };
}
