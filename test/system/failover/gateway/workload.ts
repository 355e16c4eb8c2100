import { setTimeout as sleep } from 'node:timers/promises';
import { Load } from '../../../support/load.ts';
import { eventually } from '../../../support/real-cluster.ts';
import { Channel, KINDS } from '../channel.ts';
import { Counter, STYLES } from '../counter.ts';
import { PATIENCE } from '../faults.ts';
import type { Connection } from '../plain-connection.ts';
import { type Client, Clients } from './clients.ts';
import * as habits from './habits.ts';

/** With this pause after each request, the load leaves most of a core to the servers. */
const PAUSE_MS = 100;
const WORKERS_PER_KEY = 2;

interface Repeated {
  readonly name: string;
  readonly habit: habits.Habit;
  rounds: number;
}

/** Slows down a workload that has a pace of its own. */
function paced(client: Client): Connection {
  return {
    get closed() {
      return client.closed;
    },
    send: (...commands) => client.send(...commands).finally(() => sleep(PAUSE_MS)),
    complain: (text) => client.complain(text),
  };
}

/** All kinds of clients at once, on the ports of some gateways. */
export class Workload {
  readonly clients: Clients;
  readonly counter = new Counter('counter');
  readonly #load = new Load();
  readonly #busy: Channel[];
  /** Their workers wait through all faults, and get nothing until the end. */
  readonly #idle: Channel[];
  readonly #steady: Repeated[] = [];
  /** These have a round only between faults, so that what they watch or cache has to outlast one. */
  readonly #rare: Repeated[] = [];

  constructor(ports: readonly number[]) {
    this.clients = new Clients(ports);
    const channels = (name: string): Channel[] =>
      KINDS.map((kind, i) => new Channel(kind, habits.spreadKeys(`${name}:${kind.name}`)[i % 3]));
    this.#busy = channels('busy');
    this.#idle = channels('idle');
  }

  get #channels(): Channel[] {
    return [...this.#busy, ...this.#idle];
  }

  /** Lists each error, broken connection and wrong reply. */
  get problems(): string[] {
    return [...new Set([...this.clients.problems, ...this.#load.errors])];
  }

  async start(): Promise<void> {
    const [clients, load] = [this.clients, this.#load];
    const { pipelines, scripts, transactions, messages, caching, logins } = habits;
    const repeated = async (name: string, make: habits.HabitMaker): Promise<Repeated> => ({
      name,
      habit: await make(clients, name),
      rounds: 0,
    });
    const makers = { pipelines, scripts, transactions, messages, caching, logins };
    for (const [name, make] of Object.entries(makers))
      this.#steady.push(await repeated(name, make));
    for (const name of ['transactions', 'caching'])
      this.#rare.push(await repeated(`rare-${name}`, makers[name]));
    for (const channel of this.#channels) await this.#addWorkers(channel);
    for (const channel of this.#busy) channel.feed(load, paced(await clients.connect()));
    for (const style of STYLES) this.counter.add(load, paced(await clients.connect()), style);
    for (const one of this.#steady) load.add(() => this.#round(one).then(() => sleep(PAUSE_MS)));
  }

  async #addWorkers(channel: Channel): Promise<void> {
    const { kind, key } = channel;
    for (let i = 0; i < (this.#busy.includes(channel) ? WORKERS_PER_KEY : 1); i++) {
      const client = await this.clients.connect();
      if (i === 0 && kind.prepare !== undefined) await client.last(kind.prepare(key));
      channel.consume(client).catch((error) => client.complain(String(error)));
    }
  }

  async #round(one: Repeated): Promise<void> {
    await one.habit.round(one.rounds + 1).catch((error: Error) => {
      this.clients.problems.push(`${one.name}, round ${one.rounds + 1}: ${error.message}`);
    });
    one.rounds++;
  }

  /** Resolves once every client has been served again. It rejects after the first problem. */
  async progress(): Promise<void> {
    const counts = (): Map<string, number> =>
      new Map([
        ...this.counter.answered.map((count, i) => [`counter ${i}`, count] as const),
        ...this.#busy.map(({ key, delivered }) => [key, delivered] as const),
        ...this.#steady.map(({ name, rounds }) => [name, rounds] as const),
      ]);
    const before = counts();
    const haveGrown = (): true => {
      const stuck = [...counts()].filter(([name, count]) => count < before.get(name) + 2);
      if (stuck.length === 0 || this.problems.length > 0) return true;
      throw new Error(`${stuck.map(([name]) => name).join(', ')} stand still`);
    };
    await eventually('every client to go on', haveGrown, PATIENCE);
    if (this.problems.length > 0) throw new Error(this.problems[0]);
  }

  async betweenFaults(): Promise<void> {
    await Promise.all([this.progress(), ...this.#rare.map((one) => this.#round(one))]);
  }

  /** Stops the load, and serves every worker for the last time. Returns what was lost or has come twice. */
  async finish(): Promise<string[]> {
    await this.#load.stop();
    const client = await this.clients.connect();
    for (const channel of this.#channels) await channel.finish(client);
    const unserved = (): Channel[] => this.#channels.filter(({ waiting }) => waiting > 0);
    await eventually('all workers', () => unserved().length === 0 || undefined, PATIENCE).catch(
      () => {},
    );
    const found = unserved().map(({ key }) => `${key}: a worker still waits`);
    for (const { name, habit, rounds } of this.#steady)
      await habit.end?.(rounds).catch((error: Error) => found.push(`${name}: ${error.message}`));
    const { key, replies } = this.counter;
    const value = Number(await client.last(['GET', key]));
    if (value !== replies.length || value !== new Set(replies).size)
      found.push(`${key} is ${value} after ${replies.length} increments`);
    return [...found, ...this.#channels.flatMap((channel) => channel.problems())];
  }

  async stop(): Promise<void> {
    const stopped = this.#load.stop();
    this.clients.close();
    await stopped;
  }

  figures(): string[] {
    const delivered = this.#channels.reduce((sum, channel) => sum + channel.delivered, 0);
    const { open, longestWait } = this.clients;
    return [
      `${open.size} connections, ${this.problems.length} problems, longest wait ${Math.round(longestWait)} ms`,
      `${this.counter.replies.length} increments, ${delivered} elements delivered`,
      `rounds: ${this.#steady.map(({ name, rounds }) => `${rounds} of ${name}`).join(', ')}`,
    ];
  }
}
