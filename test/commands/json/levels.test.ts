import t from 'tap';
import { Harness } from '../harness.ts';

/** The reply, and the document afterwards. */
type Outcome = readonly [unknown, string];

const TASKS = '[{"s":"done"},{"s":"open"},{"id":3}]';

/** A document, a command without its key, and its outcomes at feature levels 3 and 4. */
const CASES: readonly [string, string, Outcome, Outcome][] = [
  [TASKS, 'DEL $[?(@.s!="done")]', [1, '[{"s":"done"},{"id":3}]'], [2, '[{"s":"done"}]']],
  [TASKS, 'MGET $[?(@.s==@.x)].id', [['[]'], TASKS], [['[3]'], TASKS]],
  ['[1,2]', 'GET $[::-1]', ['[]', '[1,2]'], [/^SYNTAXERR .* needs both bounds/, '[1,2]']],
  ['[[1]]', 'DEL $[?(@[0::-1])]', [0, '[[1]]'], [/^SYNTAXERR/, '[[1]]']],
  ['[1,2]', 'SET $[1:-3:-1] 0', ['OK', '[1,0]'], ['OK', '[0,0]']],
  ['[[[1]]]', 'NUMINCRBY $..*..* 1', ['[null,2]', '[[[2]]]'], ['[null,2]', '[[[2]]]']],
];

for (const [before, line, ...outcomes] of CASES) {
  t.test(`JSON.${line} on ${before} follows the entry's feature level`, async (t) => {
    for (const [i, [reply, after]] of outcomes.entries()) {
      const h = new Harness();
      h.keyspace.level = 3 + i;
      h.call('JSON.SET', 'k', '$', before);
      const [name, ...rest] = line.split(' ');
      const got = h.call(`JSON.${name}`, 'k', ...rest);
      if (reply instanceof RegExp) t.match(got, { error: reply });
      else t.same(got, reply);
      t.equal(h.call('JSON.GET', 'k'), after);
    }
  });
}
