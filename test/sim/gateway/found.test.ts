/** What the swarm has found about gateways. */
import t from 'tap';
import { ClusterMap } from '../../../src/features/gateway/cluster-map.ts';
import { copyFolder, saveGroup } from '../swarm/actions/backups.ts';
import { admin } from '../swarm/admin.ts';
import { sendTo } from '../swarm/clients/direct.ts';
import { story } from '../swarm/story.ts';
import { oneGroup } from './gateway.ts';

t.test('a gateway uses its certificates to find the cluster', (t) => {
  const files = ['--tls-cert-file', 'ca/node.crt', '--tls-key-file', 'ca/node.key'];
  const tls = [...files, '--tls-ca-cert-file', 'ca/ca.crt', '--tls-cluster', 'yes'];
  const { start, through } = oneGroup(1, tls);
  t.equal(through(start(tls)).call('INCR', 'n'), 1);
  t.end();
});

const hello = async (run, node) =>
  (await sendTo(run, node.address, [['RAFT.GATEWAY', 'HELLO']]))[0];

t.test('no directory of a restored copy leads a gateway from the original cluster to it', (t) =>
  story(t, { groups: [1, 1] }, async (run, [original]) => {
    await run.sleep(1000);
    const map = new ClusterMap();
    map.found(JSON.parse(await hello(run, original)));
    const { machine } = await saveGroup(run, original.group);
    const copy = run.addNode();
    copy.isForeign = true;
    await admin(run, ['restore', '--dir', 'new', '--addr', copy.at, 'backup'], { machine });
    copyFolder(machine, 'new', copy.machine.world.files, '');
    copy.boot();
    const answers = await Promise.all(
      Array.from({ length: 300 }, (_, i) => run.sleep(i).then(() => hello(run, copy))),
    );
    const directories = [...new Set(answers)]
      .filter((text) => text?.[0] === '{')
      .map((text) => JSON.parse(text));
    t.ok(directories.length > 0);
    t.same(
      directories.filter((one) => map.isOfCluster(one)),
      [],
    );
    // A gateway that starts with the copy takes its Raft cluster from the map.
    for (const {
      group,
      cluster,
      map: { groups },
    } of directories)
      t.equal(groups.find(({ id }) => id === group).cluster, cluster);
  }),
);
