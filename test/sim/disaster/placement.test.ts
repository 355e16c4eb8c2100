/** Automatic placement rules carry keys between groups, which only a copy of all groups can follow. */
import t from 'tap';
import { SEED } from '../../support/seed.ts';
import { rule } from '../placement/fixture.ts';
import { SimArchive } from './sim-archive.ts';
import { Sites } from './sites.ts';

const ADD_JOB = `local id = redis.call('INCR', KEYS[1])
  redis.call('HSET', ARGV[1] .. id, 'n', id)
  return redis.call('LPUSH', KEYS[2], id)`;

/** Returns the prefixes of the rules afterwards. */
function addJobs(sites, prefix) {
  const client = sites.connect(sites.source);
  for (let i = 0; i < 50; i++) {
    client.call('EVAL', ADD_JOB, 2, `${prefix}id`, `${prefix}wait`, prefix);
    sites.source.pass(100);
  }
  return rule(sites.source, 'LIST').map((one) => one[1]);
}

for (const sizes of [[1], [1, 1]]) {
  t.test(`a queue is placed while a standby of ${sizes.length} groups follows`, async (t) => {
    const sites = new Sites(SEED, [1], sizes);
    sites.follow();
    sites.source.pass(1000);
    sites.addGroup(1);
    t.equal(sites.source.move(0, 1, '0-8000'), 'OK');
    t.same(addJobs(sites, 'bull:mail:'), ['bull:mail:']);
    t.same(...sites.compared());
    t.equal(sites.info().source_sync_full, '1');
  });
}

t.test('a replica of one group prevents that, also beside a standby', async (t) => {
  const sites = new Sites(SEED, [1, 2], [1]);
  sites.follow();
  sites.source.pass(1000);
  const tool = new SimArchive(sites.simulation.machine('tools'));
  const follower = sites.source.groups[1].nodes.find((one) => !one.server.node.replica.isLeader);
  tool.start(follower.address, { scope: 'group' });
  for (let i = 0; i < 100; i++) {
    sites.source.pass(20);
    await new Promise(setImmediate);
  }
  t.equal(tool.bases.length, 1);
  t.same(addJobs(sites, 'bull:mail:'), []);
});
