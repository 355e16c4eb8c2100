import t from 'tap';
import { testPart } from './parts.ts';

t.test('the guarantees hold where features meet', async (t) => {
  t.setTimeout(0);
  await testPart(t, 2);
});
