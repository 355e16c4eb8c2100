import { isError, type Reply } from '../../../src/resp/reply.ts';
import { checkAppends, type Step, type Transaction } from '../checkers/appends.ts';
import type { Answer } from '../client.ts';
import type { Checker } from '../history.ts';
import { type Done, outcomeOf, read, type Task, type Workload } from '../workload.ts';

/** Keys in use at a time, and appends until one is replaced: reads return the whole list. */
const KEYS = 5;
const APPENDS_PER_KEY = 150;
const MAX_STEPS = 4;

/** Transactions that append to lists and read them: the order of everything shows in the lists. */
export class Appends implements Workload<Transaction> {
  readonly name = 'appends';
  readonly check: Checker<Transaction> = checkAppends;
  #value = 0;

  protected keyOf(age: number, number: number): string {
    return `{list:${age}}:${number}`;
  }

  protected commandOf(step: Step): readonly string[] {
    return step.kind === 'read'
      ? ['LRANGE', step.key, '0', '-1']
      : ['RPUSH', step.key, String(step.value)];
  }

  /** Answers with a reply for each step. It may reorder them. */
  protected send({ client }: Task, steps: Step[]): Promise<Answer> {
    return client.transaction(steps.map(this.commandOf));
  }

  async operate(task: Task): Promise<Done<Transaction>> {
    const { random } = task;
    const age = Math.floor(this.#value / (APPENDS_PER_KEY * KEYS));
    const steps = Array.from({ length: 1 + random.below(MAX_STEPS) }, (): Step => {
      const key = this.keyOf(age, random.below(KEYS));
      if (random.below(2) === 0) return { kind: 'read', key, values: null };
      return { kind: 'append', key, value: ++this.#value };
    });
    const answer = await this.send(task, steps);
    const replies = answer.kind === 'ok' && Array.isArray(answer.reply) ? answer.reply : [];
    return {
      ...outcomeOf(answer),
      action: { steps: steps.map((step, i) => seen(step, replies[i])) },
    };
  }

  async finish({ client }: Task): Promise<readonly Done<Transaction>[]> {
    const last = Math.floor(this.#value / (APPENDS_PER_KEY * KEYS));
    const done: Done<Transaction>[] = [];
    for (let key = 0; key < KEYS * (last + 1); key++) {
      const name = this.keyOf(Math.floor(key / KEYS), key % KEYS);
      const asked: Step = { kind: 'read', key: name, values: null };
      const answer = await read(client, ...this.commandOf(asked));
      const step = seen(asked, replyOf(answer));
      done.push({ ...outcomeOf(answer), action: { steps: [step] } });
      if (answer.kind !== 'ok') break;
    }
    return done;
  }

  writes({ steps }: Transaction): boolean {
    return steps.some(({ kind }) => kind === 'append');
  }

  describe({ steps }: Transaction): string {
    return steps
      .map((step) =>
        step.kind === 'append'
          ? `append ${step.value} to ${step.key}`
          : `read ${step.key}: ${step.values?.join(' ') ?? '?'}`,
      )
      .join('; ');
  }
}

function replyOf(answer: { readonly kind: string; readonly reply?: Reply }): Reply | undefined {
  return answer.kind === 'ok' ? answer.reply : undefined;
}

function seen(step: Step, reply: Reply | undefined): Step {
  if (step.kind !== 'read' || reply === undefined || isError(reply)) return step;
  // In a string, a space precedes each value.
  const values = Array.isArray(reply)
    ? reply
    : String(reply ?? '')
        .split(' ')
        .slice(1);
  return { ...step, values: values.map(Number) };
}
