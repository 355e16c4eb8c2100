/** A producer pushes jobs, and workers block for them. Many workers leave while they wait. */
import type { Prng } from '../../../../src/base/prng.ts';
import { DEPARTURES, type Departure } from '../../sim-client.ts';
import { checkLosses, checkOrigins, checkWait, SingleQueue } from '../checks/jobs.ts';
import { Connection, type Result } from '../connection.ts';
import type { Feature } from '../feature.ts';
import { pick } from '../random.ts';
import type { Run } from '../run.ts';
import { keepsLastingKeys } from '../settings.ts';
import { finalRead, repeat, someTags } from './pace.ts';
import { LIST, type QueueKind, SORTED_SET, STREAM } from './queue-kinds.ts';

const WORKERS = 3;
/** Timeouts of pops, in ms. */
const SHORTEST = 50;
const TIMEOUTS: readonly number[] = [0, 0, SHORTEST, 200, 2000, 2000];
/** Milliseconds after which a worker gives up a pop without a timeout, just before its connection would. */
const LONGEST_WAIT = 7500;
/** With `tcp-keepalive 1`, a dead machine is noticed after one idle second and ten of probes. */
const KEEP_ALIVE = 11_500;

class Worker {
  readonly #run: Run;
  readonly #random: Prng;
  readonly #kind: QueueKind;
  readonly #connection: Connection;
  readonly #chanceToLeave: number;
  /** How and when it has left its present pop. */
  #left: { readonly how: Departure; readonly at: number } | null = null;

  constructor(run: Run, random: Prng, kind: QueueKind) {
    this.#run = run;
    this.#random = random;
    this.#kind = kind;
    this.#chanceToLeave = pick(random, [0.05, 0.4, 0.7]);
    this.#connection = new Connection(run, random, { client: 'worker' });
  }

  async pop(key: string, queue: SingleQueue): Promise<void> {
    const [random, connection] = [this.#random, this.#connection];
    this.#left = null;
    // It connects first, so that it leaves its pop and not its login.
    if (!connection.isOpen) await connection.send([]);
    if (!connection.isOpen) return;
    const timeout = pick(random, TIMEOUTS);
    const pop = pick(random, this.#kind.pops(key, timeout, `worker${random.below(100)}`));
    // Input behind a blocked command must not hide the end of the connection.
    const gap = random.chance(0.3) ? 20 * random.float() : 0;
    let isOver = false;
    this.#run.tasks.spawn(() => this.#perhapsLeave(timeout, gap, () => isOver));
    // Pops in a pipeline share an entry, as long as they need not wait.
    const more = gap === 0 && timeout === SHORTEST ? random.below(4) : 0;
    const pops = Array(1 + more).fill(pop);
    const [result, ...later] = await connection.send(gap > 0 ? [pop, ['PING']] : pops, gap);
    isOver = true;
    if (this.#left !== null) connection.close();
    this.#record(queue, result, timeout);
    for (const one of later.slice(0, more)) this.#record(queue, one, null);
  }

  async #perhapsLeave(timeout: number, earliest: number, isOver: () => boolean): Promise<void> {
    const [run, random] = [this.#run, this.#random];
    const noticesSilence = run.scenario.settings['tcp-keepalive'] === '1';
    const ways = DEPARTURES.filter((how) => how !== 'silence' || noticesSilence);
    let how: Departure = 'close';
    if (random.chance(this.#chanceToLeave)) {
      how = pick(random, ways);
      await run.sleep(earliest + random.float() * pick(random, [1, 100, 600, 600]));
    } else if (timeout > 0) return;
    else await run.tasks.until(() => isOver() || run.isEnding, LONGEST_WAIT, 250);
    if (isOver() || !this.#connection.isOpen) return;
    this.#left = { how, at: run.now };
    this.#connection.close(how);
    run.count(`workers gone by ${how}`);
  }

  /** `timeout` is null for a pop that has also waited for those before it. */
  #record(queue: SingleQueue, result: Result, timeout: number | null): void {
    const { kind, start, error, value, silentSince } = result;
    const end = Math.min(result.end, this.#left?.at ?? result.end);
    if (kind === 'unknown') {
      const noticed = this.#left?.how === 'silence' ? end + KEEP_ALIVE : end;
      queue.doubtful.push({ start, end: Math.min(end, silentSince ?? end), noticed });
    }
    if (error !== '') return;
    queue.answered.push({ start, end });
    if (value !== null) {
      queue.taken.push(this.#kind.jobIn(value));
      this.#run.count('jobs taken');
    } else if (timeout !== null) checkWait(this.#run, result, timeout || Number.POSITIVE_INFINITY);
  }
}

function queueFeature(name: string, chance: number, kind: QueueKind): Feature {
  const newQueues = (): Map<string, SingleQueue> => new Map();
  return {
    name,
    chance,
    fits: keepsLastingKeys,
    run(run, random) {
      const queues = run.state(newQueues);
      const [tag] = someTags(random);
      const currentKey = (): string => `${run.keys.prefix(tag)}${name}`;
      const producer = new Connection(run, random, { client: 'producer' });
      let jobs = 0;
      const produce = async (): Promise<void> => {
        const [key, job] = [currentKey(), `${run.now.toFixed(0)}-${++jobs}`];
        if (!queues.has(key)) {
          if (kind.create && (await producer.call(...kind.create(key))).kind !== 'done') return;
          queues.set(key, queues.get(key) ?? new SingleQueue());
        }
        queues.get(key).pushes.set(job, await producer.call(...kind.push(key, job)));
      };
      const work = (): Promise<void> => {
        const worker = new Worker(run, random, kind);
        return repeat(run, random, 100, async () => {
          const key = currentKey();
          if (queues.has(key)) await worker.pop(key, queues.get(key));
        });
      };
      return Promise.all([
        repeat(run, random, 100, produce),
        ...Array.from({ length: WORKERS }, work),
      ]);
    },
    async check(run) {
      const read = async (...words: string[]) => (await finalRead(run, words)).value as unknown[];
      for (const [key, queue] of run.state(newQueues)) {
        const left = (run.keys.isCurrent(key) ? await kind.left(key, read) : []) as string[];
        checkOrigins(run, key, queue, left);
        if (run.keys.isCurrent(key)) checkLosses(run, key, queue, left);
      }
    },
  };
}

export const QUEUES: readonly Feature[] = [
  queueFeature('queues', 0.4, LIST),
  queueFeature('sorted-queues', 0.15, SORTED_SET),
  queueFeature('stream-queues', 0.15, STREAM),
];
