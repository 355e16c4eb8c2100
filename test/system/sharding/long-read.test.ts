import t from 'tap';
import { eventually, OWN_STANDALONE_PORT } from '../../support/real-cluster.ts';
import { RealGroups } from './real-groups.ts';
import { sayPlainly } from './staging.ts';

t.setTimeout(180_000);

/** On any machine it takes several times as long as a link waits for a silent leader with this timeout. */
const SCRIPT = 'local x = 0 for i = 1, 3e7 do x = x + i % 3 end return x';
const OPTIONS = [
  ...['--raft.election-timeout', '200', '--raft.request-timeout', '20'],
  ...['--raft.proxy-response-timeout', '60000', '--raft.election-hold', '60000'],
];

t.test('a read that keeps another group busy for long is answered', async (t) => {
  const groups = await RealGroups.start(2, 1, [OWN_STANDALONE_PORT, ...OPTIONS]);
  t.teardown(() => groups.stop());
  const [first] = groups.nodes;
  await eventually('a write in the other group', async () =>
    (await sayPlainly(first, 'SET', '{a}k', '1')) === 'OK' ? true : undefined,
  );
  t.equal(await sayPlainly(first, 'EVAL_RO', SCRIPT, '1', '{a}k'), '30000000');
});
