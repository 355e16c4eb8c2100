import t from 'tap';
import { parseAddress } from '../../src/base/address.ts';
import { advertisedAddress, peerCredentials } from '../../src/config/address.ts';
import { Config } from '../../src/config/config.ts';
import {
  FORMATS,
  parseEventClasses,
  parseGroupRoles,
  parsePeers,
  parseSlotConfig,
} from '../../src/config/formats.ts';

t.test('an address is split at its last colon', (t) => {
  t.same(parseAddress('h:1'), { host: 'h', port: 1 });
  t.same(parseAddress('::1:80'), { host: '::1', port: 80 });
  t.same(parseAddress('[::1]:80'), { host: '::1', port: 80 });
  t.equal(parseAddress(`${'h'.repeat(256)}:1`), null);
  t.end();
});

t.test('a slot configuration is a list of ranges', (t) => {
  t.same(parseSlotConfig(''), []);
  t.same(parseSlotConfig('5,7:9'), [
    { first: 5, last: 5 },
    { first: 7, last: 9 },
  ]);
  t.equal(parseSlotConfig('9:7'), null);
  t.end();
});

t.test('the advertised address is raft.addr, what is announced, or the first interface', (t) => {
  const address = (values: Record<string, string>, host?: string) =>
    advertisedAddress(Config.of(values).settings, host);
  t.same(address({ 'raft.addr': 'h:1', 'cluster-announce-ip': 'x' }), { host: 'h', port: 1 });
  t.same(address({ 'cluster-announce-ip': '1.2.3.4', port: '7' }), { host: '1.2.3.4', port: 7 });
  t.same(
    address({
      'cluster-announce-ip': 'x',
      'cluster-announce-hostname': 'n',
      'cluster-announce-port': '8',
    }),
    { host: 'n', port: 8 },
  );
  t.same(address({}, '10.0.0.1'), { host: '10.0.0.1', port: 6379 });
  t.same(address({}), { host: '127.0.0.1', port: 6379 });
  t.end();
});

t.test('a node logs in on others with raft.cluster-password, masterauth or requirepass', (t) => {
  const login = (values: Record<string, string>) => peerCredentials(Config.of(values).settings);
  t.same(login({}), { user: 'default', password: '' });
  t.same(login({ requirepass: 'r' }), { user: 'default', password: 'r' });
  t.same(login({ masterauth: 'm', requirepass: 'r' }), { user: 'default', password: 'm' });
  t.same(login({ masterauth: 'm', masteruser: 'u' }), { user: 'u', password: 'm' });
  t.same(login({ masterauth: 'm', 'raft.cluster-password': 'c', 'raft.cluster-user': 'r' }), {
    user: 'r',
    password: 'c',
  });
  t.end();
});

t.test('classes of events are shown in one order, and A for those that it stands for', (t) => {
  t.equal(parseEventClasses(''), '');
  t.equal(parseEventClasses('KEA'), 'AKE');
  t.equal(parseEventClasses('Em$lgshzxetdK'), 'AKEm');
  t.equal(parseEventClasses('KExx'), 'xKE');
  t.equal(parseEventClasses('KnA'), 'AnK');
  t.equal(parseEventClasses('Kq'), null);
  t.end();
});

t.test('groups may have blanks in their names, roles may not', (t) => {
  t.same(parseGroupRoles(' cn=all staff,dc=a reader ; cn=b,dc=a  team:writer;'), [
    { group: 'cn=all staff,dc=a', role: 'reader' },
    { group: 'cn=b,dc=a', role: 'team:writer' },
  ]);
  const bytes = Buffer.from('voilà').toString('latin1');
  t.same(parseGroupRoles(`cn=${bytes} ${bytes}`), [{ group: `cn=${bytes}`, role: bytes }]);
  t.same(parseGroupRoles(''), []);
  for (const wrong of ['reader', 'cn=a,dc=b', 'cn=all staff,dc=a']) {
    t.equal(parseGroupRoles(wrong), null, wrong);
  }
  t.end();
});

t.test('servers of a directory are URLs without a path', (t) => {
  const { accepts } = FORMATS['ldap-servers'];
  for (const good of ['', 'ldap://a', 'ldaps://a:636 ldap://[::1]:389']) t.ok(accepts(good), good);
  for (const bad of ['a', 'http://a', 'ldap://', 'ldap://a/dc=b', 'ldap://a:x'])
    t.notOk(accepts(bad), bad);
  t.end();
});

t.test('peers are distinct addresses that can be dialled', async (t) => {
  t.same(parsePeers(' a-0.b_c:1, [fd00::1]:2 ::1:3,'), [
    { host: 'a-0.b_c', port: 1 },
    { host: 'fd00::1', port: 2 },
    { host: '::1', port: 3 },
  ]);
  t.same(parsePeers(''), []);
  const tooMany = Array.from({ length: 65 }, (_, i) => `a:${i + 1}`).join();
  const otherSyntax = ['a:1;b:2', 'redis://a:1', 'n1=a:1', 'a:1:2', '$(POD).b:1'];
  for (const text of ['a', 'a:0', 'a:65536', 'a:1,a:1', '0.0.0.0:1', tooMany, ...otherSyntax]) {
    t.equal(parsePeers(text), null, text);
  }
});

t.test('a cluster secret must read back from a log unchanged', async (t) => {
  const texts = ['0a'.repeat(32), '0A'.repeat(32), '00'.repeat(32), '0a'];
  t.same(texts.map(FORMATS.secret.accepts), [true, false, false, false]);
});
