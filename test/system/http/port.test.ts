import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import path from 'node:path';
import { gzipSync } from 'node:zlib';
import t, { type Test } from 'tap';
import { TestAuthority } from '../../../examples/support/certificates.ts';
import { MAX_CONNECTIONS } from '../../../src/world/http/connections.ts';
import { eventually, freePort, RealNode, temporaryFolder } from '../../support/real-cluster.ts';

const folder = temporaryFolder('balsa-http-');
t.teardown(() => rmSync(folder, { recursive: true, force: true }));

async function start(t: Test, ...options: string[]): Promise<{ node: RealNode; port: number }> {
  const [data, port] = [await freePort(), await freePort()];
  const own = ['--http-port', `${port}`, '--raft.init', 'yes'];
  const node = new RealNode(data, path.join(folder, `${data}`), [...own, ...options]);
  t.teardown(() => node.stop('SIGKILL'));
  node.spawn();
  await eventually(
    'readiness',
    async () => (await get(port, '/readyz')).match(/^200/) ?? undefined,
  );
  return { node, port };
}

/** Status and body; with `tls`, over TLS. */
function get(port: number, target: string, tls?: https.RequestOptions): Promise<string> {
  const options = { host: '127.0.0.1', port, path: target, agent: false, ...tls };
  return new Promise((resolve) => {
    (tls === undefined ? http : https)
      .get(options, async (response) => {
        resolve(`${response.statusCode} ${Buffer.concat(await response.toArray())}`.trim());
      })
      .on('error', (error) => resolve(error.message));
  });
}

/** What comes back until the server closes the connection. */
async function exchange(port: number, bytes: string): Promise<string> {
  const socket = net.connect(port, '127.0.0.1').on('error', () => {});
  let text = '';
  socket.on('data', (chunk) => {
    text += chunk;
  });
  socket.write(bytes);
  await new Promise((resolve) => socket.once('close', resolve));
  return text;
}

t.test('a real node serves metrics, bounds its requests, and is alive while busy', async (t) => {
  const { node, port } = await start(t);
  const stalled = exchange(port, 'GET /metrics HTTP/1.1\r\nHost: loc');
  await node.call('SET', 'a', '1');
  const metrics = await get(port, '/metrics');
  t.match(metrics, '# TYPE redis_db_keys gauge\nredis_db_keys{db="db0"} 1\n');
  t.match(metrics, /^balsa_commit_duration_seconds_bucket\{le="\+Inf"\} [1-9]/m);

  const page = await get(port, '/');
  const files = new Set(page.match(/console\/[\w.-]+/g));
  let compressed = gzipSync(page).length;
  for (const file of files) {
    const text = await get(port, `/${file}`);
    t.match(text, /^200 /, file);
    compressed += gzipSync(text).length;
    for (const [, name] of text.matchAll(/from '\.\/([\w.-]+)'/g)) files.add(`console/${name}`);
  }
  t.ok(files.has('console/overview.js'), 'the console and all that it imports');
  t.ok(compressed < 200_000, `the console has ${compressed} bytes, compressed`);
  const command = `SET a ${'x'.repeat(100_000)}\nSTRLEN a`;
  const large = {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ command }),
  };
  // More than may be under way at once.
  for (let i = 0; i < 20; i++) {
    const response = await fetch(`http://127.0.0.1:${port}/api/v1/command`, large);
    t.match(await response.text(), '(integer) 100000');
  }
  t.match(await get(port, '/console/../../package.json'), /^404/);
  const post = 'POST /api/v1/snapshot HTTP/1.1\r\nHost: localhost\r\n';
  t.match(await exchange(port, `${post}Content-Length: 5000\r\n\r\n${'x'.repeat(5000)}`), / 413 /);
  t.match(await exchange(port, `${post}X: ${'x'.repeat(17_000)}\r\n\r\n`), / 431 /);
  t.match(await exchange(port, '*1\r\n$4\r\nPING\r\n'), / 400 /);
  await exchange(port, '\x16 is no handshake');
  t.equal(await stalled, '', 'a request that never ends is closed');
  const idle = Array.from({ length: MAX_CONNECTIONS + 1 }, () =>
    net.connect(port, '127.0.0.1').on('error', () => {}),
  );
  await Promise.race(idle.map((socket) => once(socket.resume(), 'close')));
  t.equal(await get(port, '/readyz'), '200 ok', 'idle connections do not keep a probe out');
  for (const socket of idle) socket.destroy();
  const second = new RealNode(await freePort(), path.join(folder, 'second'), [
    '--http-port',
    `${port}`,
  ]);
  second.spawn();
  t.equal(await second.exited(30_000), 1);
  t.match(second.log, `Cannot start: http-port ${port} cannot be used`);
  const busy = node.say('EVAL', 'while true do end', '0');
  await eventually(
    'a busy node',
    async () => (await get(port, '/readyz')).match(/^503 busy/) ?? undefined,
  );
  t.equal(await Promise.race([get(port, '/livez'), busy]), '200 ok');
});

t.test('with TLS only, all but the probes needs TLS and a certificate', async (t) => {
  const authority = await TestAuthority.create(folder);
  await authority.issue('node', 'node');
  await authority.issue('ann', 'ann');
  const at = (name: string): string => path.join(folder, name);
  const { port } = await start(
    t,
    ...['--port', '0', '--tls-port', `${await freePort()}`, '--tls-ca-cert-file', at('ca.crt')],
    ...['--tls-cert-file', at('node.crt'), '--tls-key-file', at('node.key')],
    ...['--tls-auth-clients-user', 'CN', '--requirepass', 'x', '--user', 'ann', 'on', '+info'],
  );
  const trust = { ca: readFileSync(at('ca.crt')), checkServerIdentity: () => undefined };
  const as = (name: string): https.RequestOptions => {
    return {
      ...trust,
      cert: readFileSync(at(`${name}.crt`)),
      key: readFileSync(at(`${name}.key`)),
    };
  };
  t.match(await get(port, '/metrics'), /^403 This node accepts only TLS/);
  t.match(await get(port, '/metrics', trust), /^403 A client certificate is needed/);
  t.equal(await get(port, '/livez', trust), '200 ok');
  t.match(await get(port, '/metrics', as('node')), /^401 /, 'a certificate that names no user');
  const metrics = await get(port, '/metrics', as('ann'));
  t.match(metrics, /^balsa_certificate_expiry_timestamp_seconds\{use="server"\} \d{10}$/m);
  const stranger = await TestAuthority.create(at('other'));
  await stranger.issue('ann', 'ann');
  t.match(await get(port, '/metrics', as('other/ann')), /^403 the certificate is refused/);
});
