import { rmSync } from 'node:fs';
import t, { type Test } from 'tap';
import { eventually, freePort, RealCluster, temporaryFolder } from '../support/real-cluster.ts';
import { RespClient, replyText } from '../support/resp-client.ts';
import { TestCertificates } from '../support/test-certificates.ts';
import { BASE, NO_SLAPD, SEARCHER, Slapd } from './slapd.ts';

t.setTimeout(120_000);

const WRONG = /^WRONGPASS /;
const GROUP = `cn=all readers,ou=groups,${BASE}`;

t.test('people of a directory', { skip: NO_SLAPD }, async (t) => {
  const certificates = await TestCertificates.create();
  const folder = temporaryFolder('slapd');
  const slapd = new Slapd(folder, await freePort(2), certificates);
  t.teardown(() => {
    slapd.signal('SIGKILL');
    for (const one of [folder, certificates.folder]) rmSync(one, { recursive: true, force: true });
  });
  await slapd.start();
  const cluster = await RealCluster.start(3, [
    ...['--ldap.servers', slapd.url, '--ldap.search_base', `ou=people,${BASE}`],
    ...['--ldap.search_bind_dn', SEARCHER, '--ldap.search_bind_passwd', 'searcher-secret'],
    ...['--ldap.group_roles', `${GROUP} reader`, '--ldap.timeout_ldap_operation', '1'],
    ...['--ldap.timeout_connection', '1'],
  ]);
  t.teardown(() => cluster.stop());
  const leader = await cluster.leader();
  const follower = cluster.nodes.find((node) => node !== leader) ?? leader;
  const admin = await leader.client();
  t.teardown(() => admin.close());
  await admin.ok('ACL', 'SETUSER', 'reader', '+@read', '+acl|whoami', '~*');

  async function client(t: Test, port = leader.port): Promise<RespClient> {
    const made = await RespClient.connect(port);
    t.teardown(() => made.close());
    return made;
  }

  async function answer(t: Test, name: string, password: string): Promise<string> {
    return replyText(await (await client(t)).call('AUTH', name, password));
  }

  await t.test('log in with its password and have the role of their group', async (t) => {
    for (const { port } of [follower, leader]) {
      const ann = await client(t, port);
      const replies = await ann.pipeline([
        ['AUTH', 'ann', 'ann-secret'],
        ['ACL', 'WHOAMI'],
        ['SET', 'a', '1'],
      ]);
      t.same(replies.slice(0, 2).map(replyText), ['OK', 'ann'], 'what comes behind waits');
      t.match(replyText(replies[2] ?? null), /^NOPERM /);
    }
    const hello = await (await client(t)).ok('HELLO', '3', 'AUTH', 'ann', 'ann-secret');
    t.equal((hello as { kind: string }).kind, 'map');
  });

  await t.test('do not get in otherwise', async (t) => {
    const pairs = [
      ['ann', 'wrong'],
      ['ann', ''],
      ['bob', 'bob-secret'],
      ['nobody', 'secret'],
      ['an*', 'ann-secret'],
      ['ann)(uid=*', 'ann-secret'],
      ['ANN', 'ann-secret'],
    ] as const;
    for (const [name, password] of pairs) t.match(await answer(t, name, password), WRONG, name);
    t.same(await admin.ok('ACL', 'USERS'), ['ann', 'default', 'reader']);
    t.match(leader.log, /LDAP login of 'ann' failed: uid=ann,\S+: invalid credentials/);
  });

  await t.test('do not touch users that were made here', async (t) => {
    await admin.ok('ACL', 'SETUSER', 'eve', 'on', '>mine', '+ping');
    t.match(await answer(t, 'eve', 'eve-secret'), WRONG);
    t.equal(await answer(t, 'eve', 'mine'), 'OK');
    await admin.ok('ACL', 'SETUSER', 'ann', 'off');
    t.match(await answer(t, 'ann', 'ann-secret'), WRONG, 'one who was locked stays so');
    await admin.ok('ACL', 'SETUSER', 'ann', 'on');
  });

  await t.test('are asked for over encrypted connections', async (t) => {
    const set = (...pairs: string[]): Promise<unknown> => admin.ok('CONFIG', 'SET', ...pairs);
    const ca = certificates.file('ca.crt');
    const ways = [
      ['ldap.use_starttls', 'yes'],
      ['ldap.servers', slapd.secureUrl],
    ] as const;
    for (const way of ways) {
      await set(...way, 'ldap.tls_ca_cert_path', '');
      t.match(
        await answer(t, 'ann', 'ann-secret'),
        /^ERR LDAP lookup failed/,
        'an unknown authority',
      );
      await set('ldap.tls_ca_cert_path', ca);
      t.equal(await answer(t, 'ann', 'ann-secret'), 'OK', way[0]);
    }
    await set('ldap.servers', slapd.url, 'ldap.use_starttls', 'no');
  });

  await t.test('are told if the directory does not answer', async (t) => {
    slapd.signal('SIGSTOP');
    t.match(await answer(t, 'ann', 'ann-secret'), /^ERR LDAP lookup failed/);
    slapd.signal('SIGCONT');
    t.match(leader.log, /LDAP login of 'ann' failed: .*ldap:/);
  });

  await t.test('lose their rights when they have left the group', async (t) => {
    const ann = await client(t, follower.port);
    await ann.ok('AUTH', 'ann', 'ann-secret');
    slapd.leaveGroup('ann');
    t.match(await answer(t, 'ann', 'ann-secret'), WRONG);
    await ann.ended();
    await eventually('the user to be gone', async () => {
      return !((await admin.ok('ACL', 'USERS')) as string[]).includes('ann');
    });
  });
});
