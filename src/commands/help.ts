import type { Args } from '../resp/args.ts';
import { ErrorReply, type Reply, SimpleString } from '../resp/reply.ts';
import type { DataCommand, LocalCommand } from './command.ts';

/** The sub-command HELP of a container with these other `subcommands`. */
export function helpCommand(
  container: string,
  facts: Pick<LocalCommand, 'group' | 'since' | 'categories'>,
  subcommands: readonly (DataCommand | LocalCommand)[],
): LocalCommand {
  const help: LocalCommand = {
    ...facts,
    kind: 'local',
    name: `${container}|help`,
    arity: 2,
    flags: ['loading', 'stale'],
    summary: 'Lists the subcommands.',
    complexity: 'O(1)',
    syntax: '',
    run: () => helpText(container, [...subcommands, help]),
  };
  return help;
}

/** One line per way to call a container, followed by what it does. */
function helpText(container: string, subcommands: readonly (DataCommand | LocalCommand)[]): Reply {
  const name = container.toUpperCase();
  const lines = [`${name} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:`];
  for (const command of subcommands) {
    const called = command.name.slice(container.length + 1).toUpperCase();
    lines.push(`${called} ${command.syntax}`.trim(), `    ${command.summary}`);
  }
  return lines.map((line) => new SimpleString(line));
}

/** For a subcommand whose arity sets no upper limit. */
export function tooManyArguments(args: Args): ErrorReply {
  return new ErrorReply(
    `ERR unknown subcommand or wrong number of arguments for '${args.string(1)}'. ` +
      `Try ${args.string(0).toUpperCase()} HELP.`,
  );
}
