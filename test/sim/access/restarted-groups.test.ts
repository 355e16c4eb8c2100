import t from 'tap';
import { sharded } from '../groups/sharded-cluster.ts';

t.test(
  'a restarted node without a leader knows the users that another group has changed',
  async (t) => {
    const s = sharded(31, [1, 3]);
    s.must(s.leader(1), 'ACL', 'SETUSER', 'ann', 'on', '>old');
    s.must(s.leader(1), 'ACL', 'SETUSER', 'bob', 'on', '>old');
    s.must(s.leader(0), 'ACL', 'SETUSER', 'ann', 'resetpass', '>new');
    s.must(s.leader(0), 'ACL', 'DELUSER', 'bob');
    const { nodes } = s.groups[1];
    for (const node of nodes) node.crash('kill');
    nodes[0].restart();
    s.pass(100);
    t.match(s.call(nodes[0], 'AUTH', 'ann', 'old'), /WRONGPASS/);
    t.match(s.call(nodes[0], 'AUTH', 'bob', 'old'), /WRONGPASS/);
    t.equal(s.call(nodes[0], 'AUTH', 'ann', 'new'), 'OK');
  },
);
