/** Jobs in lists, and workers that block. Each job is taken once, unless its reply is lost. */

import { earliestEnd, latestEnd } from '../checks/lifetimes.ts';
import { Connection, type Result } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys } from '../settings.ts';
import { finalRead, repeat, someTags } from './pace.ts';

/** Milliseconds in which the leader hears that a worker has closed its connection. */
const ROUND_TRIP = 50;

export class Queue {
  readonly pushes: Map<string, Result> = new Map();
  readonly taken: string[] = [];
  /** Pops without a reply. */
  readonly doubtful: Result[] = [];
}

const newQueues = (): Map<string, Queue> => new Map();

function queueOf(run: Run, key: string): Queue {
  const queues = run.state(newQueues);
  if (!queues.has(key)) queues.set(key, new Queue());
  return queues.get(key) as Queue;
}

export function checkOrigins(
  run: Run,
  key: string,
  { pushes, taken }: Queue,
  left: string[],
): void {
  const seen = new Set<string>();
  for (const job of [...taken, ...left]) {
    if (seen.has(job)) run.fail('history', `job ${job} of ${key} is there twice`);
    if ((pushes.get(job)?.kind ?? 'refused') === 'refused')
      run.fail('history', `job ${job} of ${key} was never pushed`);
    seen.add(job);
  }
}

export function checkLosses(run: Run, key: string, queue: Queue, left: string[]): void {
  const { pushes, taken, doubtful } = queue;
  const seen = new Set([...taken, ...left]);
  const ends = doubtful
    .map(({ end }) => run.conditions.elapsed(['outage', 'lag', 'full-disk'], end, ROUND_TRIP))
    .sort((a, b) => a - b);
  for (const [job, { kind, start }] of pushes) {
    if (kind !== 'done' || seen.has(job)) continue;
    const excuse = ends.findIndex((end) => end >= start);
    if (excuse < 0)
      run.fail('history', `job ${job} of ${key}, pushed at ${start.toFixed(0)}, is lost`);
    ends.splice(excuse, 1);
  }
}

/** `emptyAt`: until then its keys had a job, so that it could not rightly answer nil. */
export function checkWait(run: Run, result: Result, ttl: number, emptyAt = 0): void {
  const { start, end, words } = result;
  const span = { ttl, result: { start, end: start } };
  // A blocking command is a write: its timeout runs only once the log has taken it.
  if (
    end < earliestEnd(run, span, end) ||
    end >
      latestEnd(run, { ...span, ttl: Math.max(ttl, emptyAt - start) }, ['full-log', 'clock-wait'])
  )
    run.fail('ttl', `${words.join(' ')} timed out after ${(end - start).toFixed(0)} ms`);
}

export const queues: Feature = {
  name: 'queues',
  chance: 0.4,
  fits: keepsLastingKeys,
  run(run, random) {
    const [tag] = someTags(random);
    const key = (): string => `${run.keys.prefix(tag)}jobs`;
    const producer = new Connection(run, random);
    let jobs = 0;
    const produce = async (): Promise<void> => {
      const [list, job] = [key(), `${run.now.toFixed(0)}-${++jobs}`];
      queueOf(run, list).pushes.set(job, await producer.call('RPUSH', list, job));
    };
    const work = (): Promise<void> => {
      const worker = new Connection(run, random);
      return repeat(run, random, 100, async () => {
        const [list, seconds] = [key(), pick(random, ['0.2', '2'])];
        const popping = random.chance(0.5)
          ? worker.call('BLPOP', list, seconds)
          : worker.call('BLMOVE', list, `${list}:working`, 'LEFT', 'RIGHT', seconds);
        if (worker.isOpen && random.chance(0.05)) {
          await run.sleep(random.below(100));
          worker.close();
        }
        const result = await popping;
        const queue = queueOf(run, list);
        if (result.kind === 'unknown') queue.doubtful.push(result);
        if (result.error === '' && result.value === null)
          checkWait(run, result, 1000 * Number(seconds));
        if (result.error !== '' || result.value === null) return;
        queue.taken.push(String([result.value].flat().at(-1)));
        run.count('jobs taken');
      });
    };
    return Promise.all([repeat(run, random, 250, produce), work(), work()]);
  },
  async check(run) {
    for (const [key, queue] of run.state(newQueues)) {
      const left = run.keys.isCurrent(key)
        ? await finalRead(run, ['LRANGE', key, '0', '-1'])
        : null;
      const jobs = (left?.value ?? []) as string[];
      checkOrigins(run, key, queue, jobs);
      if (run.keys.isCurrent(key)) checkLosses(run, key, queue, jobs);
    }
  },
};
