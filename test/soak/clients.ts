import { setTimeout as sleep } from 'node:timers/promises';
import { SteadyLoad } from '../../bench/loads/steady/load.ts';
import { WEB_CONNECTIONS, webMix } from '../../bench/loads/steady/web-mix.ts';
import { Load } from '../support/load.ts';
import type { RealCluster } from '../support/real-cluster.ts';
import { RespClient } from '../support/resp-client.ts';
import { audit, Writer } from '../support/writer.ts';
import { PATIENCE } from '../system/failover/faults.ts';
import { Jobs } from './jobs.ts';

const SESSIONS = 50_000;
/** Sessions expire all the time, and their number is steady after a few minutes. */
const SESSION_TTL_SECONDS = 60;
const MAX_BACKLOG_MS = 5000;
/** The keys of an audited writer stay until the end, so they must be too few to look like a leak. */
const MAX_AUDITED_KEYS = 30_000;
/** There is about one job and one short connection for this many requests of the mix. */
const REQUESTS_PER_EXTRA = 200;
/** A short connection ends in one of these states, each of which the server must clean up. */
const LAST_COMMANDS = [
  'GET #',
  'SUBSCRIBE #',
  'PSUBSCRIBE #*',
  'BLPOP # 0',
  'WATCH #\r\nMULTI\r\nSET # 1',
];

/** All clients of a soak test. They start at once. */
export class Clients {
  readonly mix: SteadyLoad;
  readonly #cluster: RealCluster;
  readonly #writers: readonly Writer[];
  readonly #jobs: Jobs;
  readonly #loops = new Load();
  #attempts = 0;
  #connections = 0;

  constructor(cluster: RealCluster, perSecond: number, milliseconds: number) {
    this.#cluster = cluster;
    this.mix = new SteadyLoad({
      port: cluster.ports[0],
      mix: webMix(SESSIONS, SESSION_TTL_SECONDS),
      perSecond,
      connections: WEB_CONNECTIONS,
      maxBacklog: MAX_BACKLOG_MS,
      findLeader: async () => (await cluster.leader(3 * PATIENCE)).port,
    });
    const pause = Math.min(1000, (1000 * REQUESTS_PER_EXTRA) / perSecond);
    const pace = Math.max(pause, milliseconds / MAX_AUDITED_KEYS);
    this.#writers = [
      new Writer({ name: 'direct', ports: cluster.ports, pace }),
      new Writer({ name: 'proxied', ports: cluster.standalonePorts.toReversed(), pace }),
    ];
    this.#jobs = new Jobs(cluster.standalonePorts);
    for (const client of [this.mix, ...this.#writers]) client.start();
    this.#loops.add(() => Promise.all([this.#jobs.add(), sleep(pause)]));
    // A node may be down. What counts is that these connections go on afterwards.
    this.#loops.add(() => this.#connectBriefly(pause).catch(() => sleep(pause)));
  }

  /** What each kind of client has achieved so far. */
  get counts(): Record<string, number> {
    return {
      requests: this.mix.answered,
      'audited writes': this.#writers.reduce((sum, { acknowledged }) => sum + acknowledged, 0),
      jobs: this.#jobs.completed,
      connections: this.#connections,
    };
  }

  async #connectBriefly(milliseconds: number): Promise<void> {
    const n = this.#attempts++;
    const ports = this.#cluster.standalonePorts;
    const client = await RespClient.connect(ports[n % ports.length]);
    try {
      await client.ok('PING');
      client.write(`${LAST_COMMANDS[n % LAST_COMMANDS.length].replaceAll('#', `brief:${n}`)}\r\n`);
      await sleep(milliseconds);
      this.#connections++;
    } finally {
      client.close();
    }
  }

  /** Stops them, and returns what was lost or answered wrongly. */
  async finish(): Promise<string[]> {
    await Promise.all([this.mix, this.#loops, ...this.#writers].map((client) => client.stop()));
    const problems = await this.#jobs.finish();
    for (const [text, count] of this.mix.errors) problems.push(`${count} requests got: ${text}`);
    const client = await RespClient.connect(this.#cluster.standalonePorts[0]);
    const audits = await Promise.all(this.#writers.map((writer) => audit(client, writer)));
    client.close();
    return [...problems, ...audits.flat()];
  }
}
