import { messageOf } from '../base/message-of.ts';
import { isAbsolutePath, withSlashes } from '../base/paths.ts';
import { normalizeTextFile } from '../base/text-file.ts';
import { globMatches } from '../commands/glob.ts';
import { type Directive, hasTrailingComment, type Problems, withoutSecrets } from './directives.ts';
import { fromByteString, splitLine, toByteString, trimSpace } from './words.ts';

export interface ConfigFiles {
  /** A whole file as a byte string; `-` is standard input. Throws if it cannot be read. */
  readonly read: (path: string) => string;
  /** The names in a directory; none if it does not exist. Throws if it cannot be read. */
  readonly list: (path: string) => readonly string[];
}

const MAX_INCLUDE_DEPTH = 16;
const WILDCARD = /[*?[]/;

/** Reads configuration files and the files that they include. */
export class FileReader {
  readonly #files: ConfigFiles;
  readonly #problems: Problems;
  readonly #dir: () => string;

  /** `dir` gives that parameter as of the directives read so far. */
  constructor(files: ConfigFiles, problems: Problems, dir: () => string) {
    this.#files = files;
    this.#problems = problems;
    this.#dir = dir;
  }

  /** The directives of a file, in order. */
  *read(path: string, includedBy: readonly string[] = []): Generator<Directive> {
    const included = includedBy.length > 0 ? ` of '${path}'` : '';
    for (const [i, text] of this.#open(path).split('\n').entries()) {
      // Lines copied from web pages are often indented with no-break spaces.
      const line = trimSpace(text).replace(/^(?:\xc2\xa0[ \t]*)+/, '');
      if (line === '' || line.startsWith('#')) continue;
      const place = `Reading the configuration file, at line ${i + 1}${included}`;
      const words = splitLine(line);
      const shown = withoutSecrets(words ?? line.split(/\s+/), line);
      const directive = { words: words ?? [], shown, place, hasComment: hasTrailingComment(line) };
      if (words === null) this.#problems.add(directive, 'Unbalanced quotes in configuration line');
      else if (words.length > 0) yield* this.expand(directive, [...includedBy, path]);
    }
  }

  /** The directives that an `include` stands for; any other directive stands for itself. */
  *expand(directive: Directive, includedBy: readonly string[]): Generator<Directive> {
    const [name = '', ...patterns] = directive.words;
    if (name.toLowerCase() !== 'include') {
      yield directive;
      return;
    }
    if (patterns.length === 0 || (directive.hasComment === true && patterns.includes('#'))) {
      this.#problems.add(directive, 'wrong number of arguments');
      return;
    }
    for (const path of patterns.flatMap((word) => this.#find(directive, fromByteString(word)))) {
      if (includedBy.includes(path) || includedBy.length > MAX_INCLUDE_DEPTH) {
        this.#problems.add(directive, 'files include each other too deeply');
        this.#problems.throwIfAny();
      }
      yield* this.read(path, includedBy);
    }
  }

  #open(path: string): string {
    try {
      return normalizeTextFile(this.#files.read(path));
    } catch (cause) {
      this.#problems.addUnreadable(path, messageOf(cause));
      return '';
    }
  }

  /** A relative pattern is tried in the working directory, then in `dir`, where Redis looks. */
  #find(directive: Directive, pattern: string): readonly string[] {
    const isLiteral = !WILDCARD.test(pattern);
    try {
      for (const base of isAbsolutePath(pattern) ? [''] : ['', `${this.#dir()}/`]) {
        const found = this.#glob(base, withSlashes(pattern).split('/'));
        if (found.length > 0) return found;
      }
    } catch (cause) {
      if (!isLiteral) this.#problems.add(directive, messageOf(cause));
    }
    return isLiteral ? [pattern] : [];
  }

  /** The matching paths, sorted. `base` is empty or ends in a slash. */
  #glob(base: string, [part = '', ...rest]: readonly string[]): string[] {
    const names =
      rest.length > 0 && !WILDCARD.test(part)
        ? [part]
        : this.#files
            .list(base || '.')
            .filter((name) => matches(part, name))
            .sort();
    return names.flatMap((name) =>
      rest.length === 0 ? [base + name] : this.#glob(`${base}${name}/`, rest),
    );
  }
}

/** As in a shell: wildcards skip hidden files, and `[!a]` negates. */
function matches(pattern: string, name: string): boolean {
  if (name === pattern) return true;
  if (name.startsWith('.') && !pattern.startsWith('.')) return false;
  return globMatches(toByteString(pattern.replaceAll('[!', '[^')), toByteString(name));
}
