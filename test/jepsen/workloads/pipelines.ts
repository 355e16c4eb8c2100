import { checkPipelines, type Pipeline } from '../checkers/pipelines.ts';
import type { Checker } from '../history.ts';
import { type Done, outcomeOf, read, type Task, type Workload } from '../workload.ts';

const COUNTERS = 40;
const LONGEST = 30;

/** Pipelines of reads, of increments and of both, on counters that all clients share. */
export class Pipelines implements Workload<Pipeline> {
  readonly name = 'pipelines';
  readonly check: Checker<Pipeline> = checkPipelines;
  readonly #keys: readonly string[];

  constructor(isSpread: boolean) {
    this.#keys = Array.from(
      { length: COUNTERS },
      (_, i) => `${isSpread ? 'piped' : '{piped}'}:${i}`,
    );
  }

  async operate({ client, random }: Task): Promise<Done<Pipeline>> {
    const writeShare = random.below(3) / 2;
    const drawn = Array.from({ length: 1 + random.below(LONGEST) }, () => ({
      kind: random.chance(writeShare) ? 'incr' : 'read',
      key: this.#keys[random.below(COUNTERS)],
    }));
    const answers = await client.pipeline(
      drawn.map(({ kind, key }) => [kind === 'incr' ? 'INCR' : 'GET', key]),
    );
    const commands = answers.map(({ kind, reply }, i) => ({
      ...drawn[i],
      outcome: kind,
      value: Number(reply),
    }));
    return {
      ...outcomeOf(answers.find(({ kind }) => kind !== 'ok') ?? answers[0]),
      action: { commands },
    };
  }

  async finish({ client }: Task): Promise<readonly Done<Pipeline>[]> {
    const answer = await read(client, 'MGET', ...this.#keys);
    const commands = this.#keys.map((key, i) => ({
      kind: 'read',
      key,
      outcome: answer.kind,
      value: Number(answer.reply?.[i]),
    }));
    return [{ ...outcomeOf(answer), action: { commands } }];
  }

  writes({ commands }: Pipeline): boolean {
    return commands.some(({ kind }) => kind === 'incr');
  }

  describe({ commands }: Pipeline): string {
    return commands
      .map(
        ({ kind, key, outcome, value }) => `${kind} ${key}: ${outcome === 'ok' ? value : outcome}`,
      )
      .join(', ');
  }
}
