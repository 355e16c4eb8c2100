import t from 'tap';
import { Harness } from '../harness.ts';

/** The reply, and the document afterwards. */
type Outcome = readonly [unknown, string];

const MOST = '9223372036854775807';
const TASKS = '[{"s":"done"},{"s":"open"},{"id":3}]';

/** A document, a command without its key, and its outcomes at feature levels 3 and 4. */
const CASES: readonly [string, string, Outcome, Outcome][] = [
  [TASKS, 'DEL $[?(@.s!="done")]', [1, '[{"s":"done"},{"id":3}]'], [2, '[{"s":"done"}]']],
  [TASKS, 'MGET $[?(@.s==@.x)].id', [['[]'], TASKS], [['[3]'], TASKS]],
  ['[1,2]', 'GET $[::-1]', ['[]', '[1,2]'], [/^SYNTAXERR .* needs both bounds/, '[1,2]']],
  ['[[1]]', 'DEL $[?(@[0::-1])]', [0, '[[1]]'], [/^SYNTAXERR/, '[[1]]']],
  ['[1,2]', 'SET $[1:-3:-1] 0', ['OK', '[1,0]'], ['OK', '[0,0]']],
  ['[[[1]]]', 'NUMINCRBY $..*..* 1', ['[null,2]', '[[[2]]]'], ['[null,2]', '[[[2]]]']],
  [MOST, 'NUMINCRBY . 1', ['9.223372036854776e+18', '9.223372036854776e+18'], [/^OVERFLOW/, MOST]],
  [
    `[1,${MOST}]`,
    'NUMMULTBY [*] -2',
    ['-1.8446744073709552e+19', '[-2,-1.8446744073709552e+19]'],
    [/^OVERFLOW/, `[1,${MOST}]`],
  ],
  ['2', 'NUMPOWBY . 100', ['1.2676506002282294e+30', '1.2676506002282294e+30'], [/^OVERFLOW/, '2']],
  ['-1', 'NUMPOWBY . 101', ['-1.0', '-1.0'], ['-1', '-1']],
  ['1e19', 'NUMINCRBY . 1', ['1e+19', '1e+19'], ['1e+19', '1e+19']],
  ['[1]', 'GET FORMAT STRING $', ['{"FORMAT":[],"STRING":[],"$":[[1]]}', '[1]'], ['[[1]]', '[1]']],
  ['{}', 'MERGE $.x.y 1', [/^NONEXISTENT/, '{}'], [null, '{}']],
  ['{}', 'MSET $.a 1 k $.x.y 2 k $.b 3', [/^NONEXISTENT/, '{}'], [null, '{"a":1,"b":3}']],
  ['{}', 'MSET $.a 1 none $.b 2', [/at the root/, '{}'], [/at the root/, '{}']],
];

const WIDE = '10000000000000000001';
const WIDEST = '18446744073709551615';
const sum = (text: string): Outcome => [text, text];

/** The same for feature levels 4 and 5. */
const LATER_CASES: typeof CASES = [
  [`[${WIDE}]`, 'NUMINCRBY $[0] 1', sum('[1e+19]'), sum('[10000000000000000002]')],
  ['-2', `NUMINCRBY . ${WIDE}`, sum('1e+19'), sum('9999999999999999999')],
  [WIDE, 'NUMINCRBY . -9000000000000000000', sum('1e+18'), sum('1000000000000000001')],
  [WIDE, 'NUMMULTBY . 1', sum('1e+19'), sum(WIDE)],
  [WIDE, 'NUMPOWBY . 1', sum('1e+19'), sum(WIDE)],
  [WIDE, 'NUMMULTBY . -1', sum('-1e+19'), [/^OVERFLOW/, WIDE]],
  [WIDE, 'NUMINCRBY . 0.5', sum('1e+19'), sum('1e+19')],
  [WIDEST, 'NUMINCRBY . 1', sum('1.8446744073709552e+19'), [/^OVERFLOW/, WIDEST]],
  [MOST, 'NUMINCRBY . 1', [/^OVERFLOW/, MOST], [/^OVERFLOW/, MOST]],
  [WIDEST, 'TYPE .', ['number', WIDEST], ['integer', WIDEST]],
  [`[1e19,${WIDE}]`, `DEL $[?(@==${WIDE})]`, [1, '[1e19]'], [1, '[1e19]']],
  [`[1e19,${WIDE}]`, `ARRINDEX . ${WIDE}`, [1, `[1e19,${WIDE}]`], [1, `[1e19,${WIDE}]`]],
  ['{"a":{"b":1}}', 'MSET $ {} k $.a.b 2', [null, '{}'], ['OK', '{}']],
  ['{"a":{}}', 'MSET $.a 1 k $.a.b 2 k $.c 3', [null, '{"a":1,"c":3}'], ['OK', '{"a":1,"c":3}']],
  ['{"a":[1]}', 'MSET $.a [] k $.a[0] 2', [/out of bounds/, '{"a":[1]}'], ['OK', '{"a":[]}']],
  ['{"a":[1]}', 'MSET $.a [] k $.a[*] 2', [/static path/, '{"a":[1]}'], ['OK', '{"a":[]}']],
  ['{"a":1}', 'MSET $.a 2 k $.x.y 2', [null, '{"a":2}'], [null, '{"a":2}']],
];

for (const [lower, [before, line, ...outcomes]] of [
  ...CASES.map((one) => [3, one] as const),
  ...LATER_CASES.map((one) => [4, one] as const),
]) {
  t.test(
    `JSON.${line} on ${before} follows feature levels ${lower} and ${lower + 1}`,
    async (t) => {
      for (const [i, [reply, after]] of outcomes.entries()) {
        const h = new Harness();
        h.keyspace.level = lower + i;
        h.call('JSON.SET', 'k', '$', before);
        const [name, ...rest] = line.split(' ');
        const got = h.call(`JSON.${name}`, 'k', ...rest);
        if (reply instanceof RegExp) t.match(got, { error: reply });
        else t.same(got, reply);
        t.equal(h.call('JSON.GET', 'k'), after);
      }
    },
  );
}
