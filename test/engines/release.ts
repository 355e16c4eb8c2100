import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { compiled } from '../checkout.ts';
import { ROOT } from '../support/real-cluster.ts';
import type { Report, Target } from './writer.ts';

const CHART = path.join(ROOT, 'deploy/helm/balsa');
const MAX_GAP_MS = 5000;
const WAIT_SECONDS = 420;
const TIMEOUT = `--timeout=${WAIT_SECONDS}s`;
const NODES = 'app.kubernetes.io/component=node';
/** So that six nodes fit on one small machine. */
const SMALL =
  'spread.hosts=preferred,resources.requests.cpu=10m,resources.requests.memory=64Mi,persistence.size=1Gi';

export async function output(program: string, words: readonly string[]): Promise<string> {
  return (await promisify(execFile)(program, words, { maxBuffer: 2 ** 26 })).stdout.trim();
}

export function imageValues(image: string): string {
  return `image.repository=${image.replace(/:([^:/]+)$/, ',image.tag=$1')}`;
}

export function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

/** The release `shop` in a namespace of its own, and a client that writes to it. */
export class Release {
  readonly namespace = `balsa-test-${randomBytes(3).toString('hex')}`;
  readonly image: string;
  readonly #context: string;
  #writer: ChildProcess | undefined;
  #answers: AsyncIterator<string> | undefined;

  constructor(context: string, image: string) {
    this.#context = context;
    this.image = image;
  }

  get #scope(): string[] {
    return ['--context', this.#context, '--namespace', this.namespace];
  }

  /** `line` is split at spaces; `words` are not. */
  kubectl(line: string, ...words: string[]): Promise<string> {
    return output('kubectl', [...this.#scope, ...line.split(' '), ...words]);
  }

  helm(...words: string[]): Promise<string> {
    return output('helm', ['--kube-context', this.#context, '-n', this.namespace, ...words]);
  }

  async open(): Promise<void> {
    await this.kubectl(`create namespace ${this.namespace}`);
    await this.kubectl('wait --for=create serviceaccount/default');
    await this.runPod('client', 'sleep 7200');
    const source = readFileSync(compiled('test/engines/writer.ts'), 'utf8');
    const words = [...this.#scope, ...'exec -i client -- node --input-type=module -e'.split(' ')];
    const writer = spawn('kubectl', [...words, source], { stdio: ['pipe', 'pipe', 'inherit'] });
    this.#writer = writer;
    this.#answers = createInterface({ input: writer.stdout })[Symbol.asyncIterator]();
  }

  async close(keeps: boolean): Promise<void> {
    this.#writer?.stdin?.end();
    if (!keeps) await this.kubectl(`delete namespace ${this.namespace} --wait=false`);
  }

  async runPod(name: string, line: string): Promise<void> {
    await this.kubectl(
      `run ${name} --image=${this.image} --image-pull-policy=IfNotPresent -- ${line}`,
    );
    await this.kubectl(`wait --for=condition=Ready pod/${name} ${TIMEOUT}`);
  }

  async #ask(request: unknown): Promise<Report> {
    this.#writer?.stdin?.write(`${JSON.stringify(request)}\n`);
    const answer = await this.#answers?.next();
    assert(answer?.value, 'the writer has ended');
    return JSON.parse(answer.value);
  }

  /** Changes how the writer connects. */
  async aim(target: Partial<Target>): Promise<void> {
    await this.#ask(target);
  }

  async startWriting(host = 'shop-balsa-standalone'): Promise<void> {
    const password = atob(await this.kubectl('get secret shop-balsa -o jsonpath={.data.password}'));
    await this.aim({ host, user: 'default', password });
  }

  /** Installs without waiting for the pods. */
  begin(values: string, chart = CHART, ...options: string[]): Promise<string> {
    const all = `${SMALL},${imageValues(this.image)},${values}`;
    return this.helm('install', 'shop', chart, '--set', all, ...options);
  }

  async install(values = 'groups=1', chart = CHART): Promise<void> {
    await this.begin(values, chart, '--wait', '--wait-for-jobs', TIMEOUT);
    await this.settle();
  }

  upgrade(values: string, ...options: string[]): Promise<string> {
    return this.beginUpgrade(values, '--wait', '--wait-for-jobs', TIMEOUT, ...options);
  }

  /** Returns while pods still start and slots still move. */
  beginUpgrade(values: string, ...options: string[]): Promise<string> {
    return this.helm('upgrade', 'shop', CHART, '--reuse-values', '--set', values, ...options);
  }

  /** Waits until the nodes' pods are just those that the StatefulSets want, and are ready. */
  async settle(): Promise<void> {
    for (const end = Date.now() + WAIT_SECONDS * 1000; ; await sleep(2000)) {
      const { items } = JSON.parse(await this.kubectl('get statefulsets -o json'));
      const wanted = items.reduce((sum, { spec }) => sum + spec.replicas, 0);
      const isDone = ({ spec, status }) =>
        status.availableReplicas === spec.replicas && status.updatedReplicas === spec.replicas;
      if (items.every(isDone) && (await this.processes()).length === wanted) return;
      assert(Date.now() < end, 'the pods have not become ready');
    }
  }

  /** A line for each node, which changes when it restarts. */
  async processes(): Promise<string[]> {
    const columns = 'N:.metadata.name,C:.status.containerStatuses[0].containerID';
    return (
      await this.kubectl(`get pods -l ${NODES} --no-headers -o custom-columns=${columns}`)
    ).split('\n');
  }

  /** Runs a shell line in the first node's pod, where the tools log in as the nodes do. */
  shell(line: string): Promise<string> {
    const login =
      'export BALSA_PASSWORD=$BALSA_CLUSTER_PASSWORD REDISCLI_AUTH=$BALSA_CLUSTER_PASSWORD';
    return this.kubectl('exec shop-balsa-g0-0 -c balsa -- sh -c', `${login}; ${line}`);
  }

  /** Does something under writes, and checks what the writer has seen. */
  async step(name: string, action: () => Promise<unknown>): Promise<void> {
    const start = Date.now();
    await action();
    await this.settle();
    const { writes, lost, gap, errors } = await this.#ask('report');
    const seconds = Math.round((Date.now() - start) / 1000);
    say(
      `  ${name}: ${seconds} s, ${writes} writes, ${lost} lost, gap ${gap} ms, ${JSON.stringify(errors)}`,
    );
    assert.equal(lost, 0, 'acknowledged writes are lost');
    assert(writes > 0 && gap <= MAX_GAP_MS, `a client could not write for ${gap} ms`);
  }

  change(values: string): Promise<void> {
    return this.step(values, () => this.upgrade(values));
  }

  /** Checks that these values fail with this reason, and touch no node. */
  async refuses(values: string, reason: RegExp): Promise<void> {
    const before = await this.processes();
    const error = await this.upgrade(values).then(() => '', String);
    assert(error !== '', `${values} was accepted`);
    const job = /shop-balsa-(prepare|resize)/.exec(error)?.[0];
    assert.match(job ? await this.kubectl(`logs job/${job}`) : error, reason);
    assert.deepEqual(await this.processes(), before);
    say(`  ${values}: refused`);
  }

  async describe(): Promise<string> {
    const logs =
      'logs -l app.kubernetes.io/instance=shop --all-containers --prefix --tail=15 --ignore-errors';
    return `${await this.kubectl('get pods,jobs')}\n${await this.kubectl(logs).catch(String)}`;
  }
}
