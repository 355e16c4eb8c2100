import type { Prng } from '../../../../../src/base/prng.ts';
import { checkPipelines } from '../../../../jepsen/checkers/pipelines.ts';
import type { Connection, Result } from '../../connection.ts';
import { between, pick } from '../../random.ts';
import { hasSucceeded, Spread, spreadFeature } from './spread.ts';

/** Pipelines that change their group often enough to run in batches. Their order must hold across keys. */
class LongPipelines extends Spread {
  readonly #history = [];

  async round(connection: Connection, random: Prng): Promise<void> {
    // INCRBYFLOAT is not among the commands that a transaction can run without a journal.
    const kinds = pick(random, [[['GET']], [['INCR']], [['GET'], ['INCR'], ['INCRBYFLOAT', '1']]]);
    const commands = Array.from({ length: between(random, 3, 20) }, () =>
      pick(random, kinds).toSpliced(1, 0, pick(random, this.keys)),
    );
    this.#record(await connection.send(commands));
  }

  #record(results: readonly Result[]): void {
    const commands = results.map((result) => {
      const [name, key] = result.words;
      const failure = result.kind === 'refused' ? 'failed' : 'unknown';
      const outcome = hasSucceeded(result) ? 'ok' : failure;
      return { kind: name === 'GET' ? 'read' : 'incr', key, outcome, value: Number(result.value) };
    });
    const end = Math.max(...results.map(({ end }) => end));
    this.#history.push({ start: results[0].start, end, action: { commands } });
  }

  override finish(results: readonly Result[]): void {
    this.#record(results);
    for (const { name, text, operations } of checkPipelines(this.#history))
      this.fail(`${name}: ${text} ${JSON.stringify(operations)}`);
  }
}

export const longPipelines = spreadFeature('long-pipelines', LongPipelines, {
  clients: 3,
  pause: 150,
});
