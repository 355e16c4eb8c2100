import t from 'tap';
import { sharded } from '../groups/sharded-cluster.ts';
import { Pending } from '../scene.ts';

/** Two clients of the first group log in with a new LDAP role and write, while the second cannot commit. */
function logIn(key: string, silence: number): unknown[] {
  const s = sharded(1, [1, 3]);
  const [a, b] = [s.leader(0), s.leader(1)];
  const { directory, timers } = a.machine.world;
  directory.ask = (_settings, { groups }, done) =>
    timers.after(20, () => done({ kind: 'member', groups }));
  s.must(
    a,
    'CONFIG',
    'SET',
    'ldap.servers',
    'ldap://directory',
    'ldap.group_roles',
    'cn=all reader',
  );
  s.must(a, 'CONFIG', 'SET', 'raft.follower-proxy', 'yes');
  s.must(a, 'ACL', 'SETUSER', 'writer', '+set', '~*');
  s.must(a, 'ACL', 'SETUSER', 'reader', '+get', '~*');
  s.must(a, 'SET', key, 0);
  s.client(a).send(['AUTH', 'lee', 'secret'], () => {});
  s.pass(200);
  s.must(a, 'CONFIG', 'SET', 'ldap.group_roles', 'cn=all writer');
  for (const node of s.groups[1].nodes) if (node !== b) node.machine.pause(silence);
  const writes = [0, 1].map(() => {
    const client = s.client(a);
    client.send(['AUTH', 'lee', 'secret'], () => {});
    const write = new Pending(client, 'SET', key, '1');
    s.pass(50);
    return write;
  });
  s.pass(1500);
  return writes.map(({ reply }) => reply);
}

t.test('the first command after an LDAP login has its roles in the other groups', async (t) => {
  t.same(logIn('{a}elsewhere', 300), ['OK', 'OK']);
});

t.test('a silent group delays an LDAP login only briefly', async (t) => {
  t.same(logIn('{b}here', 60_000), ['OK', 'OK']);
});
