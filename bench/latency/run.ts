import { setTimeout as sleep } from 'node:timers/promises';
import { type Cost, costOf, countFrom } from '../compare/sides.ts';
import { percentile } from '../kit/statistics.ts';
import { SteadyLoad } from '../loads/steady/load.ts';
import { fillSessions, WEB_CONNECTIONS, WEB_RATE, webMix } from '../loads/steady/web-mix.ts';
import type { Servers, Subject } from './subjects.ts';

const RATE: number = countFrom('RATE', WEB_RATE);
/** The sessions that the mix uses on servers that start empty. */
const SESSIONS = 50_000;
const WINDOW_MS = 10_000;

interface Span {
  readonly from: number;
  readonly to: number;
  readonly cost?: Cost;
}

export function rounded(value: number): string {
  return value.toFixed(value < 100 ? 1 : 0);
}

/** The web mix on new servers. */
export class Run {
  readonly servers: Servers;
  readonly load: SteadyLoad;
  readonly #name: string;

  private constructor(name: string, servers: Servers, sessions: number) {
    this.#name = name;
    this.servers = servers;
    const mix = webMix(sessions);
    this.load = new SteadyLoad({ ...servers, mix, perSecond: RATE, connections: WEB_CONNECTIONS });
  }

  /** Starts the servers, loads `sessions`, and sends the mix during `work`. An error reply rejects. */
  static async during<T>(
    subject: Subject,
    sessions: number,
    work: (run: Run) => Promise<T>,
  ): Promise<[Run, T]> {
    const run = new Run(subject.name, await subject.start(), sessions || SESSIONS);
    const { load, servers } = run;
    try {
      if (sessions > 0) await fillSessions(servers.port, sessions);
      load.start();
      const result = await work(run);
      await load.catchUp();
      if (load.errors.size > 0)
        throw new Error(
          `${subject.name} answered with errors: ${JSON.stringify([...load.errors])}`,
        );
      return [run, result];
    } finally {
      load.stop();
      await servers.stop();
    }
  }

  /** Lets the load go on undisturbed, and measures its CPU time. */
  async watch(seconds: number, from = performance.now()): Promise<Span> {
    const { interruptions } = this.load;
    const cost = await costOf(this.servers, () => sleep(seconds * 1000));
    if (this.load.interruptions > interruptions) this.say('lost its leader without a fault');
    return { from, to: from + seconds * 1000, cost };
  }

  say(text: string): void {
    console.log(`${this.#name}, ${text}`);
  }

  /** Prints the figures of a span, and returns its p99. Sorting would disturb a load that still runs. */
  report(title: string, { from, to, cost }: Span): number {
    const sorted = this.load.between(from, to);
    const [p50, p99, max] = [0.5, 0.99, 1].map((share) => rounded(percentile(sorted, share)));
    this.say(`${title}: p50 ${p50}, p99 ${p99}, max ${max} ms`);
    const step = Math.round(to - from) > 2 * WINDOW_MS ? WINDOW_MS : 1000;
    const windows = Array.from({ length: Math.round((to - from) / step) }, (_, i) =>
      percentile(this.load.between(from + i * step, Math.min(to, from + (i + 1) * step)), 0.99),
    );
    console.log(`  p99 of each ${step / 1000} s: ${windows.map(rounded).join(' ')}`);
    const lateness = this.load.latenessBetween(from, to);
    const [late, latest] = [0.99, 1].map((share) => rounded(percentile(lateness, share)));
    const cpu = (['leader', 'follower', 'client'] as const).flatMap((who) =>
      cost?.[who] ? [`${who} ${Math.round(cost[who] / sorted.length)}`] : [],
    );
    const perRequest = cost ? `; µs of CPU per request: ${cpu.join(', ')}` : '';
    console.log(`  the client was late by p99 ${late}, max ${latest} ms${perRequest}`);
    return percentile(sorted, 0.99);
  }
}
