import t from 'tap';

t.test('t.same tells a number from its text, also inside a structure', async (t) => {
  t.same({ a: [1] }, { a: [1] });
  t.notSame({ a: [1] }, { a: ['1'] });
  t.notSame(null, undefined);
});
