import t from 'tap';
import { scene } from '../scene.ts';
import { Listener } from './listener.ts';

t.test("LATENCY HISTOGRAM lists a node's own entries only by name", async (t) => {
  const { cluster, leader } = scene(1);
  const client = new Listener(cluster, leader);
  client.send('CONFIG RESETSTAT', 'SET a 1', 'CONFIG SET min-replicas-to-write 5');
  const names = (line) => client.send(line)[0].filter((item) => typeof item === 'string');
  t.same(names('LATENCY HISTOGRAM').sort(), ['config|resetstat', 'config|set', 'set']);
  t.same(names('LATENCY HISTOGRAM raft.policy'), ['raft.policy']);
});
