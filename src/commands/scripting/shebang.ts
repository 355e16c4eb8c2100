import { PROGRAM_FLAGS } from '../../lua/functions.ts';
import { Args } from '../../resp/args.ts';
import { splitInline } from '../../resp/inline.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';

/** What a script or function declares about itself. */
export interface ScriptFlags {
  /** False for a script without a `#!` line: nobody knows what it will do. */
  readonly isDeclared: boolean;
  readonly isReadOnly: boolean;
  /** It runs although memory is short. */
  readonly allowsOom: boolean;
}

export function declaredFlags(flags: readonly string[]): ScriptFlags {
  const isReadOnly = flags.includes('no-writes');
  return { isDeclared: true, isReadOnly, allowsOom: isReadOnly || flags.includes('allow-oom') };
}

/** What the first line of a script says about it: `#!lua flags=no-writes,allow-stale`. */
export interface Shebang extends ScriptFlags {
  /** The script without what stands in that line, so that line numbers stay. */
  readonly body: string;
}

/** By source: one body for each, so that caches keyed by it need not hash it at every call. */
const shebangs: Map<string, Shebang | ErrorReply> = new Map();
const MAX_SHEBANGS = 100;
const MAX_REMEMBERED_CHARS = 65_536;

export function readShebang(source: string): Shebang | ErrorReply {
  if (!source.startsWith('#!'))
    return { isDeclared: false, isReadOnly: false, allowsOom: false, body: source };
  if (source.length > MAX_REMEMBERED_CHARS) return parseShebang(source);
  let shebang = shebangs.get(source);
  if (shebang === undefined) {
    shebang = parseShebang(source);
    if (shebangs.size >= MAX_SHEBANGS) shebangs.clear();
    shebangs.set(source, shebang);
  }
  return shebang;
}

function parseShebang(source: string): Shebang | ErrorReply {
  const end = source.indexOf('\n');
  if (end < 0) return new ErrorReply('ERR Invalid script shebang');
  const [engine, ...options] = wordsOf(source.slice(0, end));
  if (engine === undefined) return new ErrorReply('ERR Invalid engine in script shebang');
  if (engine !== '#!lua') {
    return new ErrorReply(`ERR Unexpected engine in script shebang: ${engine}`);
  }
  let flags: readonly string[] = [];
  for (const option of options) {
    if (!option.startsWith('flags=')) {
      return new ErrorReply(`ERR Unknown lua shebang option: ${option}`);
    }
    flags = option
      .slice(6)
      .split(',')
      .filter((flag) => flag !== '');
  }
  const unknown = flags.find((flag) => !PROGRAM_FLAGS.includes(flag));
  if (unknown !== undefined) {
    return new ErrorReply(`ERR Unexpected flag in script shebang: ${unknown}`);
  }
  return { ...declaredFlags(flags), body: source.slice(end) };
}

/** Words may be quoted, as in redis-cli; none if a quote is never closed. */
export function wordsOf(line: string): readonly string[] {
  const args = new Args();
  const count = splitInline(Buffer.from(line, 'latin1'), line.length, args);
  return count < 0 ? [] : readStrings(args, 0);
}
