import type { Step } from '../checkers/appends.ts';
import type { Answer, Client } from '../client.ts';
import type { Task } from '../workload.ts';
import { Appends } from './appends.ts';
import { watched } from './watched.ts';

const SCRIPT = `
local replies = {}
for i, words in ipairs(cjson.decode(ARGV[1])) do replies[i] = redis.call(unpack(words)) end
return replies
`;

const isString = ({ key }: Step): boolean => key.startsWith('string');
const isRead = ({ kind }: Step): boolean => kind === 'read';

/**
 * The same without hash tags, and in each way that a transaction can span groups: MULTI, WATCH, scripts
 * that declare their keys or do not, and MGET. For that, three of five keys are strings.
 */
export class SpreadAppends extends Appends {
  protected override keyOf(age: number, number: number): string {
    return `${number % 2 === 0 ? 'string' : 'list'}:${age}:${number}`;
  }

  protected override commandOf(step: Step): readonly string[] {
    if (!isString(step)) return super.commandOf(step);
    return step.kind === 'read' ? ['GET', step.key] : ['APPEND', step.key, ` ${step.value}`];
  }

  protected override send({ client, random }: Task, steps: Step[]): Promise<Answer> {
    const keys = steps.map(({ key }) => key);
    const commands = steps.map(this.commandOf);
    if (steps.length === 1) return this.#alone(client, commands[0]);
    if (steps.every(isRead) && steps.every(isString)) return client.call('MGET', ...keys);
    const way = random.below(6);
    if (way < 2) {
      const declared = way === 0 ? keys : keys.slice(0, 1);
      return client.call(
        'EVAL',
        SCRIPT,
        String(declared.length),
        ...declared,
        JSON.stringify(commands),
      );
    }
    return way === 2 && steps.some(isRead)
      ? this.#watched(client, steps)
      : client.transaction(commands);
  }

  async #alone(client: Client, words: readonly string[]): Promise<Answer> {
    const answer = await client.call(...words);
    return answer.kind === 'ok' ? { kind: 'ok', reply: [answer.reply] } : answer;
  }

  /** If EXEC succeeds, what was read before it belongs to the transaction. */
  #watched(client: Client, steps: Step[]): Promise<Answer> {
    steps.sort((a, b) => Number(isRead(b)) - Number(isRead(a)));
    const keys = steps.filter(isRead).map(({ key }) => key);
    const commands = steps.map(this.commandOf);
    return watched(client, keys, commands.slice(0, keys.length), () => commands.slice(keys.length));
  }
}
