import type { Reply } from '../../src/resp/reply.ts';

/** The reply or error text of a script, its steps, and its steps as a function. */
type Run = readonly [Reply, number, number];

/**
 * A script, and its run at each feature level. Level 1 is recorded from balsa 0.1, with the script in
 * its cache. The values of a released level never change: logs are replayed by them.
 */
export const RECORDED: readonly (readonly [string, ...Run[]])[] = [
  [
    "return tostring({}) .. tostring(type) .. collectgarbage('count')",
    ['table: 0x409690function: 0x40981045.134765625', 124080, 8545],
    ['table: 0x4120a8function: 0x40981060.5478515625', 18666, 9562],
  ],
  [
    'for k in pairs({ a = 1 }) do return k end',
    ['ERR user_script:1: attempt to call a nil value script: f, on @user_script:1.', 125580, 8637],
    ['a', 15198, 6063],
  ],
  [
    'return { math.random(1e6), math.random(1e6), tostring({}) }',
    [[396465, 840486, 'table: 0x411d10'], 124380, 8845],
    [[396465, 840486, 'table: 0x4120f8'], 19587, 10392],
  ],
  [
    "return { tonumber('100000000', 16), ('%x %d'):format(-1, 2^40), tostring(cjson.null) }",
    [[4294967295, '0 1099511627776', 'userdata: 0'], 126165, 10630],
    [[4294967296, 'ffffffffffffffff 1099511627776', 'userdata: (nil)'], 19983, 10813],
  ],
  ["return redis.error_reply('boom')", ['boom', 122160, 6625], ['ERR boom', 16305, 7138]],
  [
    "return redis.call(-tonumber('0'), 0/0, 1e15, 0.1)",
    [['-0', 'nan', '1000000000000000', '0.1'], 123990, 8455],
    [['0', '-nan', '1000000000000000', '0.1'], 23921, 14737],
  ],
  [
    'return type(os)',
    [
      "ERR user_script:1: Script attempted to access nonexistent global variable 'os' script: f, on @user_script:1.",
      121140,
      5605,
    ],
    ['table', 14987, 5815],
  ],
  [
    'return type(server)',
    [
      "ERR user_script:1: Script attempted to access nonexistent global variable 'server' script: f, on @user_script:1.",
      121380,
      5845,
    ],
    ['table', 14992, 5820],
  ],
  [
    'bit.band = 1 return { bit.band, cjson.new() == cjson }',
    [[1, 1], 123880, 8345],
    [
      'ERR user_script:1: Attempt to modify a readonly table script: f, on @user_script:1.',
      23130,
      13939,
    ],
  ],
  [
    "redis.log(9, 'a')",
    ['ERR Invalid debug level. script: f, on @user_script:1.', 121260, 5725],
    ['ERR Invalid log level. script: f, on @user_script:1.', 27040, 17831],
  ],
  [
    'redis.set_repl()',
    ['ERR redis.set_repl() requires two arguments. script: f, on @user_script:1.', 121200, 5665],
    ['ERR redis.set_repl() requires one argument. script: f, on @user_script:1.', 27041, 17862],
  ],
  [
    "return { select(2, loadstring('\\27Lua')), redis.sha1hex('abc') }",
    [['compiled code is refused', 'a9993e364706816aba3e25717850c26c9cd0d89d'], 124510, 8975],
    [
      [
        '[string "\u001bLua"]:1: unexpected symbol near \'char(27)\'',
        'a9993e364706816aba3e25717850c26c9cd0d89d',
      ],
      24384,
      15282,
    ],
  ],
  [
    'local x = 0 for i = 1, 1e5 do x = x + i end return x',
    [5000050000, 1457052, 1268401],
    [5000050000, 2039723, 2030548],
  ],
  [
    'local t = {} for i = 1, 3000 do t[i] = { i } next(t[i]) end return tostring({})',
    ['table: 0x45aa90', 29806696, 25339399],
    ['table: 0x45e798', 976397, 1041174],
  ],
  [
    "local p, t = ('z'):rep(1000), {} for i = 1, 9000 do t[i] = i .. p end return #t",
    [9000, 414008850, 431068207],
    [9000, 36708329, 36062351],
  ],
  [
    'local t = {} for i = 1, 1e5 do t[-i] = {} end collectgarbage() return tostring({})',
    ['table: 0x7a6c78', 32288586, 32077139],
    ['table: 0x7a6650', 42957977, 42611015],
  ],
  [
    'local t = {} for i = 1, 500 do t[i] = -i end table.sort(t) return #table.concat(t)',
    [1892, 742020, 626485],
    [1892, 645970, 636224],
  ],
  [
    "return select(2, ('ab '):rep(999):gsub('%a+', '%0%0'))",
    [999, 427188, 311653],
    [999, 192072, 183004],
  ],
  [
    'cjson.encode_max_depth(9) return cjson.encode(cjson.decode(\'[0.5,"\\\\n\\\\u0041",{}]\'))',
    ['[0.5,"\\nA",{}]', 128739, 13204],
    ['[0.5,"\\nA",{}]', 24591, 15458],
  ],
  [
    "return cmsgpack.unpack(cmsgpack.pack({ 1, 'a', { 2 } }))",
    [[1, 'a', [2]], 125828, 10293],
    [[1, 'a', [2]], 23749, 14553],
  ],
  [
    "return { struct.unpack('>Ids', struct.pack('>Ids', 1, 2, 'abc')) }",
    [[1, 2, 'abc', 17], 126635, 11100],
    [[1, 2, 'abc', 17], 21010, 11883],
  ],
  [
    'error({ err = 5 })',
    ['ERR unknown error script: f, on @user_script:1.', 121320, 5785],
    ['5 script: f, on @user_script:1.', 22993, 13823],
  ],
  [
    'return +',
    [
      "ERR Error compiling script (new function): user_script:1: unexpected symbol near '+'",
      120720,
      3180,
    ],
    [
      "ERR Error compiling script (new function): user_script:1: unexpected symbol near '+'",
      136391,
      11230,
    ],
  ],
];
