import { AssertionError } from '../../../base/assert.ts';
import { messageOf } from '../../../base/message-of.ts';
import { folderOf } from '../../../base/paths.ts';
import { isTransientInLoad } from '../../../client/errors.ts';
import { LOAD_STEP } from '../../../commands/load/load-entry.ts';
import { loadState } from '../../../commands/load/state.ts';
import { parseSlotConfig } from '../../../config/formats.ts';
import { redisDataPath } from '../../../config/redis/data-files.ts';
import { checkBase } from '../../../redis-files/archive-check.ts';
import { MANIFEST } from '../../../redis-files/archive-format.ts';
import type { Contents } from '../../../redis-files/check.ts';
import { Import } from '../../../redis-files/import.ts';
import { type InputFile, openInput } from '../../../redis-files/input.ts';
import { routingOf } from '../../../redis-files/pieces.ts';
import { FileProblem } from '../../../redis-files/problem.ts';
import type { Replica } from '../../../replica/replica.ts';
import { isError, type Reply } from '../../../resp/reply.ts';
import { SLOTS } from '../../../slots/key-slot.ts';
import { countSlots } from '../../../slots/ranges.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import type { ReplicationHost } from '../host.ts';
import { whyTooLarge } from './capacity.ts';

const RETRY_MS = 200;
/** How long garbage may be the reason that memory is full. */
const FULL_MS = 30_000;
const TELL_MS = 5000;
const MAX_WARNINGS = 20;

/** Yields a step of RAFT.LOAD and gets its reply, or milliseconds to wait; 0: until the turn ends. */
type Loading<Result = void> = Generator<readonly (string | Buffer)[] | number, Result, Reply>;

/** The load is not this node's any more. */
class Superseded extends Error {}

/**
 * Loads Redis's files in `dir` if the cluster's first entries say that it waits for this node. They do
 * until a load has ended, so a crash repeats it and a later start never does.
 */
export class FoundingLoad {
  readonly #server: ReplicationHost;
  #loading: Loading | null = null;
  #toldAt = 0;

  constructor(server: ReplicationHost) {
    this.#server = server;
    server.events.memberTick.add((replica) => this.#look(replica));
  }

  #look(replica: Replica): void {
    const { keyspace, self } = replica;
    if (!keyspace.isImporting || this.#loading !== null || this.#server.node.state !== 'up') return;
    if (loadState(keyspace)?.founder !== self) return;
    // A group that begins with only some of the slots is about to learn which.
    const slots = parseSlotConfig(this.#server.settings.raftSlotConfig);
    if (slots !== null && countSlots(slots) < SLOTS && keyspace.slots === null) return;
    this.#loading = this.#load(replica);
    this.#resume(null);
  }

  #later(delay: number, reply: Reply): void {
    const { timers } = this.#server.world;
    if (delay === 0) timers.turnEnd(() => this.#resume(reply));
    else timers.after(delay, () => this.#resume(reply));
  }

  #resume(reply: Reply): void {
    const server = this.#server;
    if (this.#loading === null || server.lifecycle.isStopping) return;
    let next: ReturnType<Loading['next']>;
    try {
      next = this.#loading.next(reply);
    } catch (error) {
      if (error instanceof AssertionError) throw error;
      this.#loading = null;
      if (error instanceof Superseded) return;
      server.lifecycle.unfit(
        `Cannot load Redis's data: ${messageOf(error)}. Correct that and start again. Or move the ` +
          'data out of dir, so that the cluster starts empty',
      );
      return;
    }
    if (next.done === true) this.#loading = null;
    else if (typeof next.value === 'number') this.#later(next.value, null);
    else {
      server.own.run([LOAD_STEP, ...next.value], (reply) => this.#later(0, reply));
    }
  }

  *#load(replica: Replica): Loading {
    const { world, config, logger } = this.#server;
    const id = randomDigits(world.random, 2);
    // What this node has applied may be history. This entry fails unless the cluster still waits.
    yield* this.#step(['BEGIN', id, 'FOUNDER', String(replica.self)]);
    const path = redisDataPath(config, world.files);
    if (path === null) {
      logger.warning("Redis's data is no longer in dir: the cluster starts empty");
      yield* this.#step(['ABORT', id]);
      return;
    }
    logger.notice(`Loading ${path} into the new cluster`);
    const startedAt = this.#server.now();
    this.#toldAt = startedAt;
    const integrity = yield* checkBase(
      world.files,
      path.endsWith(MANIFEST) ? folderOf(path) : path,
    );
    if (integrity?.problem) throw new FileProblem(integrity.problem);
    if (integrity?.warning) logger.warning(integrity.warning);
    const files = openInput(world.files, path, integrity?.size);
    try {
      const source = this.#import(files, replica);
      if (source.bytes === 0) throw new FileProblem(`${path} is empty`);
      yield* this.#check(source);
      const keys = yield* this.#send(source, id);
      const seconds = ((this.#server.now() - startedAt) / 1000).toFixed(2);
      logger.notice(`Loaded ${keys} keys from ${path} in ${seconds} s. It is not read again`);
    } finally {
      for (const file of files) file.close();
    }
  }

  #import(files: readonly InputFile[], { keyspace }: Replica): Import {
    const { world, config, logger } = this.#server;
    let warnings = 0;
    return new Import(files, {
      routing: routingOf(keyspace.slots),
      databases: keyspace.count,
      level: keyspace.level,
      now: world.clock.wall(),
      scripts: world.scripts,
      skipsUnsupported: false,
      ignoresIndexes: !this.#server.settings.replicaSearchIndexes,
      renames: config.renames,
      dropsTornTail: config.get(['aof-load-truncated'])[0]?.[1] !== 'no',
      warn: (text) => {
        if (++warnings <= MAX_WARNINGS) logger.warning(text);
        if (warnings === MAX_WARNINGS + 1)
          logger.warning('Further warnings about it are not logged');
      },
    });
  }

  *#check(source: Import): Loading {
    const { settings, world } = this.#server;
    const steps = source.check();
    let step: IteratorResult<number, Contents> = steps.next();
    for (; step.done !== true; step = steps.next()) {
      this.#tell('checking', step.value);
      yield* this.#awaitMemory();
      yield 0;
    }
    for (const size of step.value.sizes) {
      const why = whyTooLarge(size, settings, world.process.limits);
      if (why !== null) throw new FileProblem(why);
    }
  }

  *#send(source: Import, id: string): Loading<Reply> {
    let count = 0;
    for (const { version, bytes } of source.pieces()) {
      yield* this.#awaitMemory();
      yield* this.#step(['PIECE', id, String(count++), String(version), bytes]);
      this.#tell('loading', source.progress);
    }
    return yield* this.#step(['END', id, String(count)]);
  }

  *#awaitMemory(): Loading {
    const { facts } = this.#server;
    for (let waited = 0; facts.growthRefusal !== null; waited += RETRY_MS) {
      if (waited >= FULL_MS) throw new FileProblem(facts.growthRefusal.text.replace(/\.$/, ''));
      yield RETRY_MS;
    }
  }

  /** Tries as long as there is no leader. */
  *#step(words: readonly (string | Buffer)[]): Loading<Reply> {
    for (;;) {
      const reply = yield words;
      if (!isError(reply)) return reply;
      if (reply.text.startsWith('NOLOAD')) throw new Superseded();
      if (!isTransientInLoad(reply)) throw new FileProblem(reply.text);
      yield RETRY_MS;
    }
  }

  #tell(what: string, progress: number): void {
    const now = this.#server.now();
    if (now - this.#toldAt < TELL_MS) return;
    this.#toldAt = now;
    this.#server.logger.notice(`Redis's data: ${what}, ${Math.floor(progress * 100)}%`);
  }
}
