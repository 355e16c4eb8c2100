import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t from 'tap';
import { parseAllDocuments } from 'yaml';
import { VERSION } from '../../../src/base/version.ts';
import { type Outcome, run, skipWithout } from '../../support/redis-tools.ts';
import { DEPLOY, Stage, useImagePrograms } from './stage.ts';

interface Container {
  readonly image: string;
  readonly args: readonly string[];
  readonly env: readonly { readonly name: string; readonly value?: string }[];
  readonly livenessProbe: { readonly httpGet: { readonly path: string } };
  readonly readinessProbe: Container['livenessProbe'];
}

interface Spec {
  readonly replicas: number;
  readonly serviceName: string;
  readonly template: { readonly spec: { readonly containers: readonly [Container] } };
  readonly jobTemplate?: { readonly spec: Spec };
}

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly data: Readonly<Record<string, string>>;
  readonly spec: Spec;
}

const CHART = path.join(DEPLOY, 'helm/balsa');
const skip = skipWithout('helm') || skipWithout('redis-cli') || skipWithout('rclone');
useImagePrograms();

const render = (values: string): Promise<Outcome> =>
  run('helm', ['template', 'shop', CHART, '--namespace', 'prod', '--set', values]);

const containerOf = ({ spec }: Manifest): Container =>
  (spec.jobTemplate?.spec ?? spec).template.spec.containers[0];

t.test('the chart is sound, and refuses bad values', { skip }, async (t) => {
  const all = 'groups=2,tls.existingSecret=t,backup.enabled=true,backup.to=a:b';
  const monitored = `${all},podMonitor.enabled=true,podMonitor.existingSecret=m`;
  t.has(await run('helm', ['lint', '--strict', CHART, '--set', monitored]), { code: 0 });
  for (const values of ['replica=3', 'groups=0', 'spread.zones=yes', 'backup.enabled=true']) {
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
  t.notMatch((await render('standaloneService.enabled=false')).out, /standalone/);
});

t.test(
  'its pods and jobs, run as processes, form one cluster and back it up',
  { skip },
  async (t) => {
    const stage = new Stage(t);
    const backups = path.join(stage.folder, 'backups');
    const { out } = await render(
      `groups=2,config=maxclients 77,backup.enabled=true,backup.to=${backups}`,
    );
    const manifests: Manifest[] = parseAllDocuments(out).map((document) => document.toJS());
    const all = (kind: string): Manifest[] => manifests.filter((one) => one?.kind === kind);
    const secret = (key: string): string => atob(all('Secret')[0]?.data[key] ?? '');
    const password = secret('password');
    Object.assign(process.env, {
      BALSA_PASSWORD: password,
      BALSA_CLUSTER_PASSWORD: secret('cluster-password'),
    });
    mkdirSync(stage.localize('/etc/balsa/'), { recursive: true });
    writeFileSync(
      stage.localize('/etc/balsa/balsa.conf'),
      all('ConfigMap')[0]?.data['balsa.conf'] ?? '',
    );
    const pods = all('StatefulSet').flatMap((set) =>
      Array.from({ length: set.spec.replicas }, (_, i) => {
        const name = `${set.metadata.name}-${i}`;
        const host = `${name}.${set.spec.serviceName}.prod.svc.cluster.local`;
        return { ...containerOf(set), name, host };
      }),
    );
    await stage.addHosts(pods.map(({ host }) => host));
    for (const { name, host, args } of pods) {
      const words = args.map((word) => word.replace('$(POD_NAME)', name));
      stage.start(host, ['balsa-entrypoint', ...words]).password = password;
    }
    const runJob = (kind: string): Promise<Outcome> => {
      const { env, args } = containerOf(all(kind)[0] as Manifest);
      const values = env.flatMap(({ name, value }) =>
        value === undefined ? [] : [`${name}=${value.replace('$(BALSA_PASSWORD)', password)}`],
      );
      return run(
        'env',
        [...values, 'balsa-entrypoint', ...args].map((word) => stage.localize(word)),
      );
    };
    t.equal(pods[0]?.image, `balsa:${VERSION}`);
    await stage.probe(pods[0]?.livenessProbe.httpGet.path ?? '');
    t.has(await runJob('Job'), { code: 0 });
    await stage.probe(pods[0]?.readinessProbe.httpGet.path ?? '');
    const [first, last] = [stage.nodes[0], stage.nodes[5]];
    for (const key of ['a', 'b']) await first?.call('SET', key, key);
    t.same([await last?.call('GET', 'a'), await last?.call('GET', 'b')], ['a', 'b']);
    const plain = await run('env', [
      `REDISCLI_AUTH=${password}`,
      'redis-cli',
      '-p',
      `${last?.standalonePort}`,
      'ROLE',
    ]);
    t.match(plain.out, /^master/);
    t.match(await last?.call('INFO', 'keyspace'), 'db0:keys=1,', 'each group has one of them');
    t.same(await last?.call('CONFIG', 'GET', 'maxclients'), ['maxclients', '77']);
    t.same(await first?.call('CONFIG', 'GET', 'raft.slot-config'), ['raft.slot-config', '']);
    t.has(await runJob('Job'), { code: 0 }, 'it may run again');
    t.has(await runJob('CronJob'), { code: 0 });
    const dir = path.join(stage.folder, 'restored');
    const restore = ['restore', 'latest', '--dir', dir, '--addr', '127.0.0.1:1,127.0.0.1:2'];
    t.has(await run('env', [`BALSA_BACKUP_TO=${backups}`, 'balsa-backup', ...restore]), {
      code: 0,
    });
    t.same(readdirSync(dir), ['group-1', 'group-2']);
  },
);
