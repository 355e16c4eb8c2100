import { connect, createServer, type Server, type Socket } from 'node:net';
import { freePort } from '../../support/real-cluster.ts';
import type { Direction, Host, Hosts, Trouble } from './hosts.ts';

const LOOPBACK = '127.0.0.1';
/** TCP notices a lost packet after about this long, in ms, and sends it again. */
const RESENT_AFTER = 200;
/** A node says in its greeting to another one at which port others reach it. */
const GREETING = /RAFT\.PEER[\s\S]*?"port":(\d+)/;

/** One direction of one connection. Bytes keep their order, whatever delays them. */
class Flow {
  readonly #to: Socket;
  readonly #trouble: () => Trouble | undefined;
  readonly #waiting: Buffer[] = [];
  #timer: NodeJS.Timeout | null = null;
  #hasEnded = false;

  constructor(to: Socket, trouble: () => Trouble | undefined) {
    this.#to = to;
    this.#trouble = trouble;
  }

  push(bytes: Buffer): void {
    this.#waiting.push(bytes);
    this.go();
  }

  /** The sender is gone; the other side learns that after everything else. */
  end(): void {
    this.#hasEnded = true;
    this.go();
  }

  /** Sends what may pass now. */
  go(): void {
    if (this.#timer !== null) return;
    const trouble = this.#trouble();
    if (trouble?.kind === 'cut') return;
    const count = this.#waiting.length;
    const delay = count === 0 ? 0 : delayOf(trouble);
    if (delay === 0) {
      this.#send(count);
      return;
    }
    this.#timer = setTimeout(() => {
      this.#timer = null;
      this.#send(count);
      this.go();
    }, delay);
  }

  #send(count: number): void {
    for (const bytes of this.#waiting.splice(0, count)) this.#to.write(bytes);
    if (this.#hasEnded && this.#waiting.length === 0) this.#to.destroy();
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
 * namespaces, or users without root.
 */
export class Proxies implements Hosts {
  readonly about = 'TCP proxies on the loopback interface; cut links carry nothing';
  readonly hosts: readonly Host[];
  readonly #servers: Server[] = [];
  readonly #passages: Set<Passage> = new Set();
  #directions: readonly Direction[] = [];

  private constructor(hosts: readonly Host[]) {
    this.hosts = hosts;
  }

  static async open(count: number): Promise<Proxies> {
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
    const proxies = new Proxies(hosts);
    await Promise.all(hosts.map((host) => proxies.#listen(host)));
    return proxies;
  }

  #listen(host: Host): Promise<void> {
    const server = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (first) => this.#pass(host, socket, first));
    });
    this.#servers.push(server);
    return new Promise((resolve, reject) => {
      server.once('error', reject);
      server.listen(host.port, LOOPBACK, () => resolve());
    });
  }

  #pass(host: Host, caller: Socket, first: Buffer): void {
    const port = Number(GREETING.exec(first.toString('latin1'))?.[1]);
    const from = this.hosts.find((other) => other.port === port)?.name ?? null;
    const called = connect(host.listens.port, LOOPBACK);
    const to = host.name;
    const there = new Flow(called, () => this.#trouble(from, to));
    const back = new Flow(caller, () => this.#trouble(to, from));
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
      there.end();
      if (called.destroyed) this.#passages.delete(passage);
    });
    called.on('close', () => {
      back.end();
      if (caller.destroyed) this.#passages.delete(passage);
    });
    there.push(first);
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
