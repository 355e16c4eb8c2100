import t from 'tap';
import { compareSurvivors, parseSurvivors } from './survivors.ts';

const LIST = '# A comment\n\na.ts\n  one\n  two\n    A reason.\nb.ts\n  one\n    Another.\n';

t.test('each entry needs a reason, which several may share', async (t) => {
  t.same(
    parseSurvivors(LIST).map(({ file, name }) => `${file} ${name}`),
    ['a.ts one', 'a.ts two', 'b.ts one'],
  );
  for (const text of ['a.ts\n  one\n', 'a.ts\n  one\nb.ts\n  two\n    A reason.'])
    t.throws(() => parseSurvivors(text), /No reason is given for a.ts one/);
});

t.test(
  'a survivor without an entry is unlisted, and an entry without a survivor stale',
  async (t) => {
    const entries = parseSurvivors(LIST);
    const other = { file: 'b.ts', name: 'two' };
    t.same(compareSurvivors([entries[0], entries[2], other], entries), {
      unlisted: [other],
      stale: [entries[1]],
    });
  },
);
