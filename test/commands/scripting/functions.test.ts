import { isDeepStrictEqual } from 'node:util';
import t from 'tap';
import { asLogIndex, asUnixMs } from '../../../src/base/ids.ts';
import { Prng } from '../../../src/base/prng.ts';
import { Budget, refusalOf } from '../../../src/budget/budget.ts';
import { arityError } from '../../../src/commands/command-table.ts';
import { wholeTable } from '../../../src/commands/whole-table.ts';
import { digest } from '../../../src/keyspace/digest.ts';
import { Keyspace } from '../../../src/keyspace/keyspace.ts';
import { Args } from '../../../src/resp/args.ts';
import { isError } from '../../../src/resp/reply.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';
import { redis8, skipWithoutRedis8 } from '../../support/redis-8.ts';
import { plain } from '../harness.ts';
import { RedisServer } from '../redis-server.ts';

type Words = readonly string[];

const table = wholeTable(sharedScripts);

/** Runs commands on a keyspace as they would run at apply. */
class Node {
  readonly keyspace: Keyspace = new Keyspace();
  readonly #budget = new Budget();
  #index = 0;

  call(...words: Words): unknown {
    const args = Args.of(words);
    const command = table.resolve(args);
    if (isError(command)) return plain(command);
    const wrong = arityError(command, args);
    if (wrong !== null) return plain(wrong);
    if (command.kind === 'local') throw new Error(`${command.name} is not a data command`);
    const request = command.parse(args);
    args.buffer.fill(0xee);
    if (isError(request)) return plain(request);
    const { keyspace } = this;
    const now = asUnixMs(1_700_000_000_000);
    if (command.kind === 'write') keyspace.advance(now, asLogIndex(++this.#index));
    this.#budget.begin(2 ** 30);
    const random = (): Prng => new Prng(1, 2);
    const [db, budget] = [keyspace.database(0), this.#budget];
    try {
      return plain(command.run({ keyspace, db, now, random, budget, isAnswered: true }, request));
    } catch (error) {
      return plain(refusalOf(error));
    }
  }
}

/** FUNCTION LOAD REPLACE of the library `a`. */
function load(body: string, options = 'name=a'): Words {
  return ['FUNCTION', 'LOAD', 'REPLACE', `#!lua ${options}\n${body}`];
}

/** A library with one function `f`, and a call of it. */
function callOf(body: string): readonly Words[] {
  const library = load(`redis.register_function('f', function(keys, args) ${body} end)`);
  return [library, ['FCALL', 'f', '2', 'k1', 'k2', 'a1', 'a2']];
}

const DO_NOTHING = 'callback = function() end';
const REGISTER = "redis.register_function('f', function() return 1 end)";

/** Code that runs while a library is loaded. */
const BODIES: readonly string[] = [
  ...['', 'retur', 'x = 1', 'return x', 'return KEYS', '\0', 'local x = {} x.y.z = 1'],
  ...[
    "redis.call('get', 'x')",
    'redis.pcall()',
    'pcall(1)',
    'error()',
    'string.rep()',
    'pairs({})',
  ],
  ...['redis.x = 1', 'return redis.setresp', 'return _G', 'return redis.REDIS_VERSION'],
  ...["local x = ('a'):rep(3) x()", 'local function r() return 1 + r() end r()'],
  ...['redis.log(1)', "redis.log('a', 'b')", "redis.log(9, 'b')", `redis.log(3, 'b') ${REGISTER}`],
  ...[REGISTER, `${REGISTER} ${REGISTER}`, `${REGISTER}\nlocal x = 1\nx()`],
  ...['redis.register_function()', 'redis.register_function(1, 2, 3)'],
  ...['redis.register_function(nil)', "redis.register_function('f')"],
  ...["redis.register_function('f', 2)", 'redis.register_function({}, function() end)'],
  ...["redis.register_function('f-', function() end)", "redis.register_function('', redis.log)"],
  ...['redis.register_function(12, function() end)', 'redis.register_function(1.5, redis.log)'],
  ...['redis.register_function({})', 'redis.register_function({1, 2})'],
  ...['redis.register_function({[true] = 1})', "redis.register_function({function_name = 'f'})"],
  ...[
    `{${DO_NOTHING}}`,
    `{function_name = 1, ${DO_NOTHING}}`,
    `{FUNCTION_NAME = 'f', ${DO_NOTHING}, Description = 'what it does'}`,
    `{function_name = {}, ${DO_NOTHING}}`,
    `{function_name = 'f-', ${DO_NOTHING}}`,
    "{function_name = 'f', callback = 1}",
    `{function_name = 'f', ${DO_NOTHING}, flags = 1}`,
    `{function_name = 'f', ${DO_NOTHING}, flags = {'x'}}`,
    `{function_name = 'f', ${DO_NOTHING}, flags = {1}}`,
    `{function_name = 'f', ${DO_NOTHING}, flags = {{}}}`,
    `{function_name = 'f', ${DO_NOTHING}, flags = {[2] = 'x'}}`,
    `{function_name = 'f', ${DO_NOTHING}, flags = {'allow-oom', 'NO-WRITES', 'no-writes'}}`,
    `{function_name = 'f', ${DO_NOTHING}, unknown = 1}`,
    `{function_name = 'f', ${DO_NOTHING}, description = 1}`,
    `{function_name = 'f', ${DO_NOTHING}, description = {}}`,
    `{function_name = 'f', ${DO_NOTHING}, description = 'a\\0\\255b'}`,
  ].map((named) => `redis.register_function(${named})`),
];

/** Bodies of functions. */
const CALLS: readonly string[] = [
  ...[
    'return {keys, args}',
    'return keys[1]',
    'return',
    'return false',
    'return 1, 2',
    'return 3.9',
  ],
  ...["return redis.call('set', keys[1], args[1])", "return redis.call('get', 'k1')"],
  ...['return KEYS', 'return ARGV', 'x = 1', 'return x', '_G.x = 1', 'redis.x = 1', 'return os'],
  ...[
    "error('a')",
    "error('a', 0)",
    "error({err = 'ERR a b'})",
    "error({err = 'MY a b'})",
    'error()',
  ],
  ...["return redis.call('get')", "return redis.call('nope')", "return redis.pcall('nope')"],
  ...["\n\nredis.call('incr', 'k1')", "local _, e = pcall(redis.call, 'nope') return e"],
  ...["return redis.call('fcall', 'f', 0)", "return redis.call('function', 'list')"],
  ...["return redis.call('eval', 'return 1', 0)", "return redis.error_reply('MY e')"],
  ...["return redis.status_reply('fine')", "return {err = 'q'}", "return redis.sha1hex('a')"],
  ...['return redis.register_function', "return redis.register_function('x', error)"],
  ...['return tostring(redis.breakpoint) .. tostring(redis.replicate_commands)'],
  ...["return loadstring('return KEYS')()", "return redis.call('select', 3)", 'return getfenv'],
];

const WRITES = "return redis.call('set', 'a', 'b')";
const READS = "return redis.call('get', 'a')";

function flagged(flags: string, body: string): Words {
  const callback = `function() ${body} end`;
  return load(
    `redis.register_function{function_name = 'f', callback = ${callback}, flags = {${flags}}}`,
  );
}

/** Words without blanks, in one text. */
const SIMPLE: readonly string[] = [
  ...['FUNCTION', 'FUNCTION NOPE', 'FUNCTION LOAD', 'FUNCTION LOAD x', 'FUNCTION LOAD REPLACE'],
  ...[
    'FUNCTION LOAD foo x',
    'FUNCTION LOAD REPLACE foo x',
    'FUNCTION LOAD #!lua',
    'FUNCTION STATS',
  ],
  ...['FUNCTION DELETE', 'FUNCTION DELETE a b', 'FUNCTION DELETE nope', 'FUNCTION DELETE A'],
  ...['FUNCTION LIST x', 'FUNCTION LIST LIBRARYNAME', 'FUNCTION LIST LIBRARYNAME A*'],
  ...['FUNCTION LIST WITHCODE LIBRARYNAME b', 'FUNCTION LIST LIBRARYNAME [^a-c] WITHCODE'],
  ...['FUNCTION LIST WITHCODE WITHCODE', 'FUNCTION LIST LIBRARYNAME a LIBRARYNAME a'],
  ...['FUNCTION STATS x', 'FUNCTION DUMP x', 'FUNCTION RESTORE', 'FUNCTION RESTORE abc'],
  ...['FUNCTION RESTORE abc x', 'FUNCTION RESTORE abc FLUSH x', 'FUNCTION FLUSH x'],
  ...['FUNCTION FLUSH SYNC x', 'FCALL', 'FCALL f', 'FCALL nope 0', 'FCALL nope x', 'FCALL F 0'],
  ...['FCALL f x', 'FCALL f -1', 'FCALL f 1', 'FCALL f 1.5 a', 'FCALL f 99999999999999999999'],
  ...['FCALL_RO f', 'FCALL_RO f 0', 'FCALL_RO f x', 'FCALL_RO nope 0', 'FUNCTION DELETE a'],
  ...['FUNCTION LIST', 'FCALL f 0', 'FUNCTION FLUSH ASYNC', 'FUNCTION DUMP'],
];

const OPTIONS: readonly string[] = [
  ...[
    '',
    'name=',
    'name=a-b',
    'name=a name=b',
    'foo=b name=a',
    '  NAME=a  ',
    'name="a',
    "name='a'",
  ],
  ...["'name=a'", 'name=a\r', 'name=a\tname=b', 'name="\\x61"', 'name=a flags=no-writes'],
];

const COMMANDS: readonly Words[] = [
  ...BODIES.flatMap((body) => [load(body), ['FUNCTION', 'LIST']]),
  ['FUNCTION', 'FLUSH'],
  ...CALLS.flatMap(callOf),
  ...[flagged("'no-writes'", WRITES), ['FCALL', 'f', '0'], ['FCALL_RO', 'f', '0']],
  ...[flagged("'no-writes'", READS), ['FCALL', 'f', '0'], ['FCALL_RO', 'f', '0']],
  ...[flagged("'allow-oom'", READS), ['FCALL', 'f', '0'], ['FCALL_RO', 'f', '0']],
  ...OPTIONS.map((options) => load(REGISTER, options)),
  ...['#!', '#!\nx', '#!js name=a\nx', '#!js name=a-\nx', '#!LUA name=a\n', '#! lua name=a\n'].map(
    (code) => ['FUNCTION', 'LOAD', 'REPLACE', code],
  ),
  ['FUNCTION', 'LOAD', '#!lua name=a\nnot compiled'],
  ['FUNCTION', 'LOAD', `#!lua name=b\n${REGISTER}`],
  ['FUNCTION', 'LOAD', "#!lua name=b\nredis.register_function('F', redis.log)"],
  ...[load('local r = redis redis.register_function("f", function() return r.call() end)')],
  ['FCALL', 'f', '0'],
  ...[load('local r = redis redis.register_function("f", function() r.register_function() end)')],
  ['FCALL', 'f', '0'],
  load(REGISTER),
  ...SIMPLE.map((words) => words.split(' ')),
];

/** Redis lists libraries and their functions in any order. */
function settled(reply: unknown): unknown {
  if (!Array.isArray(reply)) return reply;
  const items = reply.map(settled);
  const isList = items.every((item) => Array.isArray(item) && item.length >= 6);
  return isList ? items.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1)) : items;
}

/** Sends the commands to both and returns where their replies differ. */
async function differences(
  redis: RedisServer,
  node: Node,
  commands: readonly Words[],
): Promise<readonly unknown[]> {
  await redis.batch([['FUNCTION', 'FLUSH'], ['FLUSHALL']]);
  const expected = await redis.batch(commands);
  return commands.flatMap((words, i) => {
    // A payload ends with the server's RDB version and a checksum.
    const [ours, theirs] = [node.call(...words), expected[i]].map((reply) =>
      words[1] === 'DUMP' && typeof reply === 'string' ? reply.slice(0, -10) : settled(reply),
    );
    return isDeepStrictEqual(ours, theirs) ? [] : [{ words, ours, theirs }];
  });
}

function randomCommand(random: Prng): Words {
  const pick = (items: string): string => items.charAt(random.below(items.length));
  const code = `#!lua name=${pick('abcd')}
    redis.register_function('${pick('fghiFG')}', function(keys) return ${random.below(100)} end)`;
  switch (random.below(6)) {
    case 0:
      return ['FUNCTION', 'LOAD', code];
    case 1:
      return ['FUNCTION', 'LOAD', 'REPLACE', code];
    case 2: {
      const other = new Node();
      other.call('FUNCTION', 'LOAD', code);
      const policy = ['APPEND', 'REPLACE', 'REPLACE', 'FLUSH'][random.below(4)] ?? '';
      return ['FUNCTION', 'RESTORE', other.call('FUNCTION', 'DUMP') as string, policy];
    }
    case 3:
      return ['FUNCTION', 'DELETE', pick('abcd')];
    case 4:
      return ['FUNCTION', 'LIST', 'WITHCODE'];
    default:
      return ['FCALL', pick('fghiFGHI'), '0'];
  }
}

t.test('a library is loaded, listed, called, and deleted', (t) => {
  const node = new Node();
  const code = `#!lua name=mine
    local function add(a, b) return a + b end
    redis.register_function('sum', function(_, args) return add(args[1], args[2]) end)
    redis.register_function{
      function_name = 'read', description = 'Reads.', flags = {'no-writes'},
      callback = function(keys) return redis.call('GET', keys[1]) end,
    }`;
  t.equal(node.call('FUNCTION', 'LOAD', code), 'mine');
  const sum = ['name', 'sum', 'description', null, 'flags', []];
  const read = ['name', 'read', 'description', 'Reads.', 'flags', ['no-writes']];
  t.same(node.call('FUNCTION', 'LIST', 'WITHCODE'), [
    ['library_name', 'mine', 'engine', 'LUA', 'functions', [read, sum], 'library_code', code],
  ]);
  t.equal(node.call('FCALL', 'sum', '0', '2', '3'), 5);
  node.call('SET', 'key', 'value');
  t.equal(node.call('FCALL_RO', 'Read', '1', 'key'), 'value');
  t.match(node.call('FCALL_RO', 'sum', '0', '2', '3'), { error: /write flag/ });
  t.equal(node.call('FUNCTION', 'DELETE', 'mine'), 'OK');
  t.same(node.call('FCALL', 'sum', '0', '2', '3'), { error: 'ERR Function not found' });
  t.equal(node.keyspace.programs.size, 0);
  t.end();
});

t.test('what a function keeps in local variables is gone after the call', (t) => {
  const node = new Node();
  const count = 'redis.register_function("f", function() n = n + 1 return n end)';
  node.call(...load(`local n = 0 ${count}`));
  t.equal(node.call('FCALL', 'f', '0'), 1);
  t.equal(node.call('FCALL', 'f', '0'), 1);
  t.end();
});

t.test('a library that does not end is refused, at the same step everywhere', (t) => {
  const node = new Node();
  t.same(node.call(...load('while true do end')), {
    error: 'ERR Error registering functions: ERR FUNCTION LOAD timeout',
  });
  t.equal(node.call(...load(REGISTER)), 'a', 'others can be loaded after it');
  t.end();
});

t.test('a failed FUNCTION RESTORE changes nothing', (t) => {
  const other = new Node();
  other.call(...load(REGISTER));
  other.call('FUNCTION', 'LOAD', '#!lua name=b\nredis.register_function("g", redis.log)');
  const payload = other.call('FUNCTION', 'DUMP') as string;
  const node = new Node();
  node.call('FUNCTION', 'LOAD', '#!lua name=c\nredis.register_function("G", redis.log)');
  const before = digest(node.keyspace);
  for (const policy of ['APPEND', 'REPLACE']) {
    const error = 'ERR Function g already exists';
    t.same(node.call('FUNCTION', 'RESTORE', payload, policy), { error });
    t.equal(digest(node.keyspace), before);
  }
  t.equal(node.call('FUNCTION', 'RESTORE', payload, 'FLUSH'), 'OK');
  t.equal(digest(node.keyspace), digest(other.keyspace));
  t.end();
});

t.test('as in Redis', { skip: skipWithoutRedis8() }, async (t) => {
  const redis = await RedisServer.start(redis8());
  t.teardown(() => redis.stop());

  await t.test('every reply', async (t) => {
    t.same(await differences(redis, new Node(), COMMANDS), []);
  });

  await t.test('random libraries, and payloads that travel both ways', async (t) => {
    const random = new Prng(7, 8);
    const list = ['FUNCTION', 'LIST', 'WITHCODE'];
    for (let round = 0; round < 30; round++) {
      const commands = Array.from({ length: 40 }, () => randomCommand(random));
      const node = new Node();
      t.same(await differences(redis, node, commands), []);
      const libraries = settled(node.call(...list));
      const theirs = (await redis.call('FUNCTION', 'DUMP')) as string;
      const ours = node.call('FUNCTION', 'DUMP') as string;
      t.equal(await redis.call('FUNCTION', 'RESTORE', ours, 'FLUSH'), 'OK');
      t.same(settled(await redis.call(...list)), libraries);
      const other = new Node();
      t.equal(other.call('FUNCTION', 'RESTORE', theirs), 'OK');
      t.same(settled(other.call(...list)), libraries);
    }
  });
});
