import { once } from 'node:events';
import { rmSync } from 'node:fs';
import * as net from 'node:net';
import { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import * as tls from 'node:tls';
import t from 'tap';
import { pace } from '../support/load.ts';
import { eventually, freePort, RealCluster, type RealNode } from '../support/real-cluster.ts';
import { RespClient, replyText } from '../support/resp-client.ts';
import { TestCertificates } from '../support/test-certificates.ts';

t.setTimeout(120_000);

const certificates = await TestCertificates.create();
t.teardown(() => rmSync(certificates.folder, { recursive: true, force: true }));

/** Counts up through whichever node answers, until it is told to stop; returns what was acknowledged. */
async function counting(nodes: readonly RealNode[], isOver: () => boolean): Promise<number> {
  let acknowledged = 0;
  for (let turn = 0; !isOver(); turn++) {
    const node = nodes[turn % nodes.length];
    const client = await node?.client().catch(() => undefined);
    while (client !== undefined && !isOver()) {
      const reply = await client.call('INCR', 'n').catch(() => null);
      if (typeof reply !== 'number') break;
      acknowledged++;
      await pace();
    }
    client?.close();
    await sleep(5);
  }
  return acknowledged;
}

t.test('a cluster moves to TLS node by node while clients write', async (t) => {
  const cluster = await RealCluster.start(3, ['--raft.follower-proxy', 'yes']);
  let over = false;
  t.teardown(() => {
    over = true;
    return cluster.stop();
  });
  const counted = counting(cluster.nodes, () => over);
  for (const node of cluster.nodes) {
    t.equal(replyText(await node.call('CONFIG', 'SET', ...certificates.parameters())), 'OK');
  }
  for (const node of cluster.nodes) await node.call('CONFIG', 'SET', 'tls-cluster', 'yes');
  for (const node of cluster.nodes) {
    await node.stop('SIGTERM');
    const { port } = node;
    const [, , ...rest] = node.words;
    node.words = ['--port', '0', '--tls-port', `${port}`, '--tls-cluster', 'yes', ...rest];
    node.words = [...node.words, ...certificates.options()];
    node.certificates = certificates.client('node');
    await node.start();
    await eventually('it follows, or leads', async () => {
      const info = await node.info('raft_general');
      return info['raft_leader_id'] === '-1' ? undefined : true;
    });
  }
  over = true;
  const acknowledged = await counted;
  t.ok(acknowledged > 0);
  const leader = await cluster.leader();
  const total = Number(replyText(await leader.call('GET', 'n')));
  // The reply to a relayed command can be lost with the node that stops; the command counts.
  t.ok(total >= acknowledged && total < acknowledged + 20, `${total} of ${acknowledged}`);
  for (const { port } of cluster.nodes) {
    const plain = await RespClient.connect(port);
    await t.rejects(plain.call('PING'), 'nobody is answered in plain text');
  }
});

t.test('with two ports each client is sent to the one of its kind', async (t) => {
  const cluster = await RealCluster.unformed(0);
  t.teardown(() => cluster.stop());
  const tlsPorts = new Map<number, number>();
  for (let i = 0; i < 3; i++) {
    const tlsPort = await freePort();
    const options = [...certificates.options(), '--tls-port', `${tlsPort}`, '--tls-cluster', 'yes'];
    const node = await cluster.newcomer([...options, '--raft.follower-proxy', 'no']);
    tlsPorts.set(node.port, tlsPort);
  }
  await Promise.all(cluster.nodes.map((node) => node.start()));
  const [first, second, third] = cluster.nodes as [RealNode, RealNode, RealNode];
  await first.call('RAFT.CLUSTER', 'INIT');
  for (const node of [second, third]) {
    await node.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${first.port}`);
  }
  await cluster.voting(3);
  const tlsPort = tlsPorts.get(second.port) ?? 0;
  const client = await RespClient.connect(tlsPort, '127.0.0.1', certificates.client('node'));
  t.equal(
    replyText(await client.call('SET', 'foo', 'bar')),
    `MOVED 12182 127.0.0.1:${tlsPorts.get(first.port)}`,
  );
  t.equal(await second.say('SET', 'foo', 'bar'), `MOVED 12182 127.0.0.1:${first.port}`);
  // A follower learns a new member's TLS port when that member first connects to it.
  const slots = await eventually('all TLS ports in CLUSTER SLOTS', async () => {
    const text = JSON.stringify(await client.call('CLUSTER', 'SLOTS'));
    return [...tlsPorts.values()].every((port) => text.includes(`,${port},`)) ? text : undefined;
  });
  for (const plain of tlsPorts.keys()) t.notOk(slots.includes(`,${plain},`), slots);
  client.close();
});

t.test('a certificate names its user, and a new one is taken from its file', async (t) => {
  const cluster = await RealCluster.start(1, [
    ...certificates.options(),
    ...['--tls-auth-clients-user', 'CN', '--raft.cluster-user', 'peer'],
  ]);
  t.teardown(() => cluster.stop());
  const [node] = cluster.nodes as [RealNode];
  await node.call('ACL', 'SETUSER', 'alice', 'on', 'nopass', '~a*', '+@all');
  for (const [name, commonName] of Object.entries({ alice: 'alice', bob: 'bob', peer: 'peer' })) {
    await certificates.issue(name, commonName);
  }
  const say = async (name: string, ...words: string[]): Promise<string> => {
    const client = await RespClient.connect(node.port, '127.0.0.1', certificates.client(name));
    const reply = await client.call(...words);
    client.close();
    return replyText(reply);
  };
  t.equal(await say('alice', 'ACL', 'WHOAMI'), 'alice');
  t.match(await say('alice', 'SET', 'b', '1'), /^NOPERM/);
  t.equal(await say('bob', 'ACL', 'WHOAMI'), 'default');
  await node.call('CONFIG', 'SET', 'requirepass', 'secret');
  t.match(await say('bob', 'GET', 'a'), /^NOAUTH/);
  t.equal(await say('alice', 'GET', 'a'), 'null');
  node.password = 'secret';
  const wrong = certificates.file('nothing.crt');
  t.match(await node.say('CONFIG', 'SET', 'tls-cert-file', wrong), /tls-cert-file.*nothing\.crt/);
  t.match(
    await node.say('CONFIG', 'SET', 'tls-key-file', certificates.file('bob.key')),
    /bob\.key does not belong to the certificate in .*node\.crt/,
  );
  t.equal(await say('alice', 'PING'), 'PONG', 'what was in force stays');
  await certificates.issue('node', 'a node, renewed');
  await eventually('the new certificate is served', () =>
    /TLS certificates reloaded/.test(node.log) ? true : undefined,
  );
  t.equal(await say('alice', 'PING'), 'PONG');
});

t.test('a node joins where certificates name users, and those of nodes name none', async (t) => {
  const options = [...certificates.options(), '--tls-auth-clients-user', 'CN'];
  const cluster = await RealCluster.start(1, [...options, '--tls-cluster', 'yes']);
  t.teardown(() => cluster.stop());
  const [first] = cluster.nodes as [RealNode];
  await first.call('ACL', 'SETUSER', 'carol', 'on', '+@all');
  await certificates.issue('carol', 'carol');
  // The leader cannot reach it there, so it gets no users.
  const hidden = ['--raft.addr', `127.0.0.1:${await freePort()}`];
  const [joined, waiting] = [
    await cluster.newcomer([...options, '--tls-cluster', 'yes']),
    await cluster.newcomer([...options, ...hidden]),
  ];
  const connect = ({ port }: RealNode): Promise<RespClient> =>
    RespClient.connect(port, '127.0.0.1', certificates.client('carol'));
  await Promise.all([joined.start(), waiting.start()]);
  await joined.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${first.port}`);
  await eventually('it votes', async () =>
    (await joined.info('raft'))['raft_is_voting'] === 'yes' ? true : undefined,
  );
  const carol = await connect(joined);
  t.equal(replyText(await carol.call('ACL', 'WHOAMI')), 'carol');
  carol.close();
  await waiting.call('RAFT.CLUSTER', 'JOIN', `127.0.0.1:${first.port}`);
  for (const command of ['PING', 'HELLO']) {
    const early = await connect(waiting);
    t.match(replyText(await early.call(command)), /^LOADING ACL users/);
    await t.rejects(early.call('PING'), 'it does not go on as the default user');
  }
});

t.test('clients that misbehave', async (t) => {
  const cluster = await RealCluster.start(1, certificates.options());
  t.teardown(() => cluster.stop());
  const node = await cluster.leader();

  await t.test('who is refused is told why, and so is the operator', async (t) => {
    await certificates.issue('expired', 'too old', -1);
    const refusals = [
      ['expired', /the certificate is refused: CERT_HAS_EXPIRED/],
      [undefined, /a certificate is needed/],
    ] as const;
    for (const [name, reason] of refusals) {
      const client = await RespClient.connect(node.port, '127.0.0.1', certificates.client(name));
      t.match(replyText(await client.call('PING')), reason);
      client.close();
      await eventually('the reason is logged', () => (reason.test(node.log) ? true : undefined));
    }
  });

  await t.test(
    'a client that leaves during the handshake does not keep its connection',
    async (t) => {
      const hello = Buffer.from([0x16, 3, 1]);
      const silent = net.connect(node.port, '127.0.0.1').resume();
      t.teardown(() => silent.destroy());
      await new Promise((resolve) => silent.write(hello, resolve));
      await node.call('PING');
      const client = net.connect({ port: node.port, host: '127.0.0.1', allowHalfOpen: true });
      await once(client.resume().end(hello), 'close');
      await node.call('PING');
      t.notOk(silent.readableEnded, 'an earlier handshake has not timed out yet');
    },
  );

  await t.test('a bad record ends an encrypted connection', async (t) => {
    const raw = net.connect(node.port, '127.0.0.1');
    // Through a stream of its own, so that the socket below can still be written to.
    const socket = Duplex.from({ readable: raw, writable: raw }).on('error', () => {});
    const secure = tls.connect({
      ...certificates.client('node'),
      socket,
      rejectUnauthorized: false,
    });
    secure.on('error', () => {}).write('PING\r\n');
    await once(secure, 'data');
    raw.write(Buffer.alloc(1000, 'garbage'));
    await t.resolves(
      eventually('it is closed', async () => raw.destroyed || raw.readableEnded || undefined),
    );
  });

  await t.test('after RESET, the limits for strangers hold again', async (t) => {
    const client = await node.client();
    await client.call('CONFIG', 'SET', 'requirepass', 'secret');
    await client.call('RESET');
    t.match(replyText(await client.call('DEL', ...'abcdefghijklmnopqrstuvwxyz')), /Protocol error/);
  });
});
