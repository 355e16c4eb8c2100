import { asLogIndex, asUnixMs } from '../src/base/ids.ts';
import { Prng } from '../src/base/prng.ts';
import type { Budget } from '../src/budget/budget.ts';
import type { DataCommand } from '../src/commands/command.ts';
import { CommandTable } from '../src/commands/command-table.ts';
import { dataCommands } from '../src/commands/data-commands.ts';
import { execCommands } from '../src/commands/transactions/exec.ts';
import { Keyspace } from '../src/keyspace/keyspace.ts';
import { copyOf, type Value } from '../src/keyspace/value.ts';
import { Args } from '../src/resp/args.ts';
import { ReplyWriter } from '../src/resp/encoder.ts';
import { isError, type Reply } from '../src/resp/reply.ts';
import { Meter } from '../test/commands/twin-keyspaces.ts';
import { cpuClock } from './kit/usage.ts';
import { budgetCases } from './loads/budget-cases.ts';

/**
 * Checks that the steps charged for commands match their cost, on values with many short elements
 * and on values with a few very long ones: lists commands that take more CPU time per step than
 * allowed, and then fails. `node dist/bench/budget.js [part of a case]`
 */
const MAX_NS_PER_STEP = 4;
/** A faster case would need a transaction of a million commands to matter. */
const MIN_MICROSECONDS = 5;

interface Shape {
  readonly name: string;
  readonly elements: number;
  readonly length: number;
}

const SHAPES: readonly Shape[] = [
  { name: 'packed', elements: 100, length: 60 },
  { name: 'short', elements: 20_000, length: 12 },
  { name: 'middling', elements: 2000, length: 2000 },
  { name: 'long', elements: 50, length: 200_000 },
];

/** Steps of one transaction, CPU time of a case in µs, and most transactions per case. */
const BATCH = 40;
const BATCH_MICROSECONDS = 2000;
const CASE_MICROSECONDS = 20_000;
const MAX_BATCHES = 30;
const MIN_TIMES = 3;
const WARM_UP_MICROSECONDS = 10_000;
/** Many small keys; their names are as long as those of elements, but not longer than this. */
const KEYS = 1000;
const KEY = /^[a-z]$/;
const UNLIMITED = { steps: Number.POSITIVE_INFINITY, bytes: Number.POSITIVE_INFINITY };

const table = new CommandTable(dataCommands);
const [exec] = execCommands(table) as [DataCommand];
const random = new Prng(1, 1);

/** Never ends a command, however expensive. */
class Endless extends Meter {
  constructor() {
    super(UNLIMITED);
  }

  override get aside(): Budget {
    return this;
  }

  refill(): void {
    this.begin(Number.POSITIVE_INFINITY);
  }
}

class Trial {
  readonly #shape: Shape;
  readonly #keyspace = new Keyspace();
  readonly #budget = new Endless();
  readonly #originals = new Map<string, Value>();
  readonly #dumps = new Map<string, Reply>();
  #index = 0;

  constructor(shape: Shape) {
    this.#shape = shape;
    this.#build();
    for (const key of 'tubnflsrhezygxpq') {
      const value = this.#db.peek(key);
      if (value === undefined) throw new Error(`${key} was not made`);
      this.#originals.set(key, copyOf(value));
      if ('lshzx'.includes(key))
        this.#dumps.set(key, (this.#run([['dump', key]]) as Reply[])[0] ?? '');
    }
  }

  get #db() {
    return this.#keyspace.database(0);
  }

  /** CPU time in µs and steps of one command. */
  measure(line: string): { microseconds: number; steps: number } {
    const words = line.split(' ').map((word) => this.#word(word));
    const command = table.resolve(Args.of(words));
    if (isError(command)) throw new Error(command.text);
    const changed = command.kind === 'read' ? [] : line.split(' ').filter((word) => KEY.test(word));
    const isAll = command.kind === 'write' && command.keys === undefined;
    let count = 1;
    let steps = 0;
    const times: number[] = [];
    const isEnough = (total: number): boolean =>
      total > CASE_MICROSECONDS && times.length >= MIN_TIMES;
    for (let total = 0, batches = 0; !isEnough(total) && batches < MAX_BATCHES; batches++) {
      this.#restore(isAll ? [...this.#originals.keys()] : changed);
      const before = this.#budget.steps;
      const time = this.#time(new Array<(string | Uint8Array)[]>(count).fill(words));
      steps = (this.#budget.steps - before) / count;
      // The first runs are slow.
      const isWarm = batches > 0 && (total > WARM_UP_MICROSECONDS || batches > MAX_BATCHES / 2);
      total += time;
      if (isWarm) times.push(time / count);
      else count = Math.max(1, Math.min(BATCH, Math.floor((BATCH_MICROSECONDS * count) / time)));
    }
    times.sort((a, b) => a - b);
    return { microseconds: times[times.length >>> 2] ?? 0, steps };
  }

  #word(word: string): string | Uint8Array {
    if (word.startsWith('$')) return this.#dumps.get(word.slice(1)) as Uint8Array;
    return word.replace(/@(\w+)/, (_, name: string) => {
      if (name === 'text') return 'x'.repeat(this.#shape.length);
      return this.#name(name === 'new' ? -1 : name === 'gone' ? -2 : Number(name));
    });
  }

  /** Names differ only at their ends, which makes comparing them most expensive. */
  #name(number: number): string {
    return `e${String(number).padStart(this.#shape.length - 1, '0')}`;
  }

  /** Runs a transaction on the original keys; returns µs, including the reply as a node encodes it. */
  #time(steps: readonly (readonly (string | Uint8Array)[])[]): number {
    const args = Args.of([
      'raft.exec',
      '0',
      ...steps.flatMap((words) => ['0', String(words.length), ...words]),
    ]);
    const spent = cpuClock(process.pid);
    const request = exec.parse(args);
    if (isError(request)) throw new Error(request.text);
    const reply = exec.run(this.#context(), request);
    new ReplyWriter().fits(reply, 2);
    return Math.max(1, 1e6 * spent());
  }

  #context() {
    this.#keyspace.advance(asUnixMs(1_700_000_000_000), asLogIndex(++this.#index));
    this.#budget.refill();
    return {
      keyspace: this.#keyspace,
      db: this.#db,
      now: this.#keyspace.clock,
      random: () => random,
      budget: this.#budget,
      isAnswered: true,
    };
  }

  #run(commands: readonly (readonly string[])[]): Reply {
    const words = commands.flatMap((each) => ['0', String(each.length), ...each]);
    const request = exec.parse(Args.of(['raft.exec', '0', ...words]));
    if (isError(request)) throw new Error(request.text);
    const replies = exec.run(this.#context(), request);
    const error = Array.isArray(replies) ? replies.find(isError) : undefined;
    if (error !== undefined) throw new Error(error.text);
    return replies;
  }

  /** Restores the original values of keys. */
  #restore(keys: readonly string[]): void {
    if (keys.length === 0) return;
    this.#context();
    const db = this.#db;
    for (const key of keys) {
      const value = this.#originals.get(key);
      if (value === undefined) db.delete(key);
      else db.set(key, copyOf(value));
    }
    // The first change after a copy makes the actual copy.
    if (keys.includes('b')) this.#run([['setbit', 'b', '1', '1']]);
    if (db.size < KEYS) this.#fill();
  }

  #fill(): void {
    this.#keyspace.database(1).clear();
    for (let i = 0; i < KEYS; i++) this.#db.set(`k${this.#name(i)}`, i);
  }

  #build(): void {
    this.#fill();
    const { elements, length } = this.#shape;
    const text = 'ab'.repeat(Math.min(length, 8000) / 2);
    this.#run([
      ...[
        ['set', 't', text],
        ['set', 'u', text.split('').reverse().join('')],
        ['set', 'n', '5'],
      ],
      ...[
        ['setrange', 'b', '4000000', 'x'],
        ['set', 'f', `1${'0'.repeat(4000)}`],
      ],
    ]);
    for (let i = 0; i < elements; i++) {
      const name = this.#name(i);
      const score = String(i);
      this.#run([
        ...[
          ['rpush', 'l', name],
          ['sadd', 's', name],
          ['sadd', 'r', this.#name(2 * i)],
        ],
        ...[
          ['hset', 'h', name, `v${name}`],
          ['hset', 'e', name, '1'],
          ['zadd', 'z', score, name],
        ],
        ...[
          ['zadd', 'y', '0', name],
          ['pfadd', 'p', name],
          ['pfadd', 'q', score],
        ],
        ['geoadd', 'g', String(13 + (i % 200) / 100), String(38 + Math.floor(i / 200) / 100), name],
        ['xadd', 'x', `${i + 1}-1`, 'a', name],
      ]);
      if (i % 3 === 0) this.#run([['hexpire', 'e', '99999', 'FIELDS', '1', name]]);
    }
    this.#run([['xgroup', 'create', 'x', 'g', '0']]);
    const consumers = Math.min(elements, 50);
    for (let i = 0; i < consumers; i++) {
      const count = String(Math.ceil(elements / 2 / consumers));
      this.#run([['xreadgroup', 'GROUP', 'g', this.#name(i), 'COUNT', count, 'STREAMS', 'x', '>']]);
    }
  }
}

/** Commands without a case. */
function missing(): string[] {
  const used = new Set<string>();
  for (const line of budgetCases) {
    const command = table.resolve(Args.of(line.split(' ')));
    if (isError(command)) throw new Error(`${line}: ${command.text}`);
    used.add(command.name);
  }
  return dataCommands
    .flatMap((command) => (command.kind === 'container' ? command.subcommands : [command]))
    .filter(({ kind, name }) => kind !== 'local' && !used.has(name))
    .map(({ name }) => name);
}

let faults = missing().length;
for (const name of missing()) console.log(`no case for ${name}`);
const part = process.argv[2] ?? '';
for (const shape of SHAPES) {
  if (process.argv[3] !== undefined && process.argv[3] !== shape.name) continue;
  const trial = new Trial(shape);
  const worst: { line: string; ratio: number }[] = [];
  for (const line of budgetCases) {
    if (!line.includes(part)) continue;
    const { microseconds, steps } = trial.measure(line);
    if (process.env['VERBOSE']) console.error(line.slice(0, 60), microseconds, Math.round(steps));
    const ratio = (microseconds * 1000) / steps;
    const figures = `${microseconds.toFixed(1)} µs, ${Math.round(steps)} steps`;
    if (microseconds >= MIN_MICROSECONDS) worst.push({ line: `${line}: ${figures}`, ratio });
  }
  worst.sort((a, b) => b.ratio - a.ratio);
  const bad = worst.filter(({ ratio }) => ratio > MAX_NS_PER_STEP);
  faults += bad.length;
  console.log(`${shape.elements} elements of ${shape.length} bytes (${shape.name}), ns per step:`);
  for (const { line, ratio } of bad.length === 0 ? worst.slice(0, 3) : bad) {
    console.log(`  ${ratio > MAX_NS_PER_STEP ? '!' : ' '} ${ratio.toFixed(1)} ${line}`);
  }
}
if (faults > 0) process.exitCode = 1;
