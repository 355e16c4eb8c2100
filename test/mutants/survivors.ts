import type { Mutant } from './instrument.ts';

/** A mutant that may survive, because it cannot matter. */
export interface Entry {
  readonly file: string;
  readonly name: string;
}

/** Reads `survivors.txt`: files, below each the names of its mutants, and below those their reason. */
export function parseSurvivors(text: string): Entry[] {
  const entries: Entry[] = [];
  let file = '';
  let unexplained: string | null = null;
  for (const line of text.split('\n').filter((line) => !/^(#|$)/.test(line))) {
    if (line.startsWith('    ')) unexplained = null;
    else if (line.startsWith('  ')) {
      unexplained = line.trim();
      entries.push({ file, name: unexplained });
    } else if (unexplained === null) file = line;
    else break;
  }
  if (unexplained !== null) throw new Error(`No reason is given for ${file} ${unexplained}`);
  return entries;
}

/** Finds the survivors that are not listed, and the entries that name no survivor. */
export function compareSurvivors(survivors: readonly Mutant[], entries: readonly Entry[]) {
  const isIn = (list: readonly Entry[], { file, name }: Entry): boolean =>
    list.some((other) => other.file === file && other.name === name);
  return {
    unlisted: survivors.filter((mutant) => !isIn(entries, mutant)),
    stale: entries.filter((entry) => !isIn(survivors, entry)),
  };
}
