/** A gateway of a cluster that follows the checklist in docs/security.md. */
import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import t from 'tap';
import { eventually, RealCluster, type RealNode } from '../../support/real-cluster.ts';
import { newGateway } from '../../support/real-gateway.ts';
import { RespClient, replyText } from '../../support/resp-client.ts';
import { TestCertificates } from '../../support/test-certificates.ts';

t.setTimeout(180_000);

const USERS = `user default off
user boss on >admin-secret ~* &* +@all
user shop on >shop-secret ~shop:* &shop:* +@all -@dangerous +info
user gateway on >gateway-secret ~* &* +raft.gateway
`;

const certificates = await TestCertificates.create();
await certificates.issue('gateway', 'a gateway');
await certificates.issue('client', 'a client');
writeFileSync(certificates.file('users.acl'), USERS);
writeFileSync(certificates.file('cluster-password'), 'cluster-secret');
const cluster = await RealCluster.unformed(0);
t.teardown(async () => {
  await cluster.stop();
  rmSync(certificates.folder, { recursive: true, force: true });
});

/** Leaves the server only a TLS port, at which the test logs in as the administrator. */
function secure(server: RealNode, certificate: string, more: readonly string[]): RealNode {
  const ports = ['--port', '0', '--tls-port', `${server.port}`, '--tls-cluster', 'yes'];
  server.words = [...server.words, ...ports, ...certificates.options(certificate), ...more];
  server.certificates = certificates.client('client');
  [server.user, server.password] = ['boss', 'admin-secret'];
  return server;
}

function loginWords(password: string): string[] {
  return ['--masteruser', 'gateway', '--masterauth', password];
}

for (let i = 0; i < 3; i++)
  secure(await cluster.newcomer(), 'node', [
    ...['--aclfile', certificates.file('users.acl')],
    ...['--raft.cluster-password-file', certificates.file('cluster-password')],
  ]);
await Promise.all(cluster.nodes.map((node) => node.start()));
await cluster.form();

t.test('a gateway with a wrong password ends, and names the remedy', async (t) => {
  const gateway = secure(await newGateway(t, cluster.ports), 'gateway', loginWords('mistyped'));
  gateway.spawn();
  t.equal(await gateway.exited(), 1);
  t.match(gateway.log, /WRONGPASS.*Set masteruser and masterauth/);
  t.notMatch(gateway.log, 'mistyped');
});

t.test('a gateway with TLS and a user of its own', async (t) => {
  const gateway = secure(
    await newGateway(t, cluster.ports),
    'gateway',
    loginWords('gateway-secret'),
  );
  await gateway.start();
  const shop = await RespClient.connect(gateway.port, '127.0.0.1', certificates.client('client'));
  t.teardown(() => shop.close());
  const say = async (...words: string[]): Promise<string> => replyText(await shop.call(...words));

  await t.test('answers only clients with a certificate', async (t) => {
    for (const own of [null, certificates.client()]) {
      const connecting = RespClient.connect(gateway.port, '127.0.0.1', own);
      const reply = await connecting.then((client) => client.call('PING')).then(replyText, String);
      t.match(reply, /ERR no encryption|closed|ECONNRESET/);
    }
  });

  await t.test("enforces the cluster's users", async (t) => {
    t.match(await say('GET', 'shop:n'), /^NOAUTH/);
    t.match(await say('AUTH', 'shop', 'wrong'), /^WRONGPASS/);
    t.equal(await say('AUTH', 'shop', 'shop-secret'), 'OK');
    t.equal(await say('INCR', 'shop:n'), '1');
    t.match(await say('GET', 'other'), /^NOPERM/);
    t.match(await say('PUBLISH', 'other', 'text'), /^NOPERM/);
    t.match(await say('FLUSHALL'), /^NOPERM/);
  });

  await t.test('lets nobody administer what its own user may not', async (t) => {
    t.match(await gateway.say('ACL', 'DELUSER', 'shop'), /^NOPERM The gateway's user gateway/);
    t.match(await gateway.say('RAFT.NODE', 'REMOVE', '1'), /this is a gateway/);
  });

  await t.test('keeps a login through the death of the leader', async (t) => {
    await (await cluster.leader()).stop('SIGKILL');
    t.equal(await say('INCR', 'shop:n'), '2');
    t.match(await say('GET', 'other'), /^NOPERM/);
  });

  await t.test('ends on SIGTERM, and its waiting client takes no element', async (t) => {
    const leader = await cluster.leader();
    const blocked = async (count: string): Promise<true | undefined> =>
      (await leader.info('clients'))['blocked_clients'] === count || undefined;
    const popped = say('BLPOP', 'shop:jobs', '0').catch(() => 'closed');
    await eventually('the client to wait', () => blocked('1'));
    t.equal(await gateway.stop('SIGTERM'), 0);
    t.equal(await popped, 'closed');
    await eventually('the leader to end the wait', () => blocked('0'));
    await leader.call('RPUSH', 'shop:jobs', 'job');
    t.equal(await leader.call('LLEN', 'shop:jobs'), 1);
  });

  await t.test('has written no file, and logged no password', async (t) => {
    t.same(readdirSync(gateway.dir), []);
    t.notMatch(gateway.log, /-secret/);
  });
});
