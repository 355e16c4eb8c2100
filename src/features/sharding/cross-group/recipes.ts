/**
 * Commands that pass at most one element between their keys. Across groups each becomes checks and commands
 * on single keys, so that no queue is copied.
 */
import type { CommandTable } from '../../../commands/command-table.ts';
import {
  ErrorReply,
  isError,
  NULL_ARRAY,
  NullArrayReply,
  type Reply,
} from '../../../resp/reply.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import { AGAIN, type Result } from './result.ts';
import { mergeStreams, withKeys } from './splitting.ts';
import type { Transaction } from './transaction.ts';
import { type Operation, operation, type Steps, type Word, wordsOf } from './work.ts';

/** One attempt at a client's command, whose keys are in several groups. */
export class Recipe {
  readonly #table: CommandTable;
  readonly #transaction: Transaction;
  readonly #whole: Operation;
  readonly #keys: readonly string[];

  constructor(table: CommandTable, transaction: Transaction, whole: Operation) {
    this.#table = table;
    this.#transaction = transaction;
    this.#whole = whole;
    this.#keys = whole.keys.map(({ key }) => key);
  }

  /** Null: the command has no recipe. See `Wake` in job.ts for the arguments. */
  steps(pushedKey?: string, isEnding?: () => boolean): Steps<Result> | null {
    const { name } = this.#whole.command;
    if (name === 'raft.version') return this.#transaction.peek({ operations: [this.#whole] });
    if (name === 'msetnx') return this.#setIfAbsent();
    if (name === 'smove') return this.#moveMember();
    if (name === 'xreadgroup') return this.#readGroups();
    if (/^(b?lmove|b?rpoplpush|raft\.unmove)$/.test(name)) return this.#moveElement();
    if (!isPop(this.#whole.command)) return null;
    return pushedKey === undefined ? this.#popFirst(isEnding) : this.#popPushed(pushedKey);
  }

  #step(words: readonly Word[]): Operation {
    return operation(this.#table, this.#whole.db, words);
  }

  #check(words: readonly Word[]): Operation {
    return { ...this.#step(words), isCheck: true };
  }

  #work(operations: Operation[]): { operations: Operation[]; original: string[] } {
    const { command, args } = this.#whole;
    // Permissions depend on the keys, not on the values.
    const isValue = (i: number): boolean => command.name === 'msetnx' && i > 0 && i % 2 === 0;
    const original = Array.from({ length: args.count }, (_, i) =>
      isValue(i) ? '' : args.string(i),
    );
    return { operations, original };
  }

  /** The destination decides, once the source has said what it gives. */
  #makeDestinationHome(): void {
    const { keys } = this.#whole;
    const { ownerOf } = this.#transaction.plan({ operations: [] });
    this.#transaction.needs.home = keys.map(ownerOf)[1];
  }

  *#setIfAbsent(): Steps<Result> {
    const result = yield* this.#transaction.run(
      this.#work([
        this.#check(['exists', ...this.#keys]),
        this.#step(['mset', ...wordsOf(this.#whole.args, 1)]),
      ]),
    );
    return 'replies' in result ? done(Number(result.kind === 'done')) : result;
  }

  *#moveElement(): Steps<Result> {
    const { command, args } = this.#whole;
    const [source = '', destination = ''] = this.#keys;
    const hasEnds = !command.name.endsWith('rpoplpush');
    const fromHead = hasEnds && args.is(3, 'LEFT');
    const push = [!hasEnds || args.is(4, 'LEFT') ? 'lpush' : 'rpush', destination];
    const work = this.#work([
      this.#check(['lindex', source, fromHead ? '0' : '-1']),
      this.#check(['llen', destination]),
      this.#step([fromHead ? 'lpop' : 'rpop', source]),
      this.#step([...push, '']),
    ]);
    this.#makeDestinationHome();
    const result = yield* this.#transaction.run(work, (part, [element = null]) => {
      const isOther = command.name === 'raft.unmove' && textIn(element) !== args.string(5);
      if (element === null || isOther) return done(null);
      const step = { db: this.#whole.db, words: [...push, textIn(element)] };
      return { ...part, steps: part.steps.with(-1, step) };
    });
    if (result.kind === 'paused') {
      // An empty source needs no lock, so an idle worker's timeout holds during a backup.
      const found = yield* this.#transaction.peek(this.#work([this.#step(['llen', source])]));
      if (found.kind === 'done' && found.replies[0] === 0) return done(null);
    }
    return 'replies' in result ? done(result.replies[0] ?? null) : result;
  }

  *#moveMember(): Steps<Result> {
    const [source = '', destination = ''] = this.#keys;
    const member = this.#whole.args.string(3);
    const work = this.#work([
      this.#check(['sismember', source, member]),
      this.#check(['scard', source]),
      this.#check(['scard', destination]),
      this.#step(['srem', source, member]),
      this.#step(['sadd', destination, member]),
    ]);
    this.#makeDestinationHome();
    const result = yield* this.#transaction.run(work, (part, [isMember, size]) => {
      if (size === 0) return done(0);
      // A destination of the wrong type is an error even then.
      return isMember === 1 ? part : { ...part, steps: part.steps.slice(0, -1) };
    });
    return 'replies' in result ? done(result.replies[0] ?? null) : result;
  }

  /** Divides an XREADGROUP by stream. The checks end at the first invalid id, which is the error. */
  groupRead(): { checks: Operation[]; reads: Operation[]; error: ErrorReply | undefined } {
    const { command, args } = this.#whole;
    const { group, from } = command.parse(args) as { group: string; from: readonly unknown[] };
    const invalid = from.findIndex(isError);
    const keys = invalid === -1 ? this.#keys : this.#keys.slice(0, invalid + 1);
    return {
      checks: keys.map((key) => this.#check(['xpending', key, group, '-', '+', '1'])),
      reads: keys.map((_key, i) => this.#step(withKeys(this.#whole, [i]))),
      error: from.find(isError),
    };
  }

  /** Nothing is delivered unless every stream has the group, and every id is valid. */
  *#readGroups(): Steps<Result> {
    const { checks, reads, error: invalid } = this.groupRead();
    if (invalid === undefined) {
      const result = yield* this.#transaction.run(this.#work([...checks, ...reads]));
      if (result.kind === 'done') return done(mergeStreams(result.replies.slice(checks.length)));
      if (result.kind !== 'check') return result;
    }
    const found = yield* this.#transaction.peek(
      this.#work(checks.map((check) => ({ ...check, isCheck: false }))),
    );
    if (found.kind !== 'done') return found;
    const error = found.replies.find(isError) ?? invalid;
    if (error === undefined) return AGAIN;
    const suffix = error.text.startsWith('NOGROUP') ? ' in XREADGROUP with GROUP option' : '';
    return done(new ErrorReply(error.text + suffix));
  }

  /** Pops from the first key that exists, under shared locks on the empty ones before it. */
  *#popFirst(isEnding?: () => boolean): Steps<Result> {
    const keys = this.#keys;
    const { group } = this.#whole.command;
    const probe = this.#work(
      keys.map((key) => this.#step([group === 'list' ? 'llen' : 'zcard', key])),
    );
    // A client that goes on to wait is woken by whatever the reads have missed.
    const found = yield* this.#transaction.probe(probe, isEnding);
    if (found.kind !== 'done') return found;
    const first = found.replies.findIndex(Boolean);
    this.#transaction.backlog = Number(found.replies[first]) || 0;
    if (first === -1) return done(NULL_ARRAY);
    return yield* this.#pop(first);
  }

  /** Locks the keys before this one at once, so that a later push to one of them waits behind the pop. */
  *#popPushed(key: string): Steps<Result> {
    this.#transaction.isUrgent = true;
    const result = yield* this.#pop(this.#keys.indexOf(key));
    this.#transaction.isUrgent = false;
    return result;
  }

  *#pop(first: number): Steps<Result> {
    const checks = first === 0 ? [] : [this.#check(['exists', ...this.#keys.slice(0, first)])];
    const pop = this.#step(withKeys(this.#whole, [first]));
    const result = yield* this.#transaction.run(this.#work([...checks, pop]));
    if (result.kind !== 'done') return result.kind === 'check' ? AGAIN : result;
    const reply = result.replies.at(-1) ?? null;
    return isNothing(reply) ? AGAIN : done(reply);
  }
}

function done(reply: Reply): Result {
  return { kind: 'done', replies: [reply] };
}

/** Whether the command pops from the first of its keys that exists. */
export function isPop({ name }: Operation['command']): boolean {
  return /^(b[lr]pop|bzpopm(in|ax)|b?[lz]mpop)$/.test(name);
}

export function isNothing(reply: Reply): boolean {
  return reply === null || reply instanceof NullArrayReply;
}
