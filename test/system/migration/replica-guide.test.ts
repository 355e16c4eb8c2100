import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { admin, folderOf } from '../../support/admin-fixture.ts';
import { launchFor } from '../../support/launch.ts';
import { eventually, freePort, RealNode } from '../../support/real-cluster.ts';
import { TestCertificates } from '../../support/test-certificates.ts';

const STUNNEL = '/usr/bin/stunnel4';
const PATIENCE_MS = 60_000;
const COMMON = `bind 127.0.0.1
save 900 1
dbfilename my.rdb
appendonly yes
repl-backlog-size 1mb
requirepass secret1
`;

async function server(t: Test, folder: string, name: string, lines: string): Promise<RealNode> {
  const node = new RealNode(await freePort(), path.join(folder, name));
  mkdirSync(node.dir);
  const file = path.join(node.dir, 'ha.conf');
  writeFileSync(file, `${COMMON}port ${node.port}\n${lines}\n`);
  node.words = [file];
  node.password = 'secret1';
  t.teardown(() => node.stop('SIGKILL'));
  await node.start();
  return node;
}

/** Returns the port of a TLS tunnel to `to`. Without stunnel the link is direct. */
async function tunnel(t: Test, to: number): Promise<number> {
  if (!existsSync(STUNNEL)) {
    t.pass('through a tunnel', { skip: 'stunnel4 is not installed' });
    return to;
  }
  const certificates = await TestCertificates.create();
  const [entrance, middle] = [await freePort(), await freePort()];
  const [cert, key, ca] = ['node.crt', 'node.key', 'ca.crt'].map((name) => certificates.file(name));
  writeFileSync(
    certificates.file('stunnel.conf'),
    `foreground = yes\npid =\ncert = ${cert}\nkey = ${key}\nCAfile = ${ca}\nverifyChain = yes
[server]\naccept = 127.0.0.1:${middle}\nconnect = 127.0.0.1:${to}
[client]\nclient = yes\naccept = 127.0.0.1:${entrance}\nconnect = 127.0.0.1:${middle}\n`,
  );
  launchFor(t, [STUNNEL, certificates.file('stunnel.conf')], {
    temporaryFolder: certificates.folder,
  });
  return entrance;
}

function shows(node: RealNode, field: string, value: RegExp): Promise<Record<string, string>> {
  const look = async (): Promise<Record<string, string> | undefined> => {
    const info = await node.info('replication');
    return value.test(info[field] ?? '') ? info : undefined;
  };
  return eventually(`${field} is ${value}`, look, PATIENCE_MS);
}

t.test('a second server with replicaof copies, follows, catches up and takes over', async (t) => {
  const folder = folderOf(t);
  const first = await server(t, folder, 'first', 'raft.init yes');
  await eventually('a write', () => first.call('SET', 'test', 'from the first'), PATIENCE_MS);
  const port = await tunnel(t, first.port);
  const lines = `slaveof 127.0.0.1 ${port}\nmasterauth secret1\nslave-read-only yes`;
  const second = await server(t, folder, 'second', lines);
  t.match(await shows(second, 'master_link_status', /up/), {
    role: /^slave$/,
    master_host: '127.0.0.1',
    master_port: `${port}`,
    master_sync_in_progress: /^0$/,
    slave_read_only: /^1$/,
  });
  t.match(await shows(first, 'slave0', /state=online/), {
    role: /^master$/,
    connected_slaves: /^1$/,
    slave0: new RegExp(`^ip=127.0.0.1,port=${second.port},state=online,offset=\\d+,lag=\\d+$`),
    repl_backlog_active: /^1$/,
  });
  t.equal(await second.call('GET', 'test'), 'from the first');
  t.match(await second.say('SET', 'test', 'x'), /READONLY/);

  await second.stop();
  await first.call('SET', 'a', '2');
  await second.start();
  t.match(await shows(second, 'master_link_status', /up/), { source_sync_full: /^0$/ });
  const client = await first.client();
  await client.ok('INCR', 'a');
  t.equal(await client.call('WAIT', '1', `${PATIENCE_MS}`), 1);
  client.close();
  t.equal(await second.call('GET', 'a'), '3');

  await first.call('SAVE');
  await first.stop();
  await shows(second, 'master_link_status', /down/);
  t.equal(await second.call('GET', 'a'), '3');
  await second.call('CONFIG', 'SET', 'replica-serve-stale-data', 'no');
  t.match(await second.say('GET', 'a'), /MASTERDOWN/);
  await second.call('REPLICAOF', 'NO', 'ONE');
  t.equal(await second.call('INCR', 'a'), 4);
  const to = ['--to', `127.0.0.1:${second.port}`, '--password', 'secret1', '--replace'];
  t.match(await admin(['import', ...to, path.join(first.dir, 'my.rdb')]), { out: /2 keys loaded/ });
});
