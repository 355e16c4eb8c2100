import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { run } from '../../support/redis-tools.ts';
import { DEPLOY, Stage, useImagePrograms } from './stage.ts';

useImagePrograms();

t.test("Redis's launch line and a password file give one working server", async (t) => {
  const stage = new Stage(t);
  const [conf, secret] = ['redis.conf', 'secret'].map((name) => path.join(stage.folder, name));
  writeFileSync(conf, 'maxclients 77\n');
  writeFileSync(secret, 'hidden\n');
  await stage.addHosts(['one']);
  const env = [
    'env',
    '-u',
    'BALSA_PASSWORD',
    '-u',
    'BALSA_CLUSTER_PASSWORD',
    `BALSA_PASSWORD_FILE=${secret}`,
  ];
  const node = stage.start('one', [
    ...env,
    'balsa-entrypoint',
    'redis-server',
    conf,
    '--appendonly',
    'yes',
  ]);
  node.password = 'hidden';
  await stage.probe('/readyz');
  t.match(await node.call('MSET', 'a', '1', 'b', '2'), { text: 'OK' });
  t.same(await node.call('CONFIG', 'GET', 'maxclients', 'requirepass'), [
    'maxclients',
    '77',
    'requirepass',
    'hidden',
  ]);
  await node.call('CONFIG', 'REWRITE');
  t.match(readFileSync(conf, 'utf8'), 'http-port');
  t.notMatch(readFileSync(conf, 'utf8'), 'hidden');
});

t.test('an unclear password starts no server', async (t) => {
  const start = (password: string) =>
    run('env', [
      `BALSA_PASSWORD=${password}`,
      'BALSA_PASSWORD_FILE=/dev/null',
      'balsa-entrypoint',
      '--bind',
      '127.0.0.1',
    ]);
  t.match(await start(''), { code: 1, error: /is empty/ });
  t.match(await start('a'), { code: 1, error: /Remove one of them/ });
});

t.test('no password in the environment is ignored in silence', async (t) => {
  const start = (...words: string[]) => run('env', ['BALSA_PASSWORD=', ...words, '--port', 'none']);
  const direct = await start('BALSA_PASSWORD_FILE=/dev/null', 'balsa-entrypoint', 'balsa-server');
  t.match(direct.error, /password file .* is empty/);
  const foreign = ['REDIS_PASSWORD=a', 'balsa-entrypoint'];
  t.match((await start(...foreign)).error, /REDIS_PASSWORD .* no password/);
  t.notMatch((await start(...foreign, '--requirepass', 'a')).error, /REDIS_PASSWORD/);
});

t.test("a gateway logs in with the image's password, and asks its clients for it", async (t) => {
  const stage = new Stage(t);
  await stage.addHosts(['one', 'gateway']);
  const image = [
    'env',
    '-u',
    'BALSA_CLUSTER_PASSWORD',
    'BALSA_PASSWORD=hidden',
    'balsa-entrypoint',
  ];
  stage.start('one', image);
  await stage.probe('/readyz', ['one']);
  const gateway = stage.start('gateway', [...image, '--gateway', 'one:6379']);
  await stage.probe('/readyz');
  t.match(await gateway.call('INCR', 'a').catch((error) => ({ text: error.message })), {
    text: /NOAUTH/,
  });
  gateway.password = 'hidden';
  t.equal(await gateway.call('INCR', 'a'), 1);
});

t.test('the entrypoint marks the volume of a node, and not that of a gateway', async (t) => {
  const { folder } = new Stage(t);
  const [script, data] = ['entrypoint', 'data'].map((name) => path.join(folder, name));
  const text = readFileSync(path.join(DEPLOY, 'docker/balsa-entrypoint'), 'utf8');
  writeFileSync(script, text.replaceAll('/data', data));
  mkdirSync(data);
  t.match(await run('sh', [script, '--gateway', '127.0.0.1:1', '--port', 'none']), { code: 1 });
  t.same(readdirSync(data), []);
  await run('sh', [script, '--port', 'none']);
  t.same(readdirSync(data), ['.standalone-default']);
});
