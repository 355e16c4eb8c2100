import { assert } from '../base/assert.ts';
import { FOURTH_LEVEL } from '../base/feature-level.ts';
import { asUnixMs, nextIndex, type UnixMs } from '../base/ids.ts';
import { ApplyContext } from '../commands/apply-context.ts';
import type { Stopwatch } from '../commands/command.ts';
import type { CommandTable } from '../commands/command-table.ts';
import { beginEntry } from '../commands/entry-budget.ts';
import { runRecorded } from '../commands/feed/recorder.ts';
import { Keyspace } from '../keyspace/keyspace.ts';
import { sampleChecksum } from '../keyspace/sample-checksum.ts';
import { Args } from '../resp/args.ts';
import { encodeArgs } from '../resp/command-encoder.ts';
import { parseCommand } from '../resp/command-parser.ts';
import { ReplyWriter } from '../resp/encoder.ts';
import { isError } from '../resp/reply.ts';
import type { BackgroundTask, Pace, Slice, TaskName } from '../world/background/budget.ts';

/** What caches, session stores, counters, rankings and queues do. */
const COMMANDS: readonly ((round: number) => string)[] = [
  (n) => `SET session:${n % 20} ${'v'.repeat(600 + 300 * (n % 3))} EX 100`,
  (n) => `SET cache:${n % 9} ${'v'.repeat(10 + 60 * (n % 2))}`,
  (n) => `GET session:${n % 25}`,
  (n) => `EXPIRE session:${n % 25} 200`,
  (n) => `DEL cache:${n % 17}`,
  (n) => `INCR count:${n % 9}`,
  (n) => `HSET user:${n % 10} field:${n % 7} value`,
  (n) => (n % 2 === 0 ? `HGETALL user:${n % 11}` : `HGET user:${n % 11} field:1`),
  (n) => `SADD tags tag:${n % 20}`,
  (n) => `ZADD ranking ${[0, 1, 2, 3].map((i) => `${(7 * n) % 11} player:${4 * n + i}`).join(' ')}`,
  (n) => `ZINCRBY ranking 1 player:${n}`,
  () => 'ZREVRANGE ranking 0 4 WITHSCORES',
  (n) => `LPUSH feed ${n} ${'v'.repeat(80)}`,
  () => 'LRANGE feed 0 4',
  (n) => (n % 2 === 0 ? 'LTRIM feed 0 19' : 'RPOP feed'),
];
/** By then V8 has made machine code of these paths, and has optimized their tightest loops. */
const ROUNDS = 48;
const ROUNDS_PER_CHECKSUM = 12;
/** After so many real requests it stops: they warm the code as well, and need the CPU. */
const MAX_REQUESTS = 128;

interface WarmUpSetup {
  readonly table: CommandTable;
  /** None of the commands uses it, so the server's statistics do not count them. */
  readonly stopwatch: Stopwatch;
  readonly now: UnixMs;
  /** Counts the commands and log entries that the server has received since its start. */
  readonly requests: () => number;
}

/**
 * Runs common commands on a scratch keyspace after a start, so that the first clients do not wait for their
 * compilation. It uses the server's own classes, because V8 specializes code for the objects that it sees.
 */
export class WarmUp implements BackgroundTask {
  readonly name: TaskName = 'warm-up';
  readonly keyspace: Keyspace = new Keyspace(1);
  readonly #table: CommandTable;
  readonly #context: ApplyContext;
  readonly #args: Args = new Args();
  readonly #replies: ReplyWriter = new ReplyWriter();
  readonly #requests: () => number;
  #steps = 0;

  constructor({ table, stopwatch, now, requests }: WarmUpSetup) {
    this.#requests = requests;
    this.#table = table;
    this.keyspace.raiseLevel(FOURTH_LEVEL);
    this.#context = new ApplyContext(this.keyspace, stopwatch, () => {});
    this.#context.now = now;
    this.#context.isAnswered = true;
  }

  pace(): Pace {
    return 'brisk';
  }

  run(slice: Slice): boolean {
    if (this.#requests() > MAX_REQUESTS) return false;
    do {
      const round = Math.floor(this.#steps / COMMANDS.length);
      const command = COMMANDS[this.#steps++ % COMMANDS.length];
      if (round >= ROUNDS || command === undefined) return false;
      this.#apply(encodeArgs(Args.of(command(round).split(' '))));
      if (this.#steps % (ROUNDS_PER_CHECKSUM * COMMANDS.length) === 0)
        sampleChecksum(this.keyspace, round);
    } while (slice.hasTime);
    return true;
  }

  #apply(bytes: Buffer): void {
    const context = this.#context;
    parseCommand(bytes, 0, bytes.length, this.#args);
    const command = this.#table.resolveInternal(this.#args);
    assert(!isError(command) && command.kind !== 'local', 'the warm-up has dataset commands');
    context.index = nextIndex(context.index);
    context.now = asUnixMs(context.now + 1);
    this.keyspace.advance(context.now, context.index);
    beginEntry(context.budget, this.keyspace);
    this.#replies.write(runRecorded(context, command, command.parse(this.#args), null), 2);
    this.#replies.reset();
  }
}
