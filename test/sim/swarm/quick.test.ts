import t from 'tap';
import { playCovering } from './covering/parts.ts';
import { scenarioOf } from './outline.ts';

t.test('three nodes keep the guarantees through a transfer and a crash', async (t) => {
  const steps = ['transfer', 'crash'];
  const scenario = scenarioOf({ clients: ['pipelines', 'readers', 'queues'], steps });
  const { failure, acknowledged } = await playCovering({ ...scenario, effects: steps });
  t.equal(failure, null);
  t.ok(acknowledged > 10, `${acknowledged} operations were acknowledged`);
});
