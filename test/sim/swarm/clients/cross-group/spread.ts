/** What the clients share whose commands have keys of several groups. */
import type { Prng } from '../../../../../src/base/prng.ts';
import { errorsIn } from '../../checks/errors.ts';
import type { ClientKind } from '../../checks/trial.ts';
import {
  Connection,
  type ConnectionOptions,
  type Result,
  shown,
  type Words,
} from '../../connection.ts';
import type { Feature } from '../../feature.ts';
import { spreadPrefix, TAGS } from '../../keys.ts';
import { between, shuffled } from '../../random.ts';
import type { Run } from '../../run.ts';
import { hasStandalonePort, keepsLastingKeys } from '../../settings.ts';
import { inTransaction } from '../commands.ts';
import { finalRead, repeat } from '../pace.ts';

/** No other client uses it, the one before it, or the next two. */
export const SPREAD_DATABASE = 11;

/** Keys of several slots with an invariant. Any loss of data ends it, and clients go on with new keys. */
export abstract class Spread {
  readonly run: Run;
  readonly keys: readonly string[];
  readonly #losses: number;
  readonly db: number = SPREAD_DATABASE;

  constructor(run: Run, random: Prng) {
    const number = run.state(newSpreads).push(this);
    const tags = shuffled(random, TAGS).slice(0, between(random, 3, TAGS.length));
    this.run = run;
    this.keys = tags.map((tag) => `${spreadPrefix(tag)}${number}`);
    this.#losses = run.keys.losses;
  }

  get isCurrent(): boolean {
    return this.#losses === this.run.keys.losses;
  }

  /** Whether the invariant has been established. */
  get isReady(): boolean {
    return true;
  }

  /** Each has one key. Together they read all that the invariant is about. */
  get reads(): Words[] {
    return this.keys.map((key) => ['GET', key]);
  }

  /** The invariant, for the replies to {@link reads} at one point in time. */
  holds?(values: readonly unknown[]): boolean;

  /** `client`: counts from 0. */
  abstract round(connection: Connection, random: Prng, client: number): Promise<unknown>;

  /** Gets the last of {@link reads}, after all clients have ended. */
  finish(_results: readonly Result[]): void {}

  fail(text: string): void {
    if (this.isCurrent) this.run.fail('history', `${this.constructor.name}: ${text}`);
  }

  judge(reader: string, values: readonly unknown[]): void {
    if (this.holds === undefined) return;
    this.run.count('audits across slots');
    if (!this.holds(values)) this.fail(`${reader} finds ${JSON.stringify(values)} in ${this.keys}`);
  }

  async audit(connection: Connection, commands = inTransaction(this.reads)): Promise<void> {
    const result = await lastOf(connection, commands);
    if (hasSucceeded(result)) this.judge(described(result), result.value);
  }
}

export const newSpreads = (): Spread[] => [];

export function hasSucceeded({ kind, reply }: Result): boolean {
  return kind === 'done' && errorsIn(reply).length === 0;
}

export async function lastOf(connection: Connection, commands: readonly Words[]): Promise<Result> {
  return (await connection.send(commands)).at(-1) as Result;
}

export function described({ words, node, start }: Result): string {
  return `${shown(words)}, sent to ${node.name} at ${start.toFixed(0)} ms,`;
}

export function optionsFor({ db }: Spread, client?: ClientKind): ConnectionOptions {
  return { isStandalone: true, greeting: () => [['SELECT', `${db}`]], client };
}

interface Workload {
  readonly clients: number;
  /** Milliseconds between a client's rounds. */
  readonly pause: number;
  readonly client?: ClientKind;
  readonly fits?: Feature['fits'];
}

export function spreadFeature(
  name: string,
  Kind: new (run: Run, random: Prng) => Spread,
  { clients, pause, client: kind, fits = keepsLastingKeys }: Workload,
): Feature {
  return {
    name,
    chance: 0.15,
    fits: (draft) => hasStandalonePort(draft) && fits(draft),
    run(run, random) {
      let spread = new Kind(run, random);
      const work = async (client: number): Promise<void> => {
        const connection = new Connection(run, random, optionsFor(spread, kind));
        await repeat(run, random, pause, () => {
          if (!spread.isCurrent) spread = new Kind(run, random);
          return spread.round(connection, random, client);
        });
        connection.close();
      };
      return Promise.all(Array.from({ length: clients }, (_, client) => work(client)));
    },
    async check(run) {
      for (const spread of run.state(newSpreads)) {
        if (spread.constructor !== Kind || !spread.isCurrent || !spread.isReady) continue;
        const results: Result[] = [];
        for (const words of spread.reads)
          results.push(await finalRead(run, words, optionsFor(spread, kind)));
        const values = results.map(({ value }) => value);
        spread.judge('the last read', values);
        spread.finish(results);
      }
    },
  };
}
