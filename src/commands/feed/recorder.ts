import { assert } from '../../base/assert.ts';
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import type { FeedRecorder } from '../../keyspace/feed.ts';
import { type Database, type Keyspace, PROGRAMS_INDEX } from '../../keyspace/keyspace.ts';
import type { KeyChange } from '../../keyspace/observer.ts';
import { replyOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { isError, type Reply } from '../../resp/reply.ts';
import { SEARCH_ITEM } from '../../search/item-names.ts';
import type { Call, DataCommand, RunContext } from '../command.ts';
import { LIBRARY } from '../scripting/libraries.ts';
import { sendNote } from '../search/replication/notes.ts';
import { keysOfCommand } from '../slots/keys-of.ts';
import { unwrapped } from '../transactions/wrappers.ts';
import { EffectWriter, MAX_EFFECT_BYTES, type Word } from './effect-writer.ts';
import { sendKey } from './key-effects.ts';

/** A command's arguments, or their position in its transaction. Null means the entry's own command. */
export type Words = { readonly source?: Args | number; readonly words?: number } | null;

const NO_BYTES: Buffer = Buffer.alloc(0);
/** A command's effects may exceed its own size by this many times the memory that an entry is granted. */
const EFFECT_SHARES = 2;

/** Runs a command, and records its effect if there is a replication stream. */
export function runRecorded(
  context: RunContext,
  command: DataCommand,
  request: unknown,
  words: Words,
): Reply {
  const { recorder, trial } = context.keyspace;
  if (!(recorder instanceof Recorder) || trial !== null) return command.run(context, request);
  return recorder.record(context, command, request, words);
}

/** Collects an entry's effects for Redis replicas. Keys that no effect accounts for are sent whole. */
export class Recorder implements FeedRecorder, Call {
  readonly keyspace: Keyspace;
  readonly out: EffectWriter = new EffectWriter();
  readonly expiredNames: string[] = [];
  /** What the entry adds to the stream even without effects: PING, REPLCONF GETACK or SELECT 0. */
  wants: 'ping' | 'acks' | 'select' | null = null;
  mapChange: FeedRecorder['mapChange'] = null;
  /** Called by {@link endBlock} to append the content of {@link out} to the stream. */
  onBlock: () => void = () => {};
  // These fields describe the current call. They are reused, as commands with effects never nest.
  command: DataCommand = undefined as never;
  request: unknown = null;
  reply: Reply = null;
  keys: string[] = [];
  #context: RunContext = undefined as never;
  #words: Words = null;
  /** The database of each of {@link keys}. */
  #databases: number[] = [];
  #isReplaced = false;
  // These fields locate the entry's command, which is parsed only on demand.
  #entry: Buffer = NO_BYTES;
  #start = 0;
  #end = 0;
  readonly #entryArgs: Args = new Args();
  #parsed: Args | null = null;
  readonly #stepArgs: Args = new Args();

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace;
  }

  /** Starts an entry whose command is in `buffer[start, end)`, which must stay valid until {@link reset}. */
  begin(buffer: Buffer, start: number, end: number): void {
    this.#entry = buffer;
    this.#start = start;
    this.#end = end;
    this.#parsed = null;
    const { level, entryBytes = MAX_EFFECT_BYTES } = this.keyspace;
    if (level >= FOURTH_LEVEL)
      this.out.limit = Math.min(MAX_EFFECT_BYTES, end - start + EFFECT_SHARES * entryBytes);
  }

  reset(): void {
    this.out.reset();
    this.wants = null;
    this.mapChange = null;
    this.request = null;
    this.reply = null;
  }

  record(context: RunContext, command: DataCommand, request: unknown, words: Words): Reply {
    const { effect } = command;
    if (effect === undefined || effect === null) return command.run(context, request);
    this.sendResults();
    if (this.#usesCopiedKey(context, command, words)) {
      const reply = command.run(context, request);
      this.sendResults();
      return reply;
    }
    this.#context = context;
    this.command = command;
    this.request = request;
    this.#words = words;
    effect(this);
    if (isError(this.reply)) this.sendResults();
    else this.#forget();
    return this.reply;
  }

  /** Replicas lack the keys that were copied from another group, so they cannot repeat a command on them. */
  #usesCopiedKey({ db }: RunContext, command: DataCommand, words: Words): boolean {
    const { scope } = this.keyspace.crossGroup;
    if (scope?.hasLoans !== true || !(words?.source instanceof Args)) return false;
    return keysOfCommand(command, words.source, db.index).some((one) =>
      scope.hasLoan(one.db, one.key),
    );
  }

  get db(): Database {
    return this.#context.db;
  }

  get hasLeftovers(): boolean {
    return this.keyspace.hasDue(this.keyspace.clock);
  }

  run(): boolean {
    this.reply = this.command.run(this.#context, this.request);
    return (this.keys.length > 0 || this.#isReplaced) && !isError(this.reply);
  }

  words(): Args {
    const { source, words = 0 } = this.#words ?? {};
    if (source instanceof Args) return source;
    if (this.#parsed === null) {
      const end = parseCommand(this.#entry, this.#start, this.#end, this.#entryArgs);
      assert(end === this.#end, 'an entry holds one whole command');
      this.#parsed = unwrapped(this.#entryArgs);
    }
    if (this.#words === null) return this.#parsed;
    assert(source !== undefined, 'a step of level 2 has its arguments');
    this.#parsed.part(source, words, this.#stepArgs);
    return this.#stepArgs;
  }

  send(words: readonly Word[]): void {
    this.out.command(this.db.index, words);
  }

  ping(message: string): void {
    this.out.command(null, ['PING', message]);
  }

  endBlock(): void {
    const { out } = this;
    const { limit, length } = out;
    this.sendResults();
    out.select(0);
    if (out.isLost || out.length === 0) return;
    this.onBlock();
    out.reset();
    out.limit = limit - length;
  }

  repeat(): void {
    // SWAPDB has given the context's database another number.
    const db = this.command.name === 'swapdb' ? 0 : this.db.index;
    if (this.#words === null) this.out.encoded(db, this.#entry, this.#start, this.#end);
    else this.out.args(db, this.words());
  }

  sendResults(): void {
    const { keys, out, keyspace } = this;
    if (this.#isReplaced) out.isLost = true;
    for (let i = 0; i < keys.length; i++)
      sendKey(out, keyspace.database(this.#databases[i] as number), keys[i] as string);
    this.#forget();
  }

  changed(db: number, key: string, how: KeyChange): void {
    const { keys, keyspace, out } = this;
    if (db === PROGRAMS_INDEX) {
      if (key.startsWith(LIBRARY)) this.#libraryChanged(key, how);
      else if (key.startsWith(SEARCH_ITEM)) sendNote(out, keyspace, key, how === 'deleted');
      return;
    }
    const fields = this.expiredNames.length === 0 ? null : this.expiredNames.splice(0);
    if (keyspace.slots !== null && keyspace.database(db).isForeign(key)) return;
    if (how === 'expired' || how === 'evicted' || how === 'fields-gone')
      out.command(db, ['DEL', key]);
    else if (how === 'fields-expired' && fields !== null) out.command(db, ['HDEL', key, ...fields]);
    else if (keys.at(-1) !== key || this.#databases.at(-1) !== db) {
      keys.push(key);
      this.#databases.push(db);
    }
  }

  replaced(db: number): void {
    if (db !== PROGRAMS_INDEX) this.#isReplaced = true;
  }

  mark(): () => void {
    this.sendResults();
    const rewind = this.out.mark();
    return () => {
      rewind();
      this.#forget();
    };
  }

  #libraryChanged(key: string, how: KeyChange): void {
    const code = how === 'deleted' ? undefined : this.keyspace.programs.peek(key);
    if (code === undefined)
      this.out.command(null, ['FUNCTION', 'DELETE', key.slice(LIBRARY.length)]);
    else if (isString(code)) this.out.command(null, ['FUNCTION', 'LOAD', 'REPLACE', replyOf(code)]);
  }

  #forget(): void {
    this.#isReplaced = false;
    // Setting the length is slow, and most commands change one key.
    if (this.keys.length === 1) {
      this.keys.pop();
      this.#databases.pop();
    } else if (this.keys.length > 0) {
      this.keys = [];
      this.#databases = [];
    }
  }
}
