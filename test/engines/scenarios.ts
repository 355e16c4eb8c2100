import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT } from '../support/real-cluster.ts';
import { imageValues, output, type Release } from './release.ts';

export interface Setting {
  /** An empty directory. */
  readonly folder: string;
  /** The commit of an earlier release, and its image. */
  readonly from: string;
  readonly oldImage: string;
}

const TLS = '--tls --cacert /tls/ca.crt';

/** `cluster status` finds no problem, and groups with these numbers of members. */
async function expectGroups(release: Release, sizes: number[], options = ''): Promise<void> {
  const text = await release.shell(`balsa-admin cluster status --json ${options} 127.0.0.1:6379`);
  assert.deepEqual(
    JSON.parse(text).groups.map(({ members }) => members.length),
    sizes,
  );
}

/** Returns the CA's certificate. */
async function createTlsSecret(release: Release, folder: string, name: string): Promise<string> {
  await output(path.join(ROOT, 'deploy/docker/make-certificates'), [path.join(folder, name)]);
  const at = (file: string): string => path.join(folder, name, 'files', file);
  const files = [at('ca.crt'), `tls.crt=${at('node.crt')}`, `tls.key=${at('node.key')}`];
  await release.kubectl(
    `create secret generic ${name}`,
    ...files.map((file) => `--from-file=${file}`),
  );
  return readFileSync(at('ca.crt'), 'utf8');
}

async function loseVolume(release: Release, pod: string): Promise<void> {
  await release.kubectl(`delete pvc data-${pod} --wait=false`);
  await release.kubectl(`delete pod ${pod}`);
}

async function replicas(release: Release): Promise<void> {
  await release.install();
  await release.startWriting();
  const [first] = await release.processes();
  for (const count of [5, 3, 1, 3, 2]) {
    await release.change(`replicas=${count}`);
    assert.match(await release.shell('redis-cli INFO raft'), RegExp(`raft_num_nodes:${count}\\s`));
    // The next step then removes the leader.
    await release.kubectl(`exec shop-balsa-g0-${count - 1} -- redis-cli CLUSTER FAILOVER`);
  }
  await release.refuses('config=maxclients 99', /a group of 2 stops/);
  await release.change('replicas=5');
  await release.step('rollback to 3', () => release.helm('rollback', 'shop', '1', '--wait'));
  await expectGroups(release, [3]);
  assert.equal((await release.processes())[0], first, 'a change of size restarts no node');
}

async function groups(release: Release): Promise<void> {
  await release.install();
  await release.startWriting();
  const before = await release.processes();
  // The second round meets the volumes that the first has left.
  for (let round = 0; round < 2; round++) {
    await release.change('groups=2');
    await expectGroups(release, [3, 3]);
    await release.change('groups=1');
    await expectGroups(release, [3]);
    assert.equal(await release.shell('redis-cli MSET a 1 b 2'), 'OK', 'it is no longer sharded');
  }
  assert.deepEqual(await release.processes(), before);
}

/** A growth is taken back while it is under way. */
async function undo(release: Release): Promise<void> {
  await release.install();
  await release.startWriting();
  for (const values of ['groups=2', 'replicas=7'])
    for (const delay of [0, 4000]) {
      await release.step(`${values}, and a rollback after ${delay} ms`, async () => {
        await release.beginUpgrade(values);
        await sleep(delay);
        await release.helm('rollback', 'shop', '1');
      });
      await expectGroups(release, [3]);
    }
}

async function timeout(release: Release): Promise<void> {
  await release.install();
  await release.startWriting();
  await release.step('groups=2, which times out', () =>
    assert.rejects(release.upgrade('groups=2', '--no-hooks', '--timeout=2s')),
  );
  await release.refuses('backup.keep=3', /took effect/);
  await release.change('groups=2');
  await expectGroups(release, [3, 3]);
}

async function tls(release: Release, { folder }: Setting): Promise<void> {
  const ca = await createTlsSecret(release, folder, 'tls');
  await createTlsSecret(release, folder, 'other');
  await release.install('groups=2');
  await release.startWriting();
  await release.refuses('tls.existingSecret=tls', /tls.mode=allow/);
  await release.change('tls.existingSecret=tls,tls.mode=allow');
  await release.refuses('tls.mode=require', /tls.mode=prefer/);
  await release.change('tls.mode=prefer');
  await release.aim({ ca });
  await release.change('tls.mode=require');
  await assert.rejects(release.shell('redis-cli PING'));
  await release.refuses('tls.existingSecret=other', /do not trust the new certificate/);
  await assert.rejects(release.helm('rollback', 'shop', '1'), /shop-balsa-prepare/);
  await expectGroups(release, [3, 3], TLS);
}

async function passwords(release: Release): Promise<void> {
  await release.install();
  await release.startWriting();
  await release.shell("redis-cli ACL SETUSER default '>second'");
  await release.aim({ password: 'second' });
  await release.change('auth.password=second,auth.clusterPassword=nodes-2');
  const withFirst = await release.kubectl('exec shop-balsa-g0-1 -- redis-cli PING');
  assert.match(withFirst, /NOAUTH/);
  const keys = '--from-literal=password=second --from-literal=cluster-password=nodes-3';
  await release.kubectl(`create secret generic own ${keys}`);
  await release.change('auth.existingSecret=own,auth.password=,auth.clusterPassword=');
  const edit = (stringData: object) =>
    release.kubectl('patch secret own -p', JSON.stringify({ stringData }));
  await edit({ password: 'third', 'cluster-password': 'nodes-4' });
  await release.refuses('replicas=4', /previous-cluster-password/);
  await edit({ 'previous-cluster-password': 'nodes-3' });
  await release.step('an edited Secret, and replicas=4', async () => {
    await release.upgrade('replicas=4');
    await release.aim({ password: 'third' });
  });
}

async function settings(release: Release): Promise<void> {
  await release.install();
  await release.startWriting();
  await release.refuses('config=maxmemroy 1gb', /Did you mean 'maxmemory'/);
  await release.refuses('config=dir /tmp', /would start empty/);
  await release.refuses('fullnameOverride=other', /new, empty cluster/);
  await release.refuses('restore.backup=latest,restore.from=a:b', /only new volumes/);
  await release.refuses('persistence.size=500Mi', /cannot shrink/);
  const before = await release.processes();
  await release.change('persistence.size=2Gi');
  const sizes = await release.kubectl('get pvc -o jsonpath={..spec.resources.requests.storage}');
  assert.equal(sizes, '2Gi 2Gi 2Gi');
  assert.deepEqual(await release.processes(), before);
  await release.change('config=maxclients 99,podLabels.team=shop,serviceAccount.create=true');
  assert.equal(await release.shell('redis-cli CONFIG GET maxclients'), 'maxclients\n99');
}

async function claims(release: Release): Promise<void> {
  await release.install();
  await release.startWriting();
  const before = await release.processes();
  await release.refuses('persistence.labels.team=shop', /cascade=orphan/);
  await release.kubectl('delete statefulset shop-balsa-g0 --cascade=orphan');
  await release.change('persistence.labels.team=shop');
  await release.change(
    'global.storageClass=absent,persistentVolumeClaimRetentionPolicy.whenDeleted=Delete',
  );
  // This deletes the StatefulSet, which must not take the claims along.
  await release.change('persistence.size=2Gi,replicas=4');
  assert.equal(await release.kubectl('get pvc -o jsonpath={..deletionTimestamp}'), '');
  assert.match(await release.kubectl('get pvc -l team=shop -o name'), /g0-3$/);
  assert.deepEqual((await release.processes()).slice(0, 3), before);
  await release.helm('uninstall', 'shop');
  await release.kubectl('wait --for=delete pvc --all --timeout=120s');
}

async function upgrade(release: Release, { folder, from, oldImage }: Setting): Promise<void> {
  const archive = path.join(folder, 'chart.tgz');
  await output('git', ['-C', ROOT, 'archive', '-o', archive, `${from}:deploy/helm`]);
  await release.install(`groups=2,${imageValues(oldImage)}`, archive);
  await release.startWriting('shop-balsa');
  // The new chart with the old image needs a standalone port, which 0.2 lacks.
  const manifest = await output('git', ['-C', ROOT, 'show', `${from}:package.json`]);
  if (JSON.parse(manifest).version.startsWith('0.2.'))
    await release.refuses('backup.keep=3', /standaloneService.enabled=false/);
  else await release.change('backup.keep=3');
  await release.change(imageValues(release.image));
  await expectGroups(release, [3, 3]);
  await release.refuses(
    `${imageValues(oldImage)},standaloneService.enabled=false`,
    /feature level/,
  );
}

/** On a cluster that has passed the security checklist. */
async function restore(release: Release, { folder }: Setting, count: number): Promise<void> {
  const ca = await createTlsSecret(release, folder, 'tls');
  await release.runPod('store', 'rclone serve webdav /data --addr :8080 --dir-cache-time 0s');
  await release.kubectl('expose pod store --port 8080');
  const remote = ['TYPE=webdav', 'URL=http://store:8080'];
  await release.kubectl(
    'create secret generic store',
    ...remote.map((pair) => `--from-literal=RCLONE_CONFIG_STORE_${pair}`),
  );
  const values = `groups=${count},tls.existingSecret=tls,backup.enabled=true,backup.to=store:shop,backup.existingSecret=store`;
  await release.install(values);
  await release.shell(`redis-cli ${TLS} ACL SETUSER app on '>secret' '~*' +@all -@dangerous`);
  await release.shell(`redis-cli ${TLS} ACL SETUSER default off -@all`);
  await release.aim({ host: 'shop-balsa-standalone', user: 'app', password: 'secret', ca });
  await sleep(10_000);
  await release.aim({ isPaused: true });
  await release.step('backup, deletion and restore', async () => {
    await release.kubectl('create job backup --from=cronjob/shop-balsa-backup');
    await release.kubectl('wait --for=condition=Complete job/backup --timeout=120s');
    await release.helm('uninstall', 'shop');
    await release.kubectl('delete pvc,secret -l app.kubernetes.io/instance=shop');
    if (count === 2) return release.install(`${values},restore.backup=latest`);
    await release.begin(`${values},groups=2,restore.backup=typo`);
    const restarts = 'jsonpath={.status.initContainerStatuses[0].restartCount}=1';
    await release.kubectl('wait --for=create pod/shop-balsa-g0-0');
    await release.kubectl(`wait --for=${restarts} pod/shop-balsa-g0-0 --timeout=120s`);
    await release.upgrade('groups=1,restore.backup=latest');
  });
  await release.aim({ isPaused: false });
  // Neither may restore the backup again.
  await release.step('a lost volume', () => loseVolume(release, 'shop-balsa-g0-0'));
  if (count === 2) await release.change('groups=1');
  await release.change('groups=2');
  await expectGroups(release, [3, 3], TLS);
}

export const SCENARIOS: Record<string, (release: Release, setting: Setting) => Promise<void>> = {
  replicas,
  groups,
  undo,
  timeout,
  tls,
  passwords,
  settings,
  claims,
  upgrade,
  restore: (release, setting) => restore(release, setting, 1),
  'restore-groups': (release, setting) => restore(release, setting, 2),
};
