import { VERSION } from '../base/version.ts';
import { findParameter, isSensitive } from './parameters.ts';
import { fromByteString, splitLine } from './words.ts';

/** One parameter with its words, from any source. */
export interface Directive {
  /** Byte strings; the first is the name, as typed. */
  readonly words: readonly string[];
  /** How messages quote it, with secrets left out. */
  readonly shown: string;
  /** Where it was found, for messages. */
  readonly place: string;
  /** Its line seems to end in a comment, which is read as further words. */
  readonly hasComment?: boolean;
}

/** Why balsa does not start, as lines for the user. */
export class LaunchError extends Error {
  override readonly name = 'LaunchError';
  readonly code = 'ERR_BALSA_LAUNCH';
  readonly lines: readonly string[];

  constructor(lines: readonly string[], options?: ErrorOptions) {
    super(lines.join('\n'), options);
    this.lines = lines;
  }
}

/** A parameter has turned out to be unusable while the server starts. */
export class ConfigError extends Error {
  readonly code = 'BAD_CONFIG';
}

const COMMAND_LINE = 'Reading the command line';
const TITLE = `*** FATAL CONFIG FILE ERROR (balsa ${VERSION}) ***`;

/** The arguments of balsa-server, parsed as Redis does. */
export interface CommandLine {
  /** `-` is standard input. */
  readonly file: string | null;
  /** Standard input is read after the file. */
  readonly standardInput: boolean;
  readonly options: readonly Directive[];
}

/**
 * Redis's own grammar: a file first, unless the first word starts with a dash; `-` as first or last
 * word; then options, each a word that starts with `--` and the words up to the next one. No
 * command-line library supports it, as an option may have any number of words, even none.
 * `argv` holds byte strings.
 */
export function readCommandLine(argv: readonly string[]): CommandLine {
  let words = argv;
  const standardInput = words.at(-1) === '-' || words[0] === '-';
  if (words.at(-1) === '-') words = words.slice(0, -1);
  if (words[0] === '-') words = words.slice(1);
  const first = words[0];
  const file = argv[0] !== '-' && first !== undefined && !first.startsWith('-') ? first : null;
  if (file !== null) words = words.slice(1);
  return {
    file: file === null ? null : fromByteString(file),
    standardInput,
    options: [...readOptions(words)],
  };
}

function* readOptions(argv: readonly string[]): Generator<Directive> {
  let words: string[] = [];
  let shown: string[] = [];
  for (const word of argv) {
    if (word.startsWith('--') && !isPassword(words, word)) {
      if (words.length > 0) yield option(words, shown);
      // One word may hold a whole directive, as in '--port 6379'.
      words = splitLine(word.slice(2)) ?? [word.slice(2)];
      shown = [word.slice(2)];
    } else {
      words.push(word);
      shown.push(`"${word}"`);
    }
  }
  if (words.length > 0) yield option(words, shown);
}

/** A password may begin with two dashes. A parameter's name in its place means that it is missing. */
function isPassword([name = '', ...values]: readonly string[], word: string): boolean {
  const isOption = word.includes(' ') || findParameter(word.slice(2)) !== undefined;
  return values.length === 0 && isSensitive(name) && !isOption;
}

function option(words: readonly string[], shown: readonly string[]): Directive {
  return {
    words,
    shown: withoutSecrets(words, shown.join(' ')),
    place: COMMAND_LINE,
  };
}

/** A directive as text for messages. */
export function withoutSecrets(words: readonly string[], shown: string): string {
  const name = words[0]?.toLowerCase();
  const endsInSecret =
    name === 'rename-command' || (name === 'sentinel' && /pass|rename/i.test(words[1] ?? ''));
  if (endsInSecret && words[2]) return `${words[0]} ${words[1]} (redacted)`;
  const secret = name === 'user' || words.some((word) => isSensitive(word.split('=', 1)[0] ?? ''));
  return secret ? `${words[0] ?? ''} (redacted)` : fromByteString(shown);
}

/** A wrong directive, reported in Redis's format. */
export function configError(directive: Directive, ...reasons: readonly string[]): LaunchError {
  return new LaunchError(['', TITLE, directive.place, `>>> '${directive.shown}'`, ...reasons]);
}

export const COMMENT_HINT =
  "A comment needs its own line: after a directive, '#' and what follows are arguments";

/** Whether a line has a `#` where other formats begin a comment. In `user` lines it also begins a hash. */
export function hasTrailingComment(line: string): boolean {
  return /\s#(?![0-9a-f]{64})/i.test(line.replace(/"(?:\\.|[^"\\])*"|'[^']*'/g, '""'));
}

/** More bad lines than this mean that the file is no configuration file. */
const MAX_PROBLEMS = 200;

/** Collects everything that is wrong with a configuration, so that one start reports it all. */
export class Problems {
  readonly #reports: Set<string> = new Set();
  readonly #isForLibrary: boolean;

  /** With `isForLibrary`, the command line is made from the options of `start()`, and reports name those. */
  constructor(isForLibrary = false) {
    this.#isForLibrary = isForLibrary;
  }

  add(directive: Directive, ...reasons: readonly string[]): void {
    const hint = directive.hasComment === true ? [COMMENT_HINT] : [];
    if (this.#isForLibrary && directive.place === COMMAND_LINE)
      this.addText(`Bad option ${directive.shown}: ${reasons.join('. ')}`);
    else
      this.addText([directive.place, `>>> '${directive.shown}'`, ...reasons, ...hint].join('\n'));
  }

  addUnreadable(path: string, cause: string): void {
    this.addText(
      this.#isForLibrary
        ? `Cannot include '${path}': ${cause}. Name a readable file, relative to the working directory or to dir`
        : `Fatal error, can't open config file '${path}': ${cause}`,
    );
  }

  addText(report: string): void {
    this.#reports.add(report);
    if (this.#reports.size < MAX_PROBLEMS) return;
    this.#reports.add('Too many errors: the rest is not checked');
    this.throwIfAny();
  }

  throwIfAny(): void {
    if (this.#reports.size === 0) return;
    if (this.#isForLibrary) throw new LaunchError([...this.#reports]);
    throw new LaunchError(['', TITLE, ...[...this.#reports].join('\n\n').split('\n')]);
  }
}
