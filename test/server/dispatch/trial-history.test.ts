import t from 'tap';
import { Args } from '../../../src/resp/args.ts';
import { formOf, TrialHistory } from '../../../src/server/dispatch/trial-history.ts';

const form = (line, group = 'string') => formOf({ group }, Args.of(line.split(' ')));

t.test('a form is a name and a number of arguments, or a script', async (t) => {
  t.equal(form('SET a 1'), form('SET other 22'));
  const forms = [form('SET a 1'), form('SET a 1 NX'), form('DEL a b')].concat(
    ['EVALSHA 1234 0', 'EVALSHA 1235 0'].map((line) => form(line, 'scripting')),
  );
  t.equal(new Set(forms).size, forms.length);
});

t.test('a form is given up after 16 misses, or a long one, until it changes nothing', async (t) => {
  const history = new TrialHistory();
  const after = (change) => {
    change();
    return history.isPromising(1);
  };
  const entry = (changes) => () => {
    history.applying(5);
    history.applied(1, 5 + changes);
  };
  for (let i = 0; i < 14; i++) history.missed(1, 0.5);
  const miss = () => history.missed(1, 0);
  const steps = [miss, miss, entry(1), entry(0), miss, () => history.hit(1)];
  t.same(steps.map(after), [true, false, false, true, false, true]);
  t.notOk(after(() => history.missed(1, 20)));
  t.same(
    [0, 1, 2].map((now) => history.mayTryPipeline(now)),
    [true, false, true],
  );
});
