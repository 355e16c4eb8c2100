import t from 'tap';
import { ReplyWriter } from '../../../src/resp/encoder.ts';
import { Harness } from '../harness.ts';

/** A document, a command without its key, the reply, and the document afterwards if it changes. */
const CASES: readonly [string | null, string, unknown, (string | null)?][] = [
  [null, 'SET $ {"2":1,"1":2}', 'OK', '{"2":1,"1":2}'],
  [null, 'SET $ 1 XX', null],
  [null, 'SET $.a 1', /^ERR new objects must be created at the root/],
  ['{}', 'SET $.a 1 NX', 'OK', '{"a":1}'],
  ['{"a":1}', 'SET $.a 2 NX', null],
  ['{"a":1}', 'SET $.x.y 2', null],
  ['{"a":1}', 'SET $..b 2', /^ERR wrong static path/],
  ['{"a":1}', 'SET $.a {"b":', /^SYNTAXERR expected value/],
  ['{"a":1}', 'SET $.a 2 NX XX', /^SYNTAXERR/],
  ['[1]', 'SET $[1] 2', /^ERR index out of bounds/],
  ['{"a":{"a":1},"b":{"a":2}}', 'SET $..a 3', 'OK', '{"a":3,"b":{"a":3}}'],
  [
    null,
    'SET $ [[1,2049,0.33333],[1,2],"[0.33333]"] FPHA FP16',
    'OK',
    '[[1.0,2048.0,0.3333],[1,2],"[0.33333]"]',
  ],
  [null, 'SET $ [0.1,0.123456789] FPHA FP32', 'OK', '[0.1,0.12345679]'],
  [null, 'SET $ [1e5] FPHA FP16', /value out of range for FP16/],
  ['{"a":1}', 'MSET $.b {} k $.b.c 2', 'OK', '{"a":1,"b":{"c":2}}'],
  ['{"a":1}', 'MSET $.a 2 k $.x.y 2', null, '{"a":2}'],
  ['{"a":1}', 'MSET $ 2 other $ nonsense', /^SYNTAXERR/],
  [
    '{"a":1,"b":{"c":1}}',
    'MERGE $ {"a":null,"b":{"c":null,"d":{"e":null}}}',
    'OK',
    '{"b":{"d":{}}}',
  ],
  [
    '{"a":{"a":{}}}',
    'MERGE $..a {"a":{"x":1},"x":2}',
    'OK',
    '{"a":{"a":{"a":{"x":1},"x":1},"x":2}}',
  ],
  ['{"a":1}', 'MERGE $.b 8', 'OK', '{"a":1,"b":8}'],
  ['{"a":1}', 'MERGE $.x.y 8', null],
  ['{"a":1,"b":2}', 'GET a $.b', '{"a":[1],"$.b":[2]}'],
  ['{"a":1,"b":2}', 'GET a b', '{"a":1,"b":2}'],
  ['{"format":1,"b":2}', 'GET format b', '{"format":1,"b":2}'],
  ['{"a":1}', 'GET format string', '{"a":1}'],
  ['{"a":1}', 'GET .b', /^NONEXISTENT Path '.b' does not exist/],
  [
    '{"a":[1,{}],"b":",:"}',
    'GET INDENT - NEWLINE / SPACE _',
    '{/-"a":_[/--1,/--{}/-],/-"b":_",:"/}',
  ],
  ['{"a":1}', 'MGET none $.a', ['[1]', null]],
  ['[0,1,2,3,4]', 'DEL $[0,1,4,3,3]', 4, '[2]'],
  ['{"a":{"a":1},"b":1}', 'FORGET $..a', 1, '{"b":1}'],
  ['{"a":1}', 'DEL $.a', 1, null],
  ['{}', 'DEL $.a', 0],
  ['1', 'DEL', 1, null],
  ['[[1],{},2.5,0,"s",true]', 'CLEAR $.*', 2, '[[],{},0,0,"s",true]'],
  ['[[],[1],2]', 'ARRAPPEND $.* 7 8', [2, 3, null], '[[7,8],[1,7,8],2]'],
  ['1', 'ARRAPPEND . 7', /^WRONGTYPE .* expected array but found number/],
  [null, 'ARRAPPEND $ 7', /key that doesn't exist/],
  ['[1,2]', 'ARRINSERT . -1 7', 3, '[1,7,2]'],
  ['[[1],[]]', 'ARRINSERT $.* 1 7', /out of bounds/],
  ['[[1,2],[]]', 'ARRPOP $.* 9', ['2', null], '[[1],[]]'],
  ['[[],[1],[2]]', 'ARRPOP .*', '2', '[[],[],[]]'],
  ['[0,1,2,3]', 'ARRTRIM $ -3 -2', [2], '[1,2]'],
  ['[0,1]', 'ARRTRIM . 2 9', 0, '[]'],
  ['[3.0,3]', 'ARRINDEX . 3', 1],
  ['[1,{"a":1,"b":[2]}]', 'ARRINDEX $ {"b":[2],"a":1} -1', [1]],
  ['[1,2]', 'ARRINDEX . 2 0 1', -1],
  ['[[1,[2,3]],"a"]', 'ARRLEN $.*', [2, null]],
  [
    '[9223372036854775806,1.0,"a"]',
    'NUMINCRBY $.* 1',
    '[9223372036854775807,2.0,null]',
    '[9223372036854775807,2.0,"a"]',
  ],
  ['[1,1e308]', 'NUMMULTBY $.* 10', /^OVERFLOW/],
  ['3', 'NUMPOWBY . 39', '4052555153018976267', '4052555153018976267'],
  ['"a\\n"', 'STRAPPEND "\\u0001\\u00e9"', 5, '"a\\n\\u0001\xc3\xa9"'],
  ['["\\u0001\\\\u",1]', 'STRLEN $.*', [3, null]],
  [null, 'STRLEN', null],
  ['[true,1]', 'TOGGLE $.*', [0, null], '[false,1]'],
  ['[{"\\"":1,"b":2},1]', 'OBJKEYS $.*', [['"', 'b'], null]],
  ['{}', 'OBJLEN .a', null],
  [null, 'OBJLEN $', /key that doesn't exist/],
  [
    '[1,1.0,"",null,true,[],{}]',
    'TYPE $.*',
    ['integer', 'number', 'string', 'null', 'boolean', 'array', 'object'],
  ],
  ['{"a":[1,0.5,null,true]}', 'RESP', ['{', 'a', ['[', 1, '0.5', null, 'true']]],
];

for (const [before, line, reply, after = before] of CASES) {
  t.test(`JSON.${line} on ${before ?? 'a missing key'}`, async (t) => {
    const h = new Harness();
    if (before !== null) h.call('JSON.SET', 'k', '$', before);
    const [name, ...rest] = line.split(' ');
    const got = h.call(`JSON.${name}`, 'k', ...rest);
    if (reply instanceof RegExp) t.match(got, { error: reply });
    else t.same(got, reply);
    t.equal(h.call('JSON.GET', 'k'), after);
  });
}

t.test('in RESP3, numbers and types come in arrays', async (t) => {
  const h = new Harness();
  h.call('JSON.SET', 'k', '$', '[1,0.5,null]');
  const writer = new ReplyWriter();
  writer.write(h.reply('JSON.NUMINCRBY', 'k', '$.*', '1'), 3);
  writer.write(h.reply('JSON.TYPE', 'k', '$'), 3);
  t.equal(writer.view().toString().replaceAll('\r\n', ' '), '*3 :2 ,1.5 _ *1 *1 $5 array ');
});

t.test('FORMAT EXPAND answers with the types of RESP3, and EXPAND1 only for scalars', async (t) => {
  const h = new Harness();
  h.call('JSON.SET', 'k', '$', '{"a":[1,0.5,true,null,"x",{"b":[]}]}');
  const sent = (...words: string[]): string => {
    const writer = new ReplyWriter();
    writer.write(h.reply('JSON.GET', 'k', ...words), 3);
    return writer.view().toString().replaceAll('\r\n', ' ');
  };
  t.equal(sent('FORMAT', 'EXPAND'), '*1 *1 %1 $1 a *6 :1 ,0.5 #t _ $1 x %1 $1 b *0 ');
  t.equal(sent('$.a[0,1]', 'FORMAT', 'EXPAND', '.none'), '*2 *2 :1 ,0.5 *0 ');
  t.equal(sent('FORMAT', 'EXPAND1', '$.a.*'), '*1 *6 :1 ,0.5 #t _ $3 "x" $8 {"b":[]} ');
  t.equal(sent('FORMAT', 'EXPAND1', 'SPACE', '_', '$.a[5]'), '*1 *1 $9 {"b":_[]} ');
});

t.test('a document is a type of its own, and keeps its TTL when it is replaced', async (t) => {
  const h = new Harness();
  h.call('SET', 's', '1');
  t.match(h.call('JSON.SET', 's', '$', '2'), { error: /^WRONGTYPE/ });
  h.call('JSON.SET', 'k', '$', '1');
  h.call('EXPIRE', 'k', '10');
  h.call('JSON.SET', 'k', '$', '[[2]]');
  t.same(
    [h.call('TYPE', 'k'), h.call('TTL', 'k'), h.call('JSON.MGET', 's', 'k', '.')],
    ['ReJSON-RL', 10, [null, '[[2]]']],
  );
  t.same(
    ['DEPTH', 'FIELDS', 'MEMORY'].map((name) => h.call('JSON.DEBUG', name, 'k')),
    [2, 2, 21],
  );
});

t.test('no edit takes a document past the limits of depth and size', async (t) => {
  const h = new Harness();
  h.call('raft.data-limits', 'jsonMaxPathLimit=2,jsonMaxDocumentSize=30');
  h.call('JSON.SET', 'k', '$', '{"a":["x","y"]}');
  const lines = [
    'SET $.a[0] [1]',
    'SET $.b [[1]]',
    'MERGE $.a {"b":[1]}',
    'ARRAPPEND $.a [1]',
    'STRAPPEND $.a.* "12345678"',
  ];
  for (const [name, ...rest] of lines.map((line) => line.split(' '))) {
    t.match(h.call(`JSON.${name}`, 'k', ...rest), { error: /^LIMIT/ }, name);
  }
  t.equal(h.call('JSON.GET', 'k'), '{"a":["x","y"]}');
});

t.test('a short command that multiplies its work is refused by the budget', async (t) => {
  const h = new Harness();
  h.entryBytes = 1024 * 1024;
  const text = `[${'['.repeat(40)}${']'.repeat(40)}${',0'.repeat(1000)}]`;
  h.call('JSON.SET', 'k', '$', text);
  for (const words of [
    ['JSON.GET', 'k', `$${'[0,0]'.repeat(40)}`],
    ['JSON.GET', 'k', 'FORMAT', 'EXPAND', ...Array(100).fill('$')],
    ['JSON.GET', 'k', 'INDENT', ' '.repeat(10_000)],
    ['JSON.SET', 'k', '$.*', `"${'x'.repeat(10_000)}"`],
  ]) {
    t.match(h.call(...words), { error: /too much memory/ });
  }
  t.equal(h.call('JSON.GET', 'k'), text);
});
