import t from 'tap';
import { addressText, parseAddress, splitAddress } from '../../src/base/address.ts';

t.test('an address is parted at its last colon', async (t) => {
  t.same(splitAddress('10.0.0.1:6379'), { host: '10.0.0.1', port: 6379 });
  t.same(splitAddress('fe80::1:6379'), { host: 'fe80::1', port: 6379 });
  t.same(splitAddress(':1'), { host: '', port: 1 }, 'the host may be empty');
  t.same(splitAddress(' a :65535'), { host: ' a ', port: 65535 }, 'and is not trimmed');
});

t.test('a host is cut to 255 bytes', async (t) => {
  t.same(splitAddress(`${'h'.repeat(300)}:1`), { host: 'h'.repeat(255), port: 1 });
  t.same(splitAddress(`${'h'.repeat(255)}:1`), { host: 'h'.repeat(255), port: 1 });
});

t.test('a port is a number from 1 to 65535', async (t) => {
  for (const text of ['', 'a', ':', 'a:', 'a:0', 'a:65536', 'a:-1', 'a:1x', 'a: 1', 'a:100000']) {
    t.equal(splitAddress(text), undefined, text);
  }
});

t.test('settings and options refuse what commands tolerate', async (t) => {
  for (const text of [':1', '[]:1', 'a b:1', 'a:01', `${'h'.repeat(256)}:1`]) {
    t.ok(splitAddress(text), text);
    t.equal(parseAddress(text), null, text);
  }
});

t.test('a formatted address is read back', async (t) => {
  t.equal(addressText({ host: '::1', port: 80 }), '[::1]:80');
  for (const host of ['::1', '10.0.0.1', 'db.example'])
    t.same(parseAddress(addressText({ host, port: 80 })), { host, port: 80 });
});

t.test('a URL is no address', async (t) => {
  t.equal(parseAddress('redis://127.0.0.1:6379'), null);
});
