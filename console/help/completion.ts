import { commandOf, type Docs, groupsIn, subcommandsOf, wordsIn } from './lookup.ts';

export interface Completion {
  /** The beginning of a word that stands before the caret. */
  readonly typed: string;
  /** The whole words that can take its place, in the case in which the user types. */
  readonly choices: readonly string[];
}

/** Returns the words that can follow `before`. Keywords need a first letter, since a value may be meant. */
function wordsAfter(docs: Docs, before: readonly string[], typed: string): readonly string[] {
  const isHelp = before[0] === 'HELP';
  const words = isHelp ? before.slice(1) : before;
  const [first] = words;
  if (first === undefined) {
    const names = docs.map(({ name }) => name).filter((name) => !name.includes(' '));
    return typed === '' ? [] : [...names, ...(isHelp ? groupsIn(docs) : ['HELP'])];
  }
  const subcommands = words.length === 1 ? subcommandsOf(docs, first) : [];
  if (subcommands.length > 0) return subcommands.map(({ name }) => name.slice(first.length + 1));
  return isHelp || typed === '' ? [] : (commandOf(docs, words)?.keywords ?? []);
}

/** Completes the last word of `line`, which ends at the caret. */
export function completionOf(docs: Docs, line: string): Completion {
  // The added character makes a word of its own after a space, unless a quote is open.
  const before = wordsIn(`${line}.`);
  const wanted = before.pop()?.slice(0, -1) ?? '';
  const typed = wanted === '' ? '' : (/\S*$/.exec(line)?.[0] ?? '');
  const isLowerCase = /[a-z]/.test(typed || line);
  const choices = wordsAfter(docs, before, typed)
    .filter((word) => word.toUpperCase().startsWith(wanted))
    .sort()
    .map((word) => (isLowerCase ? word.toLowerCase() : word));
  return { typed, choices };
}
