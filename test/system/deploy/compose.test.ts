import { spawnSync } from 'node:child_process';
import { readFileSync, renameSync } from 'node:fs';
import path from 'node:path';
import t, { type Test } from 'tap';
import { run, skipWithout } from '../../support/redis-tools.ts';
import { DEPLOY, Stage, useImagePrograms } from './stage.ts';

interface Service {
  readonly entrypoint: readonly string[] | null;
  readonly command: readonly string[];
  readonly ports: readonly { readonly target: number; readonly published: string }[];
}

const DOCKER = path.join(DEPLOY, 'docker');
const DOCKERFILE = readFileSync(path.join(DOCKER, 'Dockerfile'), 'utf8');
const ENTRYPOINT: string[] = JSON.parse(/^ENTRYPOINT (.*)/m.exec(DOCKERFILE)?.[1] ?? '');
const HEALTH_PATH = /^HEALTHCHECK .*:8001(\/\w+)/m.exec(DOCKERFILE)?.[1] ?? '';

const [program = '', ...words] =
  [['docker-compose'], ['docker', 'compose']].find(
    ([name = '', ...more]) => spawnSync(name, [...more, 'version']).status === 0,
  ) ?? [];
const skip = (program === '' && 'Docker Compose is not installed') || skipWithout('redis-cli');
useImagePrograms();

/** Starts what `docker compose up` would, and waits for the image's health check. */
async function up(t: Test, stage: Stage, ...files: string[]): Promise<void> {
  const given = files.flatMap((file) => ['-f', path.join(DOCKER, file)]);
  const { out, error } = await run(program, [...words, ...given, 'config', '--format', 'json']);
  t.equal(error, '');
  const services = Object.entries<Service>(JSON.parse(out).services);
  await stage.addHosts(services.map(([name]) => name));
  for (const [name, { entrypoint, command, ports }] of services) {
    const standalone = Number(command[command.indexOf('--raft.standalone-port') + 1]);
    t.match(ports.find(({ target }) => target === standalone)?.published, /^600[1-3]$/);
    stage.start(name, [...(entrypoint ?? ENTRYPOINT), ...command]);
  }
  await stage.probe(HEALTH_PATH);
}

async function cli(stage: Stage, node: number, ...words: string[]): Promise<string> {
  const port = `${stage.nodes[node]?.standalonePort}`;
  return (await run('balsa-entrypoint', ['redis-cli', '-p', port, ...words])).out.trim();
}

t.test('one node needs no setting', { skip }, async (t) => {
  const stage = new Stage(t);
  await up(t, stage, 'compose.single.yaml');
  t.equal(await cli(stage, 0, 'PING'), 'PONG');
  t.match(await cli(stage, 0, 'INFO', 'cluster'), 'cluster_enabled:0');
  t.match(await stage.nodes[0]?.call('CLUSTER', 'INFO'), 'cluster_state:ok', 'the main port');
  t.equal(await stage.nodes[0]?.stop('SIGTERM'), 0, 'the signal reaches the server');
});

t.test(
  'three nodes take TLS, and any password',
  { skip: skip || skipWithout('openssl') },
  async (t) => {
    const stage = new Stage(t);
    const password = 'a "b" \\ $c\nport 1 ä';
    Object.assign(process.env, { BALSA_PASSWORD: password, BALSA_CLUSTER_PASSWORD: 'nodes' });
    const at = (name: string): string => path.join(stage.folder, name);
    t.has(await run('make-certificates', [at('made')]), { code: 0 });
    renameSync(at('made/files'), at('tls'));
    await up(t, stage, 'compose.yaml', 'compose.tls.yaml');
    const tls = stage
      .localize('--tls --cacert /tls/ca.crt --cert /tls/client.crt --key /tls/client.key')
      .split(' ');
    t.match(await cli(stage, 0, ...tls, 'GET', 'a'), /^NOAUTH/);
    t.equal(await cli(stage, 0, ...tls, '-a', password, 'SET', 'a', '1'), 'OK');
    t.equal(await cli(stage, 2, ...tls, '-a', password, 'GET', 'a'), '1');
  },
);
