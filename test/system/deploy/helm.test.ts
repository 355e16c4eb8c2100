/** What the chart renders. `make test-engines` runs it. */
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parseAllDocuments } from 'yaml';
import { VERSION } from '../../../src/base/version.ts';
import { type Outcome, run, skipWithout } from '../../support/redis-tools.ts';
import { DEPLOY, Stage } from './stage.ts';

const CHART = path.join(DEPLOY, 'helm/balsa');
const skip = skipWithout('helm');

const render = (values: string): Promise<Outcome> =>
  run('helm', ['template', 'shop', CHART, '--namespace', 'prod', '--set', values]);

async function first(kind: string, values: string) {
  const { out, error } = await render(values);
  if (error !== '') throw new Error(error);
  return parseAllDocuments(out)
    .map((document) => document.toJS())
    .find((one) => one?.kind === kind);
}

t.test('the chart is sound, and refuses bad values', { skip }, async (t) => {
  const all = 'groups=2,tls.existingSecret=t,backup.enabled=true,backup.to=a:b';
  const monitored = `${all},podMonitor.enabled=true,podMonitor.existingSecret=m`;
  t.has(await run('helm', ['lint', '--strict', CHART, '--set', monitored]), { code: 0 });
  for (const values of [
    'replica=3',
    'groups=0',
    'replicas=null',
    'spread.zones=yes',
    'leaderZones=eu',
    'backup.enabled=true',
  ]) {
    t.has(await render(values), { code: 1 }, values);
  }
});

t.test('a Service leads to the standalone ports, unless it is turned off', { skip }, async (t) => {
  const rendered = async (values: string) => {
    const all = parseAllDocuments((await render(values)).out).map((document) => document.toJS());
    const services = all.filter((one) => one?.kind === 'Service');
    return {
      ports: Object.fromEntries(
        services.map(({ metadata, spec }) => [metadata.name, spec.ports[0]]),
      ),
      pod: all.find((one) => one?.kind === 'StatefulSet').spec.template.spec.containers[0],
    };
  };
  // The second is what --reuse-values makes of a release without these values.
  for (const values of ['service.port=1', 'service.port=1,standaloneService=null']) {
    const { ports, pod } = await rendered(values);
    t.has(ports['shop-balsa'], { port: 1, targetPort: 'redis' });
    t.has(ports['shop-balsa-standalone'], { port: 6379, targetPort: 'standalone' });
    const { containerPort } = pod.ports.find(({ name }) => name === 'standalone');
    t.match(pod.args.join(' '), `--raft.standalone-port ${containerPort}`);
  }
  const { out } = await render('standaloneService.enabled=false');
  t.notMatch(out, /(-|: |--raft\.)standalone|7379/);
});

t.test('values that would lose data are refused, with the remedy', { skip }, async (t) => {
  for (const to of ['my-bucket/balsa', '/data/backups', ':local:x', 's3://bucket', '/backups'])
    t.match(await render(`backup.enabled=true,backup.to=${to}`), { error: /remote:path/ }, to);
  t.has(await render('backup.enabled=true,backup.to=/backups/a,backup.existingClaim=c'), {
    code: 0,
  });
  t.match(await render('restore.backup=latest'), { error: /restore.from is ""/ });
  t.match(await render('restore.from=a:b'), { error: /Set it to latest/ });
  for (const line of ['dir /tmp', 'DIR "../tmp"', 'raft.log-filename /tmp/log'])
    t.match(await render(`config=${line}`), { error: /outside the volume/ }, line);
  t.match(await render('config=bind 127.0.0.1 -::1'), { error: /Remove that line/ });
  t.has(await render('config=bind * -::*'), { code: 0 });
  t.has(await render('config=dir ./'), { code: 0 });
});

t.test(
  'size and passwords are not in the pod template, so they restart no node',
  { skip },
  async (t) => {
    const restore = 'restore.backup=latest,restore.from=a:b';
    const small = await first('StatefulSet', restore);
    const large = await first('StatefulSet', `${restore},replicas=5,groups=3,auth.password=new`);
    t.same(large.spec.template, small.spec.template);
    t.equal(small.spec.template.spec.containers[0].image, `balsa:${VERSION}`);
  },
);

t.test('the groups take the preferred zones in turns', { skip }, async (t) => {
  const zones = async (values: string) =>
    [...(await render(values)).out.matchAll(/--raft.leader-zone\s+- "(.*)"/g)].map(
      ([, one]) => one,
    );
  t.same(await zones('groups=3,leaderZones={eu,us}'), ['eu', 'us', 'eu']);
  t.same(await zones('leaderZones=null'), []);
});

t.test('the usual values reach the pods', { skip }, async (t) => {
  const values = [
    'podLabels.team=7,podSecurityContext.runAsUser=2000,affinity.nodeAffinity.a=b,serviceAccount.create=true',
    'extraEnv[0].name=A,extraVolumes[0].name=acl,extraVolumeMounts[0].name=acl,sidecars[0].name=side',
  ];
  const { metadata, spec } = (await first('StatefulSet', values.join())).spec.template;
  t.has(metadata.labels, { team: '7', 'balsa/group': '0' });
  t.has(spec, {
    securityContext: { runAsUser: 2000, runAsNonRoot: true },
    serviceAccountName: 'shop-balsa',
  });
  t.same(Object.keys(spec.affinity), ['nodeAffinity', 'podAntiAffinity']);
  const [{ env, volumeMounts }] = spec.containers;
  t.same(
    [env, spec.volumes, volumeMounts, spec.containers].map((list) => list.at(-1).name),
    ['A', 'acl', 'acl', 'side'],
  );
  const openShift = await run('helm', ['template', CHART, '-a', 'security.openshift.io/v1']);
  t.match(openShift.out, 'runAsNonRoot');
  t.notMatch(openShift.out, 'runAsUser');
});

t.test("a parent chart's registry and pull secrets apply", { skip }, async (t) => {
  const pod = async (values: string) => {
    const shared = 'global.imageRegistry=mirror.example,global.imagePullSecrets={g},image.tag=1';
    return (await first('StatefulSet', `${shared},${values}`)).spec.template.spec;
  };
  t.has(await pod('image.pullSecrets={own}'), {
    containers: [{ image: 'mirror.example/balsa:1' }],
    imagePullSecrets: [{ name: 'own' }, { name: 'g' }],
  });
  for (const own of ['image.registry=own.example', 'image.repository=own.example/balsa'])
    t.equal((await pod(own)).containers[0].image, 'own.example/balsa:1');
});

t.test('claims take labels, annotations, a global class and a retention', { skip }, async (t) => {
  const spec = async (values: string) => (await first('StatefulSet', values)).spec;
  const plain = await spec('commonLabels.a=b,persistentVolumeClaimRetentionPolicy=null');
  t.same(plain.volumeClaimTemplates[0].metadata, { name: 'data' }, 'as in the chart of 0.2');
  t.notOk(plain.persistentVolumeClaimRetentionPolicy);
  const claim = async (values: string) => (await spec(values)).volumeClaimTemplates[0];
  t.strictSame((await claim('persistence.labels.a=1,persistence.annotations.b=true')).metadata, {
    name: 'data',
    labels: { a: '1' },
    annotations: { b: 'true' },
  });
  for (const [values, name] of [
    ['global.storageClass=a', 'a'],
    ['global.defaultStorageClass=a', 'a'],
    ['global.storageClass=a,persistence.storageClass=b', 'b'],
    ['global.storageClass=-', ''],
  ])
    t.equal((await claim(values)).spec.storageClassName, name, values);
  const policy = 'persistentVolumeClaimRetentionPolicy';
  t.same((await spec(`${policy}.whenDeleted=Delete`))[policy], { whenDeleted: 'Delete' });
  t.has(await render(`${policy}.whenScaled=Delete`), { code: 1 });
});

t.test("the chart's alerts are those of deploy/prometheus; make docs copies them", async (t) => {
  const read = (folder: string): string => readFileSync(path.join(folder, 'alerts.yml'), 'utf8');
  t.equal(read(CHART), read(path.join(DEPLOY, 'prometheus')));
});

t.test(
  'its rules notice that this release is gone, while another runs',
  { skip: skip || skipWithout('promtool') },
  async (t) => {
    t.match(await render('prometheusRule.enabled=true'), { error: /Set podMonitor.enabled/ });
    const { spec } = await first(
      'PrometheusRule',
      'podMonitor.enabled=true,podMonitor.existingSecret=m,prometheusRule.enabled=true,prometheusRule.disabled={BalsaBackupLate}',
    );
    t.notMatch(JSON.stringify(spec), /job=~|BalsaBackupLate/);
    const { folder } = new Stage(t);
    const expr = 'count by (job) (ALERTS{severity="critical",alertstate="firing"})';
    const test = `
    rule_files: [rules.json]
    tests:
      - interval: 1m
        input_series:
          - { series: 'balsa_node_info{job="prod/shop-balsa",group="a"}', values: 1x5 stale }
          - { series: 'balsa_node_info{job="prod/other-balsa",group="b"}', values: 1x10 }
        promql_expr_test:
          - { expr: '${expr}', eval_time: 5m }
          - { expr: '${expr}', eval_time: 8m, exp_samples: [{ labels: '{job="prod/shop-balsa"}', value: 1 }] }`;
    writeFileSync(path.join(folder, 'rules.json'), JSON.stringify(spec));
    writeFileSync(path.join(folder, 'test.yml'), test);
    t.has(await run('promtool', ['test', 'rules', path.join(folder, 'test.yml')]), {
      code: 0,
      error: '',
    });
  },
);

t.test('only a hook deletes the claims of a group that can be dropped', { skip }, async (t) => {
  const { out } = await render(
    'groups=3,replicas=1,persistentVolumeClaimRetentionPolicy.whenDeleted=Delete',
  );
  const all = parseAllDocuments(out).map((document) => document.toJS());
  const ofKind = (kind) => all.filter((one) => one?.kind === kind);
  t.same(
    ofKind('StatefulSet').map(({ spec }) => spec.persistentVolumeClaimRetentionPolicy?.whenDeleted),
    ['Delete', undefined, undefined],
  );
  t.same(
    ofKind('Role').map(({ metadata, rules }) => [
      metadata.annotations['helm.sh/hook'],
      ...rules[0].resourceNames,
    ]),
    [['post-delete', 'data-shop-balsa-g1-0', 'data-shop-balsa-g2-0']],
  );
  t.equal(await first('Role', 'groups=3'), undefined);
});
