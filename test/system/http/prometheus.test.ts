import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { TestAuthority } from '../../../examples/support/certificates.ts';
import { launchFor } from '../../support/launch.ts';
import { eventually, freePort, type RealCluster, ROOT } from '../../support/real-cluster.ts';
import { run, skipWithout } from '../../support/redis-tools.ts';
import { mailbox } from '../deploy/mailbox.ts';
import { findProgram, httpOf, PASSWORD, traffic, webCluster } from './web-cluster.ts';

const DEPLOY = path.join(ROOT, 'deploy');
const read = (file: string): string => readFileSync(path.join(DEPLOY, file), 'utf8');

type Query = (expression: string) => Promise<{ metric: Record<string, string> }[]>;

const alertmanager = findProgram('prometheus-alertmanager', 'alertmanager');
const skip = skipWithout('prometheus') || (!alertmanager && 'Alertmanager is not installed');

/** Runs a program of Prometheus on the loopback interface. Returns its address. */
async function serve(t: Test, cwd: string, program: string, words: string[]): Promise<string> {
  const address = `127.0.0.1:${await freePort()}`;
  launchFor(t, [program, ...words, `--web.listen-address=${address}`], { cwd });
  return address;
}

/** Runs Prometheus and Alertmanager with the shipped files and a faster pace. */
async function startPrometheus(
  t: Test,
  { folder, nodes }: RealCluster,
  smtp: string,
): Promise<Query> {
  const write = (name: string, text: string): void => writeFileSync(path.join(folder, name), text);
  const mailing = read('prometheus/alertmanager.yml').replace('mail.example.com:587', smtp);
  write('alertmanager.yml', mailing.replace('tls: true', 'tls: false').replace('15s', '1s'));
  const manager = await serve(t, folder, alertmanager ?? '', [
    ...['--config.file=alertmanager.yml', '--storage.path=alerts', '--cluster.listen-address='],
  ]);
  const config = read('prometheus/prometheus.yml')
    .replaceAll('15s', '1s')
    .replace('127.0.0.1:9093', manager)
    .replace(/\["10\..*/, JSON.stringify(nodes.map(httpOf)));
  write('prometheus.yml', config);
  write('alerts.yml', read('prometheus/alerts.yml'));
  write('balsa-password', 'scrape');
  const words = ['--config.file=prometheus.yml', '--storage.tsdb.path=tsdb'];
  const address = await serve(t, folder, 'prometheus', words);
  return async (query) => {
    const response = await fetch(
      `http://${address}/api/v1/query?${new URLSearchParams({ query })}`,
    );
    const body = (await response.json()) as { data?: { result: never[] }; error?: string };
    if (body.data === undefined) throw new Error(body.error);
    return body.data.result;
  };
}

function dashboardQueries(): string[] {
  const { panels } = JSON.parse(read('grafana/balsa.json')) as {
    panels: { targets?: { expr: string }[] }[];
  };
  const values: Record<string, string> = { $job: 'balsa', $instance: '.*', $__rate_interval: '1m' };
  return panels
    .flatMap(({ targets = [] }) => targets)
    .map(({ expr }) => expr.replace(/\$\w+/g, (name) => values[name] ?? name));
}

t.test('the alert rules pass their tests', { skip: skipWithout('promtool') }, async (t) => {
  const tests = path.join(DEPLOY, 'prometheus/alerts.test.yml');
  // This computes for ten seconds, so it gets no time limit but the runner's.
  const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', tests]);
  t.match({ status, out: `${stdout}${stderr}` }, { status: 0, out: /SUCCESS/ });
});

t.test('each alert has a test, and each test an alert', async (t) => {
  const names = (file: string) =>
    [...new Set(read(`prometheus/${file}`).match(/(?<=alert(name)?: )\w+/g))].sort();
  t.same(names('alerts.yml'), names('alerts.test.yml'));
});

t.test('one replacement limits all rules to a job', async (t) => {
  const expressions = read('prometheus/alerts.yml').replace(/^ *(#|- |summary).*/gm, '');
  const selectors = expressions.match(/\b(up\b|balsa[_:]|redis_)\S*/g) ?? [];
  t.ok(selectors.length > 50);
  t.same(
    selectors.filter((one) => !one.includes('{job=~".+"')),
    [],
  );
});

t.test('Prometheus scrapes three nodes', { skip }, async (t) => {
  const cluster = await webCluster(t);
  const leader = await cluster.leader();
  const at = (name: string): string => path.join(cluster.folder, name);
  await leader.call('ACL', 'SETUSER', 'prometheus', 'on', '>scrape', '+info');
  await (await TestAuthority.create(cluster.folder)).issue('node', 'node');
  const certificate = ['tls-cert-file', at('node.crt'), 'tls-key-file', at('node.key')];
  await leader.call('CONFIG', 'SET', ...certificate, 'tls-auth-clients', 'no');
  await leader.say('NO-SUCH-COMMAND');
  await leader.say('EVAL', String.raw`return {err = 'A"\\\255{ b'}`, '0');
  await leader.call('CONFIG', 'SET', 'latency-tracking-info-percentiles', '50 50 99');
  const from = ['--from', `127.0.0.1:${leader.port}`, '--password', PASSWORD];
  await run(path.join(ROOT, 'bin/balsa-admin'), ['backup', ...from, at('backup')]);
  const stopTraffic = await traffic(await cluster.follower());
  const { address, mails } = await mailbox(t);
  const query = await startPrometheus(t, cluster, address);
  await eventually('three scraped nodes', async () => (await query('up == 1'))[2], 60_000);
  const headers = { authorization: `Basic ${btoa('prometheus:scrape')}` };
  const metrics = await (await fetch(`http://${httpOf(leader)}/metrics`, { headers })).text();
  t.same(await run('promtool', ['check', 'metrics'], metrics), { code: 0, out: '', error: '' });
  const series = metrics.match(/^[a-z].* /gm) ?? [];
  t.equal(new Set(series).size, series.length, 'no series is listed twice');
  const used = read('prometheus/alerts.yml').match(/\b(balsa|redis)_\w+/g) ?? [];
  const unknown = used.filter((name) => !new RegExp(`^${name}[ {]`, 'm').test(metrics));
  t.same(
    unknown.filter(
      (name) => !/^redis_(master|connected_slave)_|^balsa_group_removed|_cut_age_/.test(name),
    ),
    [],
    'all that the rules use exists, but for replication and sharding',
  );
  for (const expression of dashboardQueries()) {
    t.ok(await eventually(expression, async () => (await query(expression))[0]), expression);
  }
  await stopTraffic();
  const critical = 'ALERTS{severity="critical",alertstate="firing"}';
  t.same(await query(critical), []);
  for (const node of await cluster.followers()) await node.stop('SIGKILL');
  await eventually('two alerts', async () => (await query(critical))[1], 60_000);
  const names = (await query(critical)).map(({ metric }) => metric['alertname']);
  t.same(names.sort(), ['BalsaNoLeader', 'BalsaNoMajority']);
  const mail = async () => mails.find((text) => /^Subject: .*BalsaNoMajority/m.test(text));
  t.match(await eventually('a mail', mail, 60_000), 'To: operators@example.com');
});
