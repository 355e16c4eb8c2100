import { assert } from '../src/base/assert.ts';
import { digest } from '../src/keyspace/digest.ts';
import { copyInParts } from '../src/keyspace/transfer/large-value.ts';
import { Store } from '../test/keyspace/store.ts';
import { apply, valueIn } from '../test/keyspace/transfer/move.ts';
import { percentile } from './kit/statistics.ts';

/**
 * Copies a busy value of MB megabytes in patches of PATCH bytes, with JOBS jobs added and finished
 * after each patch. Prints how long each side pauses for a patch, and how long the last patches take,
 * for which clients would be held. TYPES chooses the values.
 */
const MB = Number(process.env['MB'] ?? 100);
const PATCH = Number(process.env['PATCH'] ?? 256 * 1024);
const JOBS = Number(process.env['JOBS'] ?? 100);
const TYPES = process.env['TYPES']?.split(' ');
const JOB_BYTES = 100;
const COUNT = Math.floor((MB * 1_000_000) / JOB_BYTES);

interface Queue {
  readonly add: (i: number) => string;
  readonly finish: (i: number) => readonly string[];
  readonly prepare?: readonly string[];
}

const job = (i: number): string => `job:${i}:`.padEnd(JOB_BYTES, 'x');
const QUEUES: Readonly<Record<string, Queue>> = {
  list: { add: (i) => `LPUSH k ${job(i)}`, finish: () => ['RPOP k'] },
  stream: {
    add: (i) => `XADD k 1-${i} job ${job(i)}`,
    prepare: ['XGROUP CREATE k g 0', `XREADGROUP GROUP g c COUNT ${COUNT / 10} STREAMS k >`],
    finish: (i) => ['XREADGROUP GROUP g c COUNT 1 STREAMS k >', `XACK k g 1-${i}`, `XDEL k 1-${i}`],
  },
  zset: { add: (i) => `ZADD k ${i} ${job(i)}`, finish: () => ['ZPOPMIN k'] },
  hash: { add: (i) => `HSET k ${i} ${job(i)}`, finish: (i) => [`HDEL k ${i}`] },
  set: { add: (i) => `SADD k ${job(i)}`, finish: () => ['SPOP k'] },
  string: {
    add: (i) => `APPEND k ${job(i)}`,
    finish: (i) => [`SETBIT k ${(i * 7919) % (COUNT * 800)} 1`],
  },
};

function spread(times: number[]): string {
  times.sort((a, b) => a - b);
  return [0.5, 0.99, 1].map((share) => percentile(times, share).toFixed(1)).join(' / ');
}

function measure(name: string, queue: Queue): void {
  const [source, target] = [new Store(), new Store()];
  const run = (command: string): unknown => source.run(command.split(' '));
  for (let i = 1; i <= COUNT; i++) run(queue.add(i));
  for (const command of queue.prepare ?? []) run(command);
  const copy = copyInParts(valueIn(source, 'k') ?? '');
  const making: number[] = [];
  const applying: number[] = [];
  const step = (): boolean => {
    const started = performance.now();
    const patch = copy.next(PATCH);
    const made = performance.now();
    if (patch === null) return false;
    assert(apply(target, 'k', patch), 'a patch fits');
    making.push(made - started);
    applying.push(performance.now() - made);
    return true;
  };
  for (let done = 0; copy.backlog > PATCH; ) {
    step();
    for (const end = done + JOBS; done < end; ) {
      done++;
      for (const command of [queue.add(COUNT + done), ...queue.finish(done)]) run(command);
    }
  }
  const held = performance.now();
  while (step());
  const last = (performance.now() - held).toFixed(1);
  assert(digest(source.keyspace) === digest(target.keyspace), 'the copy is whole');
  console.log(`${name}\t${making.length}\t${spread(making)}\t${spread(applying)}\t${last}`);
}

console.log('type\tpatches\tsource ms (p50 / p99 / max)\ttarget ms\tlast patches ms');
for (const [name, queue] of Object.entries(QUEUES))
  if (TYPES?.includes(name) ?? true) measure(name, queue);
