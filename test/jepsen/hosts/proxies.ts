import { connect, createServer, type Server, type Socket } from 'node:net';
import { pathToFileURL } from 'node:url';
import { compiled } from '../../checkout.ts';
import { freePort } from '../../support/real-cluster.ts';
import { regionOf, roundTrip } from '../regions.ts';
import type { Direction, Host, Hosts, Trouble } from './hosts.ts';

const LOOPBACK = '127.0.0.1';
/** TCP notices a lost packet after about this long, in ms, and sends it again. */
const RESENT_AFTER = 200;

/** One direction of one connection. Bytes keep their order, whatever delays them. */
class Flow {
  readonly #to: Socket;
  readonly #trouble: () => Trouble | undefined;
  readonly #latency: number;
  /** Null stands for the end of the connection. */
  readonly #waiting: { readonly bytes: Buffer | null; readonly due: number }[] = [];
  #timer: NodeJS.Timeout | null = null;

  constructor(to: Socket, latency: number, trouble: () => Trouble | undefined) {
    this.#to = to;
    this.#latency = latency;
    this.#trouble = trouble;
  }

  push(bytes: Buffer | null, extraDelay = 0): void {
    const delay = this.#latency + extraDelay + delayOf(this.#trouble());
    this.#waiting.push({ bytes, due: performance.now() + delay });
    this.go();
  }

  /** Sends what may pass now. */
  go(): void {
    if (this.#timer !== null || this.#trouble()?.kind === 'cut') return;
    // Timers have steps of a millisecond, so this rounds.
    while (this.#waiting[0]?.due < performance.now() + 0.5) {
      const { bytes } = this.#waiting.shift();
      if (bytes === null) this.#to.destroy();
      else this.#to.write(bytes);
    }
    if (this.#waiting.length === 0) return;
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.go();
    }, this.#waiting[0].due - performance.now());
  }
}

function delayOf(trouble: Trouble | undefined): number {
  if (trouble?.kind === 'slow') return trouble.milliseconds;
  return trouble?.kind === 'lossy' && Math.random() * 100 < trouble.percent ? RESENT_AFTER : 0;
}

/** A connection that passes through here, and the node that opened it; null: a client. */
interface Passage {
  readonly from: string | null;
  readonly to: string;
  readonly flows: readonly Flow[];
  close(): void;
}

/**
 * Nodes on this machine, each behind a proxy whose address it gives to the others. For systems without
 * namespaces, users without root, and regions: not every kernel can delay packets.
 */
export class Proxies implements Hosts {
  readonly about = 'TCP proxies on the loopback interface; cut links carry nothing';
  readonly hosts: Host[] = [];
  readonly #servers: Server[] = [];
  readonly #passages: Set<Passage> = new Set();
  readonly #entrances: Map<string, number> = new Map();
  readonly #hasRegions: boolean;
  #directions: readonly Direction[] = [];

  private constructor(hasRegions: boolean) {
    this.#hasRegions = hasRegions;
  }

  static async open(count: number, hasRegions = false): Promise<Proxies> {
    const hosts: Host[] = [];
    for (let i = 1; i <= count; i++) {
      const listens = { address: LOOPBACK, port: await freePort() };
      hosts.push({
        name: `n${i}`,
        address: LOOPBACK,
        port: await freePort(),
        listens,
        standalonePort: await freePort(),
        prefix: [],
      });
    }
    const proxies = new Proxies(hasRegions);
    for (const host of hosts) await proxies.#add(host, hosts);
    return proxies;
  }

  /** The port that one node really dials for another. */
  entrance(from: string, to: string): number {
    return this.#entrances.get(`${from} ${to}`);
  }

  async #add(host: Host, all: readonly Host[]): Promise<void> {
    await this.#listen(null, host, host.port);
    const routes = pathToFileURL(compiled('test/jepsen/hosts/routes.ts'));
    for (const other of all) {
      const port = await this.#listen(host.name, other, 0);
      this.#entrances.set(`${host.name} ${other.name}`, port);
      routes.searchParams.set(`${other.port}`, `${port}`);
    }
    const options = `${process.env['NODE_OPTIONS'] ?? ''} --import=${routes}`;
    this.hosts.push({ ...host, prefix: ['env', `NODE_OPTIONS=${options}`] });
  }

  #listen(from: string | null, host: Host, port: number): Promise<number> {
    const server = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (first) => this.#pass(from, host, socket, first));
    });
    this.#servers.push(server);
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen(port, LOOPBACK, () => resolve(server.address().port));
    });
  }

  #pass(from: string | null, host: Host, caller: Socket, first: Buffer): void {
    const called = connect(host.listens.port, LOOPBACK);
    const to = host.name;
    const isDelayed = this.#hasRegions && from !== null;
    const latency = isDelayed ? roundTrip(regionOf({ name: from }), regionOf(host)) / 2 : 0;
    const there = new Flow(called, latency, () => this.#trouble(from, to));
    const back = new Flow(caller, latency, () => this.#trouble(to, from));
    const close = (): void => {
      caller.resetAndDestroy();
      called.resetAndDestroy();
    };
    const passage: Passage = { from, to, flows: [there, back], close };
    this.#passages.add(passage);
    caller.setNoDelay(true);
    called.setNoDelay(true);
    caller.on('data', (bytes: Buffer) => there.push(bytes));
    called.on('data', (bytes: Buffer) => back.push(bytes));
    called.on('error', () => {});
    caller.on('close', () => {
      there.push(null);
      if (called.destroyed) this.#passages.delete(passage);
    });
    called.on('close', () => {
      back.push(null);
      if (caller.destroyed) this.#passages.delete(passage);
    });
    // TCP's handshake takes a round trip.
    there.push(first, 2 * latency);
  }

  #trouble(from: string | null, to: string | null): Trouble | undefined {
    return this.#directions.find((one) => one.from === from && one.to === to)?.trouble;
  }

  shape(directions: readonly Direction[]): void {
    this.#directions = directions;
    for (const { flows } of this.#passages) for (const flow of flows) flow.go();
  }

  reset(one: string, other: string): void {
    for (const passage of [...this.#passages]) {
      const ends = [passage.from, passage.to];
      if (ends.includes(one) && ends.includes(other)) passage.close();
    }
  }

  close(): void {
    for (const passage of [...this.#passages]) passage.close();
    for (const server of this.#servers) server.close();
  }
}
