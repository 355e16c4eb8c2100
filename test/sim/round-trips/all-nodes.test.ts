import t from 'tap';
import { A, B, DistantCluster, REGIONS, takes, ZONES } from './distant-cluster.ts';

for (const geography of [ZONES, REGIONS]) {
  const { name, ab, ac } = geography;

  t.test(`${name}: commands that wait for all nodes end with the last answer`, async (t) => {
    const cluster = new DistantCluster(geography);
    const writeAndWait = (client) =>
      [1, 2, 3].map(() => {
        client.send(['INCR', 'n'], () => {});
        return cluster.time(client, 'WAIT', '2', '0');
      });
    const client = cluster.connect(A);
    takes(t, 'WAIT', writeAndWait(client), ac);
    // The leader may get the last answer just after a question of the follower.
    takes(t, 'WAIT at a follower', writeAndWait(cluster.connect(B)), ab + ac, ab);
    cluster.pass(10);
    // The heartbeat that tells of the commit leaves when all nodes have acknowledged the entry.
    takes(t, 'ACL SETUSER', [cluster.time(client, 'ACL', 'SETUSER', 'app')], ab + ac, ac - ab);
  });
}
