import t from 'tap';
import { Prng } from '../../../src/base/prng.ts';
import { RedisServer, skipWithoutRedis } from '../../commands/redis-server.ts';
import { luaReply } from '../run-lua.ts';

/** All results of a function, or its error, as one text. */
const SHOW = `local function show(run, ...)
  local function list(...)
    local all = {}
    for i = 1, select('#', ...) do all[i] = tostring((select(i, ...))) end
    return table.concat(all, '|')
  end
  return list(pcall(run, ...))
end
`;
/** Lua's patterns end here, but our library sees a costly one, which it does not leave to C. */
const COSTLY = ` .. '\\0${'-'.repeat(20)}'`;

/** What both levels answer. */
function run(source: string): string {
  const [first, newest] = [luaReply(source, { level: 1 }), luaReply(source)];
  return String(first === newest ? first : `level 1: ${first}, now: ${newest}`);
}

/** Calls, with ~ behind the pattern, and what they show. */
const CASES: readonly (readonly [string, string])[] = [
  [`('hello world'):find('o w')`, 'true|5|7'],
  [`('hello world'):find('l+'~)`, 'true|3|4'],
  [`('hello world'):find('(o)( ?)'~, -5)`, 'true|8|8|o|'],
  [`('key = value'):match('^(%w+)%s*=%s*(%w+)$'~)`, 'true|key|value'],
  [`('hello'):match('()ll()'~)`, 'true|3|5'],
  [`('f(a(b)c)d'):match('%b()'~)`, 'true|(a(b)c)'],
  [`('THE (quick) fox'):find('%f[%a]%a+%f[%A]'~, 5)`, 'true|6|10'],
  [`('say "hi" now'):match('(["\\'])(.-)%1'~)`, 'true|"|hi'],
  [`('abc'):gsub('%w'~, '%0%0')`, 'true|aabbcc|3'],
  [`('hello world'):gsub('(%w+) (%w+)'~, '%2 %1')`, 'true|world hello|1'],
  [`('abc'):gsub(''~, '-')`, 'true|-a-b-c-|4'],
  [`('abc'):gsub('b*'~, '-')`, 'true|-a--c-|4'],
  [`('abc'):gsub('%w'~, { a = 1, b = false })`, 'true|1bc|3'],
  [`('abc'):gsub('%w'~, function(c) if c ~= 'b' then return c .. c end end)`, 'true|aabcc|3'],
  [`('aaa'):gsub('a'~, 'b', 2)`, 'true|bba|2'],
  [`('aaa'):gsub('^a'~, 'b')`, 'true|baa|1'],
  [`('abc'):gsub('b'~, '%')`, 'true|a\0c|1'],
  [`('abc'):gsub('b'~, '%%%x')`, 'true|a%xc|1'],
  [`('a'):match('(a'~)`, 'false|user_script:9: unfinished capture'],
  [`('a'):match('a)'~)`, 'false|user_script:9: invalid pattern capture'],
  [`('a'):match('[a'~)`, "false|user_script:9: malformed pattern (missing ']')"],
  [`('a'):match('%'~)`, "false|user_script:9: malformed pattern (ends with '%')"],
  [`('a'):match('%f'~)`, "false|user_script:9: missing '[' after '%f' in pattern"],
  [`('a'):match('%b'~)`, 'false|user_script:9: unbalanced pattern'],
  [`('a'):match('%1'~)`, 'false|user_script:9: invalid capture index'],
  [`('a'):match(('()'):rep(33)~)`, 'false|user_script:9: too many captures'],
  [`('a'):gsub('a'~, '%2')`, 'false|user_script:9: invalid capture index'],
  [
    `('a'):gsub('a'~, function() return {} end)`,
    'false|user_script:9: invalid replacement value (a table)',
  ],
  [
    `('a'):gsub('a'~, print)`,
    "false|user_script:9: Script attempted to access nonexistent global variable 'print'",
  ],
  [
    `('a'):gsub('a'~)`,
    "false|user_script:9: bad argument #2 to 'gsub' (string/function/table expected)",
  ],
  [
    `('a'):gsub('a'~, 'b', 'c')`,
    "false|user_script:9: bad argument #3 to 'gsub' (number expected, got string)",
  ],
  [`('a'):gsub('a'~, function() error('mine') end)`, 'false|user_script:9: mine'],
  [
    `('a'):find()`,
    "false|user_script:9: bad argument #1 to 'find' (string expected, got no value)",
  ],
  [
    `string.find('a')`,
    "false|user_script:9: bad argument #2 to 'find' (string expected, got no value)",
  ],
  [
    `string.match({}, 'a'~)`,
    "false|user_script:9: bad argument #1 to 'match' (string expected, got table)",
  ],
  [
    `('a'):find('a'~, {})`,
    "false|user_script:9: bad argument #2 to 'find' (number expected, got table)",
  ],
  [`('a.b'):find('.', 2, true)`, 'true|2|2'],
  [`(1234):rep(2)`, 'false|user_script:9: attempt to index a number value'],
  [`string.gsub(1234, 2~, 5)`, 'true|1534|1'],
  [`string.find(1234, 3)`, 'true|3|3'],
  [`('a^a'):gmatch('^a'~)()`, 'true|^a'],
  [`('abc'):gmatch(''~)()`, 'true|'],
  [
    `string.gmatch('a')`,
    "false|user_script:9: bad argument #2 to 'gmatch' (string expected, got no value)",
  ],
  [`('a'):gmatch('%'~)()`, "false|user_script:9: malformed pattern (ends with '%')"],
];

/** The call as a program: with Lua's own matcher where it may be used, and without. */
function programs(call: string): readonly string[] {
  return ['', COSTLY].map((tail) => {
    return `${SHOW}return show(function() return ${call.replace('~', () => tail)} end)`;
  });
}

t.test('patterns match as in Lua 5.1', (t) => {
  for (const [call, expected] of CASES) {
    for (const program of programs(call)) {
      t.equal(run(program), expected, call);
    }
  }
  t.end();
});

/** Parts of random patterns and texts: few, so that they often match. */
const PARTS = [
  ...[
    'a',
    'b',
    '.',
    '%a',
    '%w',
    '%A',
    '[ab]',
    '[^a]',
    '[%a-c]',
    '[a-c]',
    '[]]',
    '%s',
    'a',
    ' ',
    '%z',
  ],
  ...['(', ')', '(', ')', '()', '%1', '%2', '%b()', '%bab', '%f[%w]', '%f[^a]', '^', '$', '%', '['],
];
const REPEATS = ['', '', '', '*', '+', '-', '?'];
const LETTERS = ['a', 'b', 'c', 'a', 'b', '(', ')', ' ', ']', '-', '\\0', '\\200', '1'];
const REPLACEMENTS = [
  ...["'x'", "'<%0>'", "'%1'", "'%2%1'", "'%%'", '7', "{a='A',b=false,[' ']=5}"],
  ...['function(...) return select("#", ...) end', 'function(a, b) return b end'],
];

function pick(prng: Prng, from: readonly string[]): string {
  return from[prng.below(from.length)] as string;
}

function randomProgram(prng: Prng): string {
  let pattern = prng.chance(0.1) ? '^' : '';
  for (let i = prng.below(6); i >= 0; i--) pattern += pick(prng, PARTS) + pick(prng, REPEATS);
  let text = '';
  for (let i = prng.below(12); i > 0; i--) text += pick(prng, LETTERS);
  const wanted = `'${pattern}'${prng.chance(0.7) ? COSTLY : ''}`;
  const start = prng.chance(0.3) ? `, ${prng.below(12) - 5}` : '';
  const calls = [
    `s:find(${wanted}${start})`,
    `s:match(${wanted}${start})`,
    `s:gsub(${wanted}, ${pick(prng, REPLACEMENTS)}${start})`,
    `(function() local all = {} for a, b in s:gmatch(${wanted}) do
      all[#all + 1] = tostring(a) .. ',' .. tostring(b) end return table.concat(all, ';') end)()`,
  ];
  return `${SHOW}local s = '${text}' return show(function() return ${pick(prng, calls)} end)`;
}

/** `gsub` whose replacement calls `gsub`, and so on. */
function nested(depth: number): readonly string[] {
  return ['', COSTLY].map((tail) => {
    return `${SHOW}local function nested(n)
      if n == 0 then return 'x' end
      return (('a'):gsub('a'${tail}, function() return nested(n - 1) end))
    end
    return show(nested, ${depth})`;
  });
}

t.test('patterns match as in Redis', { skip: skipWithoutRedis() }, async (t) => {
  const redis = await RedisServer.start();
  t.teardown(() => redis.stop());
  const all = CASES.flatMap(([call]) => programs(call));
  all.push(...nested(150), ...nested(190), ...nested(250));
  const prng = new Prng(5, 1);
  for (let i = 0; i < 4000; i++) all.push(randomProgram(prng));
  const replies = await redis.batch(all.map((program) => ['EVAL', program, '0']));
  const wrong = all.filter((program, i) => run(program) !== replies[i]);
  for (const program of wrong.slice(0, 10)) {
    t.equal(run(program), replies[all.indexOf(program)], program.slice(SHOW.length));
  }
  t.equal(wrong.length, 0);
});

t.test('a script pays for every step', (t) => {
  const costly = [
    `('a'):rep(50000):find('.-.-.-.-b')`,
    `('a'):rep(50000):match('.*.*.*.*b')`,
    `('a'):rep(50000):gsub('a*a*a*b', '')`,
    `('a'):rep(50000):gmatch('a?a*a*a*b')()`,
    `('('):rep(1000000):find('%b()')`,
    `('a'):rep(1000000):find(('a'):rep(500000) .. 'b', 1, true)`,
    `('a'):rep(1000000):gsub('a', ('b'):rep(100000))`,
  ];
  for (const call of costly) {
    t.throws(
      () => luaReply(`return pcall(function() return ${call} end)`, { level: 1, maxSteps: 1e8 }),
      { message: 'spent' },
      call,
    );
  }
  t.equal(run(`return ('after'):match('f(.)')`), 't');
  t.end();
});
