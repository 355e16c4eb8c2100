import type { CommandDocView } from '../../src/status/api-data-types.ts';

/** The node's commands and subcommands, sorted by name. */
export type Docs = readonly CommandDocView[];

/** Returns the words of a line in capitals. A quoted argument is one word, also while it is still open. */
export function wordsIn(line: string): string[] {
  return line.toUpperCase().match(/(?:"(?:[^"\\]|\\.?)*"?|'(?:[^'\\]|\\.?)*'?|[^\s"'])+/g) ?? [];
}

/** Finds the subcommand that the words begin with, or else the command. */
export function commandOf(
  docs: Docs,
  [first, second]: readonly string[],
): CommandDocView | undefined {
  const named = (wanted?: string): CommandDocView | undefined =>
    docs.find(({ name }) => name === wanted);
  return named(`${first} ${second}`) ?? named(first);
}

export function subcommandsOf(docs: Docs, container: string): Docs {
  return docs.filter(({ name }) => name.startsWith(`${container} `));
}

/** Returns the names of the command groups as `help` takes them. */
export function groupsIn(docs: Docs): string[] {
  return [...new Set(docs.map(({ group }) => `@${group}`))].sort();
}

export function usageOf({ name, syntax }: CommandDocView): string {
  return `${name} ${syntax}`.trimEnd();
}
