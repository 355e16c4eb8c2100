import { isSensitive } from '../../config/parameters.ts';
import { flat } from '../../keyspace/flat.ts';
import type { Args } from '../../resp/args.ts';
import { stepAt, stepStarts } from './carried.ts';

/** By default, as many words of a command, and as many bytes of each, are kept in a log. */
const MOST_WORDS = 32;
const MOST_BYTES = 128;
/** A request may refer to more than what the client has sent. */
const MOST_DEPTH = 3;
export const REDACTED: string = '(redacted)';
const SECRETS_FOLLOW = /^(auth2?|setuser|raft\.password|raft\.definitions|raft\.user-\w+)$/i;
const MAY_HAVE_SECRETS = /^(auth|hello|migrate|acl|config|sentinel|raft(\..*)?)$/i;
const TAKES_LOGIN = /^(hello|migrate|raft|acl)$/i;
const SHORT_ESCAPES: Readonly<Record<string, string>> = {
  '\\': '\\\\',
  '"': '\\"',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\x07': '\\a',
  '\b': '\\b',
};

/** The words of a command for people to read: what follows AUTH or names a secret is hidden. */
export function withoutSecrets(args: Args): string[] {
  if (!MAY_HAVE_SECRETS.test(args.string(0))) return args.strings();
  const words: string[] = [];
  let isSecret = false;
  for (let i = 0; i < args.count; i++) {
    const word = args.string(i);
    words.push(isSecret || (i > 0 && isSensitive(args.string(i - 1))) ? REDACTED : word);
    // `AUTH …`, `RAFT AUTH …`, `HELLO 3 AUTH …`, `ACL SETUSER …`: names or passwords follow, or both.
    const mayBeAnywhere = i <= 2 || TAKES_LOGIN.test(words[0] ?? '');
    if (mayBeAnywhere && SECRETS_FOLLOW.test(word)) isSecret = true;
  }
  return words;
}

/** The excerpt of a transaction, from the arguments of `raft.exec`: each of its commands is a word. */
export function transactionOf(
  args: Args,
  mostWords: number = MOST_WORDS,
  mostBytes: number = MOST_BYTES,
): string[] {
  const starts = stepStarts(args);
  return firstWords(1 + starts.length, mostWords, (i) => {
    const word =
      i === 0
        ? 'EXEC'
        : stepAt(args, starts[i - 1] as number)
            .strings()
            .join(' ');
    return withRest(word.slice(0, mostBytes), word.length);
  });
}

/** Says how much is missing. */
export function shortened(
  words: readonly string[],
  mostWords: number = MOST_WORDS,
  mostBytes: number = MOST_BYTES,
): string[] {
  return firstWords(words.length, mostWords, (i) => {
    const word = words[i] as string;
    return withRest(word.slice(0, mostBytes), word.length);
  });
}

/** Shortened and without secrets. Of a large value it reads only what is kept. */
export function excerptOf(
  args: Args,
  mostWords: number = MOST_WORDS,
  mostBytes: number = MOST_BYTES,
): string[] {
  if (MAY_HAVE_SECRETS.test(args.string(0)))
    return shortened(withoutSecrets(args), mostWords, mostBytes);
  return firstWords(args.count, mostWords, (i) => {
    const end = Math.min(args.end(i), args.start(i) + mostBytes);
    return withRest(args.buffer.latin1Slice(args.start(i), end), args.size(i));
  });
}

function firstWords(count: number, most: number, wordAt: (i: number) => string): string[] {
  const length = count > most ? most - 1 : count;
  const kept = Array.from({ length }, (_, i) => wordAt(i));
  if (length < count) kept.push(`... (${count - length} more arguments)`);
  return kept;
}

/** `start` is copied, because a slice would keep the whole word in memory. */
function withRest(start: string, length: number): string {
  return length > start.length ? `${flat(start)}... (${length - start.length} more bytes)` : start;
}

/** In double quotes, with escapes for what cannot be printed. */
export function quoted(word: string): string {
  const text = word.replace(/[^ !#-[\]-~]/g, (char) => {
    return SHORT_ESCAPES[char] ?? `\\x${char.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
  return `"${text}"`;
}

/**
 * The words of a read whose arguments are no longer there, from what its command has made of them.
 * Reads would otherwise have to keep a copy of their arguments, in case they turn out to be slow.
 */
export function wordsOf(name: string, request: unknown): string[] {
  const words = [name];
  const add = (part: unknown, depth: number): void => {
    if (words.length > MOST_WORDS || part === null) return;
    if (typeof part === 'string' || typeof part === 'number' || typeof part === 'bigint') {
      words.push(String(part));
    } else if (typeof part === 'object' && !ArrayBuffer.isView(part) && depth < MOST_DEPTH) {
      for (const inner of Object.values(part)) add(inner, depth + 1);
    }
  };
  add(request, 0);
  return words;
}
