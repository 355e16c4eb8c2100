import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { ROOT } from '../../support/real-cluster.ts';
import { run, skipWithout } from '../../support/redis-tools.ts';
import { DEPLOY, Stage, useImagePrograms } from './stage.ts';

const SYSTEMD = path.join(DEPLOY, 'systemd');
const read = (name: string): string => readFileSync(path.join(SYSTEMD, name), 'utf8');
useImagePrograms();

t.test('systemd accepts the units', { skip: skipWithout('systemd-analyze') }, async (t) => {
  const { folder } = new Stage(t);
  const units = readdirSync(SYSTEMD).filter((name) => /\.(service|timer)$/.test(name));
  for (const name of units) {
    const installed = read(name)
      .replace('ExecStart=balsa-server', `ExecStart=${ROOT}/bin/balsa-server`)
      .replace('ExecStart=balsa-backup', `ExecStart=${DEPLOY}/backup/balsa-backup`);
    writeFileSync(path.join(folder, name), installed);
  }
  const outcome = await run('systemd-analyze', [
    'verify',
    ...units.map((name) => `${folder}/${name}`),
  ]);
  t.equal(outcome.code, 0);
  t.notMatch(outcome.error, /balsa/);
});

t.test('the launch lines of the service and of an instance start a node', async (t) => {
  const stage = new Stage(t);
  const units = { balsa: 'balsa.service', queue: 'balsa@.service' };
  await stage.addHosts(Object.keys(units));
  mkdirSync(path.join(stage.folder, 'etc/balsa'), { recursive: true });
  for (const [name, unit] of Object.entries(units)) {
    copyFileSync(path.join(SYSTEMD, 'balsa.conf'), stage.localize(`/etc/balsa/${name}.conf`));
    const line = /^ExecStart=(.*)/m.exec(read(unit))?.[1] ?? '';
    const state = /^StateDirectory=(.*)/m.exec(read(unit))?.[1];
    t.match(line, ` --dir /var/lib/${state} `, 'its data is where it may write');
    stage.start(name, line.replaceAll('%i', name).split(' '));
  }
  await stage.probe('/readyz');
  for (const node of stage.nodes) {
    t.match(await node.call('SET', 'a', '1'), { text: 'OK' });
    t.equal(await node.stop('SIGTERM'), 0);
  }
});

t.test('the unit of a gateway starts one, which logs in as its configuration says', async (t) => {
  const stage = new Stage(t);
  await stage.addHosts(['10.0.0.1', '10.0.0.2', '10.0.0.3', 'gateway']);
  const conf = read('gateway.conf');
  const node = await stage.startForGateway('10.0.0.2', conf, '/etc/balsa/gateway-password');
  writeFileSync(stage.localize('/etc/balsa/gateway.conf'), stage.localize(conf));
  const line = /^ExecStart=(.*)/m.exec(read('balsa-gateway.service'))?.[1] ?? '';
  const gateway = stage.start('gateway', line.split(' '));
  await stage.probe('/readyz', ['gateway']);
  gateway.password = node.password;
  t.equal(await gateway.call('INCR', 'a'), 1);
  t.equal(await node.call('GET', 'a'), '1');
  t.equal(await gateway.stop('SIGTERM'), 0);
  t.same(readdirSync(gateway.dir), []);
});
