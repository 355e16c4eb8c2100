import t from 'tap';
import { pipeline, scene } from '../scene.ts';

t.test('FAILOVER hands leadership to the named node, or to any', async (t) => {
  const { cluster, direct, relayed, followers } = scene(1);
  const [next] = followers;
  const { host, port } = next.address;
  const refused = [['TO', host, '1'], ['TO', host], ['FORCE'], ['TIMEOUT', '0'], ['ABORT']];
  t.same(
    pipeline(cluster, direct, ...refused.map((words) => ['FAILOVER', ...words])),
    Array(5).fill('ERR'),
  );
  t.same(pipeline(cluster, relayed, ['FAILOVER']), ['ERR']);
  t.same(pipeline(cluster, direct, ['FAILOVER', 'TO', host, `${port}`, 'TIMEOUT', '5000']), ['OK']);
  t.equal(cluster.leader(), next);
  t.same(pipeline(cluster, relayed, ['SET', 'a', '1'], ['FAILOVER']), ['OK', 'OK']);
  t.not(cluster.leader(), next);
});
