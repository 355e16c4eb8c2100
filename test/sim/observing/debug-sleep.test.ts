import t from 'tap';
import { scene } from '../scene.ts';

t.test('DEBUG SLEEP enters the slow log and the latency monitor with its duration', async (t) => {
  const options = ['--enable-debug-command', 'yes', '--latency-monitor-threshold', '100'];
  const { cluster, relayed } = scene(1, options);
  for (const seconds of ['0.6', '0']) cluster.ask(relayed, ['DEBUG', 'SLEEP', seconds]);
  const entries = cluster.ask(relayed, ['SLOWLOG', 'GET']);
  t.same(
    entries.map(([, , microseconds, words]) => [Math.floor(microseconds / 1000), words]),
    [[600, ['DEBUG', 'SLEEP', '0.6']]],
  );
  t.match(cluster.ask(relayed, ['LATENCY', 'LATEST']), [['command', Number, 600, 600]]);
});
