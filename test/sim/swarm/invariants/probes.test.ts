import t from 'tap';
import { Prng } from '../../../../src/base/prng.ts';
import { Connection } from '../connection.ts';
import { scenarioOf } from '../outline.ts';
import { play } from '../play.ts';
import { story } from '../story.ts';
import { DurableLog } from './durable-log.ts';

t.test('a run takes the same course with and without probes', async (t) => {
  const scenario = scenarioOf({
    groups: [3, 1],
    clients: ['pipelines', 'cross-bank', 'subscribers'],
    steps: ['aim-at-election', 'move'],
    settings: { 'raft.standalone-port': '6400', 'notify-keyspace-events': 'K$' },
  });
  const watched = await play(scenario);
  t.equal(watched.problem, null);
  t.equal(watched.hash, (await play(scenario, { hasProbes: false })).hash);
});

for (const [format, level] of [
  ['one file', '1'],
  ['segments', '0'],
]) {
  const settings = { 'raft.max-feature-level': level, 'raft.log-max-file-size': '1500' };
  const tell = async (t, run, node) => {
    const random = new Prng(1, 1);
    let cutWrites = 0;
    for (let round = 0; round < 20; round++) {
      const connection = new Connection(run, random, { node, client: 'operator' });
      await connection.call('PING');
      const writing = connection.send(new Array(20).fill(['INCR', 'key']));
      await run.sleep(random.float() * 2);
      const { store, clusterId, self } = node.replica;
      const log = new DurableLog(node.machine.disk, store.log.path, clusterId, self).update();
      const expected = log.last.index;
      if (expected < store.log.writtenIndex) cutWrites++;
      run.conditions.mark('outage');
      node.server = null;
      node.machine.crash({ kind: 'power', way: 'lost', peers: 'reset' });
      run.observer.look();
      await writing;
      node.restart();
      await run.tasks.until(() => node.replica?.servesReads, 5000);
      t.equal(node.replica.store.log.recovered.lastIndex, expected);
    }
    t.ok(cutWrites > 0, 'some entries were written, and not durable');
  };
  t.test(`the log that is read as durable is the one that a start finds: ${format}`, (t) =>
    story(t, { groups: [1] }, (run, [node]) => tell(t, run, node), settings),
  );
}
