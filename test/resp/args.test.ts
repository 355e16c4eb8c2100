import { randomBytes } from 'node:crypto';
import t from 'tap';
import { Args } from '../../src/resp/args.ts';
import { encodeCommand } from '../../src/resp/command-encoder.ts';
import { CommandParser } from '../../src/resp/command-parser.ts';
import { DEFAULT_PARSER_LIMITS } from '../../src/resp/parser-limits.ts';

const VALUES = [randomBytes(300_000), randomBytes(300_000), randomBytes(3_000_000)];
const COMMANDS = VALUES.map((value) => encodeCommand(['SET', 'key', value, 'EX', '100']));

/** Parses as a socket does, through one buffer that every read overwrites. */
function each<T>(stream: Buffer, take: (args: Args) => T, readBytes = 65_536): T[] {
  const parser = new CommandParser(DEFAULT_PARSER_LIMITS);
  const read = Buffer.alloc(readBytes);
  const args = new Args();
  const taken = [];
  for (let at = 0; at < stream.length; at += readBytes) {
    parser.push(read.subarray(0, stream.copy(read, 0, at)));
    while (parser.next(args) === 'command') taken.push(take(args));
  }
  read.fill(0);
  return taken;
}

t.test('large values of a pipeline are shared, and outlast later commands', async (t) => {
  const shared = each(Buffer.concat(COMMANDS), (args) => args.shared(2));
  t.same(
    VALUES.map((value, i) => shared[i]?.equals(value)),
    [true, true, true],
  );
});

t.test(
  'nothing is shared that lies in the read buffer, or would keep much else alive',
  async (t) => {
    const inPlace = encodeCommand(['SET', 'key', randomBytes(60_000)]);
    t.same(
      each(inPlace, (args) => [args.shared(2), args.withHead(40)]),
      [[null, null]],
    );
    const several = encodeCommand(['MSET', 'a', VALUES[0], 'b', VALUES[1]]);
    t.same(
      each(several, (args) => [args.shared(1), args.shared(2), args.shared(4)]),
      [[null, null, null]],
    );
  },
);

t.test('the room before a command is given out once, also among copies', async (t) => {
  const [given] = each(COMMANDS[0], (args) => {
    const copy = args.copy();
    return [args.withHead(40), copy.withHead(1000), copy.withHead(40), copy.withHead(40)];
  });
  t.same(
    given.map((record) => record?.subarray(40).equals(COMMANDS[0]) ?? null),
    [null, null, true, null],
  );
});

t.test('parts and copies are encoded as their arguments', async (t) => {
  const words = [...'abcdefghijk', '', 'x'.repeat(500)];
  const part = new Args();
  Args.of(['skipped', ...words, 'too']).part(1, words.length, part);
  t.same(
    encodeCommand(['1', part, '2', part.copy()]),
    encodeCommand(['1', ...words, '2', ...words]),
  );
});
