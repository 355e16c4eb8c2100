import type { Command, CommandLookup } from '../../commands/command.ts';
import { type Argument, parseSyntax } from '../../commands/syntax.ts';
import type { CommandDocView } from '../../status/api-data-types.ts';

function tokensOf({ token, parts }: Argument): string[] {
  return [...(token === undefined ? [] : [token]), ...parts.flatMap(tokensOf)];
}

function docOf({
  name,
  syntax,
  summary,
  complexity,
  since,
  group,
  deprecated,
}: Command): CommandDocView {
  return {
    name: name.replace('|', ' ').toUpperCase(),
    syntax,
    keywords: [...new Set(parseSyntax(syntax).flatMap(tokensOf))],
    summary,
    complexity,
    since,
    group,
    replacedBy: deprecated?.instead ?? null,
  };
}

/** Lists the commands of COMMAND DOCS by name, each with the syntax line that its arguments are made from. */
export function commandDocs(table: CommandLookup): CommandDocView[] {
  return table
    .list()
    .filter(({ name }) => !table.hidden.has(name))
    .flatMap((command) => [command, ...(command.kind === 'container' ? command.subcommands : [])])
    .map(docOf)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}
