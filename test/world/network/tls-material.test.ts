import { createPrivateKey } from 'node:crypto';
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { Config } from '../../../src/config/config.ts';
import { readTls } from '../../../src/world/network/tls-material.ts';
import { TestCertificates } from '../../support/test-certificates.ts';

const certificates = await TestCertificates.create();
t.teardown(() => rmSync(certificates.folder, { recursive: true, force: true }));

const GOOD = Object.fromEntries(certificates.pairs());

function read(changes: Readonly<Record<string, string>> = {}): ReturnType<typeof readTls> {
  return readTls(Config.of({ ...GOOD, ...changes }).settings);
}

t.test('what is wrong is named, with its parameter and its file', async (t) => {
  const at = (name: string): string => certificates.file(name);
  await certificates.issue('other', 'another');
  writeFileSync(at('empty'), '');
  const wrong: readonly [Record<string, string>, RegExp][] = [
    [{ 'tls-cert-file': at('none') }, /^tls-cert-file cannot be read: ENOENT.*none/],
    [{ 'tls-cert-file': at('empty') }, /^tls-cert-file \S+empty holds no certificate/],
    [{ 'tls-key-file': '' }, /^tls-cert-file needs tls-key-file/],
    [{ 'tls-key-file': at('empty') }, /^tls-key-file \S+empty cannot be used/],
    [
      { 'tls-key-file': at('other.key') },
      /other\.key does not belong to the certificate in \S+node/,
    ],
    [{ 'tls-ca-cert-file': at('node.key') }, /^tls-ca-cert-file \S+node\.key holds no certificate/],
    [{ 'tls-ca-cert-dir': at('none') }, /^tls-ca-cert-dir cannot be read/],
    [{ 'tls-ca-cert-file': '' }, /^tls-auth-clients yes needs tls-ca-cert-file or tls-ca-cert-dir/],
    [{ 'tls-client-cert-file': at('none') }, /^tls-client-cert-file cannot be read/],
    [{ 'tls-protocols': 'TLSv1.2 SSLv3' }, /^tls-protocols .*SSLv3 is none of TLSv1, /],
    [{ 'tls-ciphers': 'NONSENSE' }, /^tls-ciphers NONSENSE: /],
    [{ 'tls-dh-params-file': at('none') }, /^tls-dh-params-file cannot be read/],
  ];
  for (const [changes, reason] of wrong) t.throws(() => read(changes), { message: reason });
});

t.test('what is right is taken', async (t) => {
  t.match(read(), { accepting: { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.3' }, warnings: [] });
  t.match(read({ 'tls-protocols': 'tlsv1.3' }), { opening: { minVersion: 'TLSv1.3' } });
  t.match(read({ 'tls-protocols': 'TLSv1' }).opening.ciphers, /@SECLEVEL=0$/);
  t.match(
    read({ 'tls-ciphersuites': 'TLS_CHACHA20_POLY1305_SHA256' }).opening.ciphers,
    /^TLS_CHACHA20_POLY1305_SHA256:ECDHE/,
  );
  t.equal(read({ 'tls-cert-file': '', 'tls-key-file': '' }).accepting, null);
  const folder = certificates.file('authorities');
  mkdirSync(folder);
  for (const name of ['ca.crt', 'node.key'])
    copyFileSync(certificates.file(name), `${folder}/${name}`);
  copyFileSync(certificates.file('ca.crt'), `${folder}/1234.0`);
  const { opening } = read({ 'tls-ca-cert-file': '', 'tls-ca-cert-dir': folder });
  t.equal((opening.ca as unknown[]).length, 1);
  await certificates.issue('old', 'old', -0.5);
  const { warnings } = read(Object.fromEntries(certificates.pairs('old')));
  t.match(warnings, [/^tls-cert-file \S+old\.crt has expired: it was valid to /]);
});

t.test('PEM files may have a byte order mark, CRLF or UTF-16', async (t) => {
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const changed = ['tls-cert-file', 'tls-key-file', 'tls-ca-cert-file'].map((name) => {
      const text = readFileSync(GOOD[name] ?? '', 'utf8').replaceAll('\n', '\r\n');
      writeFileSync(certificates.file(name), `\ufeff${text}`, encoding);
      return [name, certificates.file(name)];
    });
    t.strictSame(read(Object.fromEntries(changed)).accepting, read().accepting);
  }
});

t.test('the password of a key may be any bytes', async (t) => {
  const file = certificates.file('encrypted');
  const key = createPrivateKey(readFileSync(certificates.file('node.key')));
  const passphrase = Buffer.from('caf\xe9', 'latin1');
  writeFileSync(
    file,
    key.export({ type: 'pkcs8', format: 'pem', cipher: 'aes-128-cbc', passphrase }),
  );
  t.strictSame(
    read({ 'tls-key-file': file, 'tls-key-file-pass': 'caf\xe9' }).accepting,
    read().accepting,
  );
});
