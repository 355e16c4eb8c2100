import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { start } from '../../../src/library/start.ts';
import { eventually, freePort, isFree, ROOT, temporaryFolder } from '../../support/real-cluster.ts';
import { run } from '../../support/redis-tools.ts';
import { RespClient } from '../../support/resp-client.ts';
import { call, isAlive } from './calls.ts';

t.setTimeout(120_000);

const base = temporaryFolder('gateway');
t.teardown(() => rmSync(base, { recursive: true, force: true }));

const addressesOf = ({ nodes }) => nodes.map(({ ports }) => `127.0.0.1:${ports.port}`);

t.test('its url serves through the death of the leader, and it has no folder', async (t) => {
  await using cluster = await start({ nodes: 3, dir: path.join(base, 'data') });
  const temporary = path.join(base, 'tmp');
  mkdirSync(temporary);
  t.intercept(process, 'env', { value: { ...process.env, TMPDIR: temporary } });
  await using gateway = await start({ gateway: addressesOf(cluster), 'http-port': 'auto' });
  t.same([gateway.url, gateway.dir], [`redis://127.0.0.1:${gateway.port}`, '']);
  t.same(readdirSync(temporary), []);
  const client = await RespClient.connect(gateway.port);
  t.teardown(() => client.close());
  t.equal(await client.ok('INCR', 'a'), 1);
  await (await cluster.leader()).kill();
  t.equal(await client.ok('INCR', 'a'), 2);
  const [own] = gateway.nodes;
  const metrics = await fetch(`http://127.0.0.1:${own.ports['http-port']}/metrics`);
  t.match(await metrics.text(), /^balsa_gateway_link_up\{group="\w+"\} 1$/m);
  await own.restart();
  t.equal(await call(gateway, 'INCR', 'a'), 3);
  await t.rejects(gateway.leader(), { code: 'NOT_ALLOWED', message: /not for a gateway/ });
  await t.rejects(gateway.advanceTime(1), { code: 'NOT_ALLOWED', message: /not for a gateway/ });
  const { pid } = own;
  await gateway.stop();
  t.notOk(isAlive(pid));
  t.ok(await isFree(gateway.port));
});

t.test("it logs in, and its url has only the default user's password", async (t) => {
  const user = 'gateway on >of-gateways ~* &* +raft.gateway';
  await using cluster = await start({ requirepass: 'secret', user });
  const gateway = addressesOf(cluster);
  const refused = t.rejects(start({ gateway, requirepass: 'wrong' }), {
    code: 'BAD_CONFIG',
    message: /refuses this gateway.*WRONGPASS.*Set masteruser and masterauth/,
  });
  for (const login of [{ requirepass: 'secret' }, { masterauth: 'secret' }]) {
    await using asDefault = await start({ gateway, ...login });
    t.equal(await call(asDefault, 'EXISTS', 'a'), 0);
  }
  await using asUser = await start({ gateway, masteruser: 'gateway', masterauth: 'of-gateways' });
  t.equal(asUser.url, `redis://127.0.0.1:${asUser.port}`);
  await t.rejects(call(asUser, 'EXISTS', 'a'), /NOAUTH/);
  await refused;
});

t.test('a cluster at an older level is refused, with the remedy', async (t) => {
  await using cluster = await start({ 'raft.max-feature-level': 4 });
  await t.rejects(start({ gateway: addressesOf(cluster) }), {
    code: 'BAD_CONFIG',
    message: /refuses this gateway.*level 5/,
  });
});

t.test('a start waits for a cluster that is down, and a timeout says why', async (t) => {
  const port = await freePort();
  const gateway = `127.0.0.1:${port}`;
  const lines = [];
  const waiting = start({ gateway, log: (line) => lines.push(line) });
  await eventually('a warning', async () =>
    lines.find((line) => /Waiting for the cluster/.test(line)),
  );
  await t.rejects(start({ gateway, startTimeout: 1 }), {
    code: 'TIMEOUT',
    message: /for the gateway to reach its cluster/,
  });
  await using cluster = await start({ port });
  await call(cluster, 'SET', 'a', '1');
  await using started = await waiting;
  t.equal(await call(started, 'GET', 'a'), '1');
});

t.test('options that are for nodes are refused', async (t) => {
  const gateway = `127.0.0.1:${await freePort()}`;
  const include = path.join(base, 'gateway.conf');
  writeFileSync(include, `gateway ${gateway}\n`);
  for (const [options, message] of [
    [{ gateway: [] }, /gateway needs the address of a node/],
    [{ gateway: '' }, /gateway needs the address of a node/],
    [{ gateway: 'no-port' }, /gateway/],
    [{ gateway, dir: base }, /dir cannot be set for a gateway/],
    [{ gateway, nodes: 3 }, /nodes cannot be set for a gateway/],
    [{ gateway, groups: 2 }, /groups cannot be set for a gateway/],
    [{ gateway, maxmemory: '1gb' }, /maxmemory has no effect on a gateway/],
    [{ gateway, 'enable-advance-time': true }, /enable-advance-time has no effect on a gateway/],
    [{ gateway, 'raft.standalone-port': 'auto' }, /a gateway is no node/],
    [{ gateway, user: 'alice on' }, /enforces the cluster's users/],
    [{ include }, /Pass gateway to start\(\) itself/],
  ])
    await t.rejects(start(options), { code: 'BAD_CONFIG', message }, JSON.stringify(options));
});

t.test('balsa-admin says that an address is that of a gateway', async (t) => {
  await using cluster = await start();
  await using gateway = await start({ gateway: addressesOf(cluster) });
  const address = `127.0.0.1:${gateway.port}`;
  t.match(await run(path.join(ROOT, 'bin/balsa-admin'), ['cluster', 'status', address]), {
    code: 1,
    error: `${address} is a gateway. Give the address of a node`,
  });
});
