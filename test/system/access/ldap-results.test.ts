import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import t, { type Test } from 'tap';
import { launchFor } from '../../support/launch.ts';
import { eventually, freePort, RealCluster, temporaryFolder } from '../../support/real-cluster.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';
import { TestCertificates } from '../../support/test-certificates.ts';
import { BASE, NO_SLAPD, SEARCHER, Slapd } from '../slapd.ts';

t.setTimeout(120_000);

const PEOPLE = `ou=people,${BASE}`;

async function startSlapd(t: Test): Promise<{ slapd: Slapd; folder: string }> {
  const certificates = await TestCertificates.create();
  const folder = temporaryFolder('slapd');
  const slapd = new Slapd(folder, await freePort(2), certificates);
  t.teardown(() => {
    slapd.signal('SIGKILL');
    for (const one of [folder, certificates.folder]) rmSync(one, { recursive: true, force: true });
  });
  await slapd.start();
  return { slapd, folder };
}

/** Another server for the same entries, which allows anonymous searches. */
async function serverWith(t: Test, folder: string, directive: string): Promise<string> {
  const port = await freePort();
  const [url, file] = [`ldap://127.0.0.1:${port}`, `${folder}/${port}.conf`];
  const config = readFileSync(`${folder}/slapd.conf`, 'utf8');
  writeFileSync(file, `${config.replace('to * by * none', 'to * by * read')}${directive}\n`);
  const slapd = launchFor(t, ['/usr/sbin/slapd', '-d', '0', '-f', file, '-h', url]);
  (await slapd.until('slapd to listen', () => RespClient.connect(port))).close();
  return url;
}

t.test('unusual LDAP results', { skip: NO_SLAPD }, async (t) => {
  const { slapd, folder } = await startSlapd(t);
  const servers = [
    await serverWith(t, folder, 'restrict bind'),
    await serverWith(t, folder, 'sizelimit 1'),
  ];
  const options = [
    ...['--ldap.servers', servers.join(' '), '--ldap.search_base', PEOPLE],
    ...['--ldap.group_roles', `cn=all readers,ou=groups,${BASE} reader`],
  ];
  const cluster = await RealCluster.start(1, options);
  t.teardown(() => cluster.stop());
  const node = await cluster.leader();
  await node.call('ACL', 'SETUSER', 'reader', '+@read');
  const logIn = async (name: string): Promise<string> =>
    replyText(await node.say('AUTH', name, `${name}-secret`));
  const add = (...lines: string[]): void => slapd.run('ldapadd', ['-M'], `${lines.join('\n')}\n`);

  t.equal(await logIn('ann'), 'OK', 'a server that is unwilling to bind is passed over');

  await node.call(
    'CONFIG',
    'SET',
    'ldap.servers',
    servers[1] ?? '',
    'ldap.search_attribute',
    'userid',
  );
  t.equal(await logIn('eve'), 'OK', 'the attribute may be named by an alias');

  add(`dn: cn=twin,${PEOPLE}`, 'objectClass: inetOrgPerson', 'cn: twin', 'sn: twin', 'uid: eve');
  t.match(await logIn('eve'), /^WRONGPASS /, 'a size limit does not hide a second entry');

  slapd.run('ldapdelete', [`uid=ann,${PEOPLE}`], '');
  add(
    `dn: ou=far,${PEOPLE}`,
    'objectClass: referral',
    'objectClass: extensibleObject',
    'ou: far',
    `ref: ${slapd.url}/ou=far,${BASE}`,
  );
  t.match(await logIn('ann'), /^ERR LDAP lookup failed/);
  await eventually(
    'the reason in the log',
    () => /search is incomplete/.test(node.log) || undefined,
  );
  await node.call('SET', 'a', '1');
  t.same(
    await node.call('ACL', 'USERS'),
    ['ann', 'default', 'eve', 'reader'],
    'a referral deletes nobody',
  );

  const needsPassword = /ldap.search_bind_dn needs ldap.search_bind_passwd/;
  t.match(await node.say('CONFIG', 'SET', 'ldap.search_bind_dn', SEARCHER), needsPassword);
  const other = await cluster.newcomer([...options, '--ldap.search_bind_dn', SEARCHER]);
  other.spawn();
  t.equal(await other.exited(), 1);
  t.match(other.log, needsPassword);
});
