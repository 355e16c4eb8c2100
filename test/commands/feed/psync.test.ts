import t from 'tap';
import { pipeline, scene } from '../../sim/scene.ts';
import { SEED } from '../../support/seed.ts';

t.test(
  'bad arguments, and users without the permission, leave the connection a client',
  async (t) => {
    const { cluster, direct } = scene(SEED);
    const wrong = [
      'REPLCONF listening-port 70000',
      'REPLCONF ip-address a,b',
      'PSYNC ? x',
      'PSYNC ? -1 NOW',
    ];
    const replies = pipeline(cluster, direct, ...wrong.map((text) => text.split(' ')));
    t.same(replies, ['ERR', 'ERR', 'ERR', 'ERR']);
    const members = cluster.nodes.map(({ address }) => `${address.host}:${address.port}`);
    t.same(pipeline(cluster, direct, ['REPLCONF', 'members', 'all']), [members.join(' ')]);
    cluster.ask(direct, ['ACL', 'SETUSER', 'app', 'on', '>secret', '~*', '+@all', '-@dangerous']);
    t.same(pipeline(cluster, direct, ['AUTH', 'app', 'secret'], ['PSYNC', '?', '-1']), [
      'OK',
      'NOPERM',
    ]);
  },
);

t.test('at feature level 1 a replica is told to try again', async (t) => {
  const { cluster, direct } = scene(SEED, ['--raft.max-feature-level', '1']);
  t.same(pipeline(cluster, direct, ['PSYNC', '?', '-1']), ['NOMASTERLINK']);
});
