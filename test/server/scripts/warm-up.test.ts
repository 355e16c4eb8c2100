import t from 'tap';
import { warmUpScripts } from '../../../src/server/scripts/warm-up.ts';
import { sharedScripts } from '../../../src/world/lua-scripts.ts';

t.test('the script that fills the code cache runs to its end', async (t) => {
  t.same(warmUpScripts(sharedScripts), [['count', '2'], '2', 1]);
});
