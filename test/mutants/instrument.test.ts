import t from 'tap';
import { instrument } from './instrument.ts';
import { Probe } from './probe.ts';

function namesIn(body: string): string[] {
  const { mutants } = instrument('f.ts', `function f(a, b) { ${body} }`, 0);
  return mutants.map(({ name }) => name.replace('f: ', ''));
}

t.test('a condition is forced both ways, and its boundary is moved', async (t) => {
  t.same(namesIn('if (a) return; return a < b;'), [
    'a -> true',
    'a -> false',
    'a < b -> true',
    'a < b -> false',
    'a < b -> <=',
  ]);
});

t.test('an operand is forced only in the way that differs from forcing the whole', async (t) => {
  t.same(namesIn('return a && b && (!a || b);'), [
    'a && b && (!a || b) -> true',
    'a && b && (!a || b) -> false',
    'a -> true',
    'b -> true',
    '!a || b -> true',
    '!a -> false',
    'b -> false',
  ]);
});

t.test(
  'assertions are not mutated, no loop is made endless, and a literal is no condition',
  async (t) => {
    t.same(namesIn('assert(a < b); while (a) fail();'), ['a -> false']);
    t.same(namesIn('return { ...(a && { b }) };'), ['a && { b } -> false', 'a -> true']);
  },
);

t.test('a name outlasts a new format, and counts repeats in its function', async (t) => {
  t.same(namesIn('return a\n  .has(\n    b,\n  ) ? 1 : 2;'), namesIn('return a.has(b) ? 1 : 2;'));
  t.same(namesIn('while (a); while (a);'), ['a -> false', 'a -> false (2)']);
});

t.test('instrumented code works as before, except for the mutant that is on', async (t) => {
  const { code, mutants } = instrument(
    'f.ts',
    'function f(a: number) { return a > 0 && a <= 2; }',
    0,
  );
  const resultsWith = (probe) =>
    [0, 1, 2, 3].map(new Function('mutantProbe', `${code}; return f;`)(probe));
  const plain = new Probe(null, 1000);
  t.same([resultsWith(plain), plain.reached.size], [[false, true, true, false], mutants.length]);
  t.same(
    mutants.map(({ id }) => resultsWith(new Probe(id, 1000)).map(Number).join('')),
    ['1111', '0000', '1110', '1110', '0111', '0100'],
  );
  t.throws(() => resultsWith(new Probe(null, 5)), /does not come to an end/);
});

t.test('a statement is removed, and `every` and `some` change places', async (t) => {
  const source =
    'function f(a, seen = []) { seen.push(1); return [seen, a.every(Boolean), a?.some(Boolean)]; }';
  const { code, mutants } = instrument('f.ts', source, 0);
  const resultWith = (id) =>
    new Function('mutantProbe', `${code}; return f([0, 1]);`)(new Probe(id, 1000));
  t.same(resultWith(null), [[1], false, true]);
  t.same(
    mutants.map(({ id, name }) => [name, resultWith(id)]),
    [
      ['f: seen.push(1) -> removed', [[], false, true]],
      ['f: a.every(Boolean) -> some', [[1], true, true]],
      ['f: a?.some(Boolean) -> every', [[1], false, false]],
    ],
  );
});
