import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import t, { type Test } from 'tap';
import { launchFor } from '../../support/launch.ts';
import { eventually, freePort, RealNode } from '../../support/real-cluster.ts';
import { run, skipWithout } from '../../support/redis-tools.ts';
import { mailbox } from './mailbox.ts';
import { DEPLOY, Stage, useImagePrograms } from './stage.ts';

useImagePrograms();
const ENVIRONMENT = readFileSync(path.join(DEPLOY, 'systemd/backup.env'), 'utf8');
const servesS3 = /\bs3\b/.test(`${spawnSync('rclone', ['serve', '--help']).stdout}`);
const skip = (!servesS3 && 'rclone 1.65 or newer is not installed') || skipWithout('curl');

/** An S3 server on the loopback interface, and the shipped environment file, pointed at it. */
async function startStore(t: Test, folder: string): Promise<void> {
  const address = `127.0.0.1:${await freePort()}`;
  mkdirSync(folder, { recursive: true });
  const words = ['--addr', address, '--auth-key', 'KEY,SECRET', '--dir-cache-time', '0s'];
  const server = launchFor(t, ['rclone', 'serve', 's3', folder, ...words]);
  for (const [, name = '', value] of ENVIRONMENT.matchAll(/^(\w+)=(.*)/gm))
    process.env[name] = value;
  process.env['RCLONE_CONFIG_STORE_ENDPOINT'] = `http://${address}`;
  Object.assign(process.env, { RCLONE_RETRIES: '1', RCLONE_LOW_LEVEL_RETRIES: '1' });
  await server.until('the S3 server', () => fetch(`http://${address}/`));
}

t.test('a scheduled backup goes to S3, replaces the oldest, and restores', { skip }, async (t) => {
  const stage = new Stage(t);
  const at = (name: string): string => path.join(stage.folder, name);
  await stage.addHosts(['node', 'dead']);
  const node = stage.start('node', ['balsa-server', '--raft.init', 'yes', '--requirepass', 'pw']);
  node.password = 'pw';
  const bucket = at('s3/my-bucket/balsa');
  const stored = (): string[] => readdirSync(bucket).sort();
  const [oldest, older] = ['balsa-20200101T000000Z.balsa.gz', 'balsa-20200102T000000Z.balsa.gz'];
  mkdirSync(bucket, { recursive: true });
  const before = [oldest, older, `${older}.partial`, 'notes.txt'];
  for (const name of before) writeFileSync(path.join(bucket, name), 'x');
  await startStore(t, at('s3'));
  await eventually('a write', () => node.call('SET', 'order', 'paid'));
  const from = stage.localize('dead:6379,node:6379');
  Object.assign(process.env, { BALSA_BACKUP_FROM: from, BALSA_BACKUP_KEEP: '2' });
  const backUp = (...env: string[]): ReturnType<typeof run> => run('env', [...env, 'balsa-backup']);

  t.match(await backUp('BALSA_PASSWORD=wrong'), { code: 1, error: /no complete backup from/ });
  const refused = await backUp('BALSA_PASSWORD=pw', 'RCLONE_CONFIG_STORE_SECRET_ACCESS_KEY=wrong');
  t.match(refused, { code: 1, error: /cannot reach store:/ });
  t.match(await backUp('BALSA_BACKUP_KEEP=0'), { code: 1, error: /must be a number from 1/ });
  t.match(await backUp('BALSA_BACKUP_TO=my-bucket/a:b'), { code: 1, error: /a relative path/ });
  const volatile = await backUp(
    `BALSA_BACKUP_TO=:local:${at('gone')}`,
    `BALSA_BACKUP_VOLATILE=${stage.folder}`,
  );
  t.match(volatile, { code: 1, error: /is deleted with this container/ });
  t.same(stored(), before, 'a failure deletes nothing');

  t.has(await backUp('BALSA_PASSWORD=pw'), { code: 0 });
  const [, newest = ''] = stored();
  t.same(stored(), [older, newest, 'notes.txt']);
  t.equal((await run('balsa-backup', ['list'])).out, `${older}\n${newest}\n`);
  await node.call('SET', 'later', '1');
  await restores(t, stage, path.join(bucket, newest));

  const { address, mails } = await mailbox(t);
  const notify = /^#(BALSA_BACKUP_NOTIFY=)'(.*)'/m.exec(ENVIRONMENT)?.slice(1).join('') ?? '';
  const local = notify.replace('smtp://localhost', `--noproxy '*' smtp://${address}`);
  t.has(await backUp(local, 'BALSA_PASSWORD=pw'), { code: 0 });
  t.has(await backUp(local, 'BALSA_PASSWORD=wrong'), { code: 1 });
  t.match(mails, [/backup succeeded\n.*Stored store:/s, /backup failed\n.*no complete backup/s]);
});

/** Restores the newest backup from the store, and `file` over HTTP. */
async function restores(t: Test, stage: Stage, file: string): Promise<void> {
  const web = createServer((_, response) => response.end(readFileSync(file)));
  await once(web.listen(0, '127.0.0.1'), 'listening');
  t.teardown(() => void web.close());
  const url = `http://127.0.0.1:${(web.address() as AddressInfo).port}/monday.gz?signature=1`;
  for (const source of ['latest', url]) {
    const port = await freePort();
    const restored = new RealNode(port, path.join(stage.folder, `${port}`));
    stage.nodes.push(restored);
    const restore = (name: string): ReturnType<typeof run> =>
      run('balsa-backup', ['restore', name, '--dir', restored.dir, '--addr', `127.0.0.1:${port}`]);
    t.match(await restore('missing.gz'), { code: 1, error: /cannot fetch missing.gz/ });
    t.has(await restore('notes.txt'), { code: 1 });
    t.has(await restore(source), { code: 0 });
    await restored.start();
    t.same(await eventually('the keys', () => restored.call('MGET', 'order', 'later')), [
      'paid',
      null,
    ]);
    await restored.stop('SIGKILL');
  }
}
