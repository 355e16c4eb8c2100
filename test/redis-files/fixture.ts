import { asUnixMs } from '../../src/base/ids.ts';
import { PieceLoader } from '../../src/commands/load/piece.ts';
import { Renames } from '../../src/commands/policy/renames.ts';
import { installStagedIndexes } from '../../src/commands/search/replication/from-source.ts';
import { digest } from '../../src/keyspace/digest.ts';
import type { Contents } from '../../src/redis-files/check.ts';
import { Import, type ImportSetup } from '../../src/redis-files/import.ts';
import { openInput } from '../../src/redis-files/input.ts';
import { ONE_GROUP } from '../../src/redis-files/pieces.ts';
import { Scratch } from '../../src/redis-files/scratch.ts';
import { ScratchSource } from '../../src/redis-files/scratch-source.ts';
import { Args } from '../../src/resp/args.ts';
import { encodeCommand } from '../../src/resp/command-encoder.ts';
import { isError } from '../../src/resp/reply.ts';
import { MemoryFiles } from '../../src/world/memory-files.ts';
import { openRealWorld } from '../../src/world/real.ts';
import type { Files } from '../../src/world/world.ts';
import { plain } from '../commands/harness.ts';

export const NOW = 1_700_000_000_000;
/** A deadline that no test reaches. */
export const FAR = '4000000000000';
export const LIBRARY = "#!lua name=lib\nredis.register_function('one', function() return 1 end)";

const { scripts } = openRealWorld();
const { table } = new Scratch(1, scripts);

export type Command = readonly string[];

/** A dataset outside any server. */
export class Dataset {
  readonly scratch: Scratch = new Scratch(16, scripts);
  #db = 0;

  constructor(commands: readonly Command[] = []) {
    for (const command of commands) this.call(...command);
  }

  call(...words: Command): unknown {
    if (words[0] === 'SELECT') {
      this.#db = Number(words[1]);
      return 'OK';
    }
    const args = Args.of(words);
    const command = table.resolve(args);
    if (isError(command) || command.kind === 'local') throw new Error(`cannot run ${words[0]}`);
    this.scratch.begin(this.#db, asUnixMs(NOW));
    const request = command.parse(args);
    return plain(isError(request) ? request : command.run(this.scratch, request));
  }

  get digest(): string {
    return digest(this.scratch.keyspace);
  }

  rdb(): Buffer {
    const source = new ScratchSource('', this.scratch, false);
    const chunks: Buffer[] = [];
    for (;;) {
      const chunk = Buffer.alloc(65_536);
      const count = source.read(chunk, 0, chunk.length);
      if (count === 0) return Buffer.concat(chunks);
      chunks.push(chunk.subarray(0, count));
    }
  }
}

function times(count: number, each: (i: number) => Command): string[] {
  return Array.from({ length: count }, (_, i) => each(i)).flat();
}

/** Every type, with `size` elements of about `width` bytes, in commands that Redis 7.0 knows. */
export function everyType(size: number, width = 8): Command[] {
  const text = (i: number): string => `${i}`.padStart(width, 'abcdefg'.charAt(i % 7));
  return [
    ['SET', 'text', 'a\x00\xff\r\n'],
    ['SET', '12345', '-70000'],
    ['SET', 'timed', 'v', 'PXAT', FAR],
    ['SET', 'long', times(size, (i) => [text(i)]).join('')],
    ['RPUSH', 'list', ...times(size, (i) => [text(i)])],
    ['SADD', 'set', ...times(size, (i) => [text(i)])],
    ['SADD', 'numbers', '1', '-40000', '9007199254740993'],
    ['ZADD', 'zset', '-inf', 'least', ...times(size, (i) => [`${i / 8}`, text(i)])],
    ['HSET', 'hash', ...times(size, (i) => [`f${i}`, text(i)])],
    ['PEXPIREAT', 'hash', FAR],
    ...Array.from({ length: size }, (_, i) => ['XADD', 'stream', `${i + 1}-1`, 'f', text(i)]),
    ['XDEL', 'stream', '2-1'],
    ['XGROUP', 'CREATE', 'stream', 'group', '0'],
    ['XREADGROUP', 'GROUP', 'group', 'reader', 'COUNT', '3', 'STREAMS', 'stream', '>'],
    ['XGROUP', 'CREATE', 'no entries', 'group', '$', 'MKSTREAM'],
    ['FUNCTION', 'LOAD', LIBRARY],
    ['SELECT', '3'],
    ['SET', 'text', 'elsewhere'],
    ['SELECT', '0'],
  ];
}

export function aof(...commands: readonly Command[]): Buffer {
  return Buffer.concat(commands.map((words) => encodeCommand(words)));
}

export function put(files: Files, path: string, bytes: Buffer): void {
  const file = files.open(path, { create: true });
  file.truncate(0);
  file.write([bytes], 0);
  file.sync();
  file.close();
  files.syncDirectory(path.includes('/') ? path.slice(0, path.lastIndexOf('/')) : '.');
}

export interface Imported {
  /** By group; the first is `data`. */
  readonly groups: readonly Dataset[];
  readonly data: Dataset;
  readonly contents: Contents;
  readonly warnings: readonly string[];
  readonly pieces: readonly number[];
}

/** Checks the first of these files, or all that it lists, and loads its pieces. */
export function imported(
  given: Buffer | Readonly<Record<string, Buffer>>,
  setup: Partial<ImportSetup> = {},
): Imported {
  const named = Object.entries(Buffer.isBuffer(given) ? { file: given } : given);
  const files = new MemoryFiles(() => {});
  for (const [path, bytes] of named) put(files, path, bytes);
  const warnings: string[] = [];
  const source = new Import(openInput(files, named[0]?.[0] ?? ''), {
    routing: ONE_GROUP,
    databases: 16,
    now: NOW,
    scripts,
    skipsUnsupported: false,
    dropsTornTail: true,
    renames: new Renames(),
    warn: (text) => warnings.push(text),
    ...setup,
  });
  const steps = source.check();
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  const groups = step.value.sizes.map(() => new Dataset());
  const pieces: number[] = [];
  for (const piece of source.pieces()) {
    const { scratch } = groups[piece.group] as Dataset;
    scratch.begin(0, asUnixMs(setup.now ?? NOW));
    const problem = new PieceLoader(scratch, table, piece).load();
    if (problem !== null) throw new Error(`checked, but a piece holds ${problem}`);
    pieces.push(piece.bytes.length);
  }
  for (const { scratch } of groups) installStagedIndexes(scratch.keyspace, true);
  return { groups, data: groups[0] as Dataset, contents: step.value, warnings, pieces };
}
