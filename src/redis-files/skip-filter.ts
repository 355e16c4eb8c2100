import type { CommandGroup } from '../commands/command.ts';
import { EXPECT_ABSENT } from '../commands/follow/expect-absent.ts';
import { type SkipChange, SkippedList, type Skips } from '../commands/follow/skipped.ts';
import type { SourceItem } from '../commands/follow/source-stream.ts';
import { type FollowState, followState, skipsUnsupported } from '../commands/follow/state.ts';
import { keyUses } from '../commands/key-positions.ts';
import { missingTypeWrittenBy } from '../commands/missing-types.ts';
import { type KeyInDb, keysOfCommand } from '../commands/slots/keys-of.ts';
import type { Keyspace } from '../keyspace/keyspace.ts';
import type { Args } from '../resp/args.ts';
import { type ErrorReply, isError } from '../resp/reply.ts';
import { quoted } from './problem.ts';
import { judgeIndexCommand } from './skipped-indexes.ts';
import { SourceError } from './source-protocol.ts';

/** What becomes of one command of the source. */
export type Verdict =
  | { readonly kind: 'keep' }
  /** These commands run in its place. */
  | { readonly kind: 'skip'; readonly instead: readonly (readonly string[])[] }
  | { readonly kind: 'halt'; readonly why: string };

type Run = SourceItem & { readonly kind: 'run' };

const KEEP: Verdict = { kind: 'keep' };

const DELETES = /^(del|unlink)$/;
const CHANGES_DEADLINE = /^(p?expire(at)?|persist)$/;
const CARRIES_VALUE = /^(rename|renamenx|copy|move)$/;
const NEEDS_FREE_NAME = /^(renamenx|msetnx|move)$/;
/** With these options, SET and MSETEX depend on the value that they replace. */
const NEEDS_OLD_VALUE = /^(xx|keepttl)$/i;

/** The missing types on which the source runs the commands of a type that balsa has. */
const SHARED_COMMANDS: ReadonlyMap<string, CommandGroup> = new Map([
  ['bitmap', 'bitmap'],
  ['expiring-set', 'set'],
  ['bloomfltr', 'bf'],
]);

/** A private copy of the list, for a link that continues from `state`. Undefined: nothing may be skipped. */
export function skippedAt(keyspace: Keyspace, state: FollowState): SkippedList | undefined {
  if (!skipsUnsupported(state)) return undefined;
  if (followState(keyspace)?.position?.offset !== state.position?.offset)
    throw new SourceError('writes of the last link were applied while this one connected');
  return SkippedList.of(keyspace).copy();
}

/**
 * Takes the writes on keys of missing types out of a source's commands, and keeps the list of those keys.
 * A write that would have to be skipped only in part halts the migration. So every key of the copy has the
 * value that it has at the source, and every other key of the source is on the list.
 */
export class SkipFilter {
  /** As of the last command that was judged, which is ahead of the dataset's list. */
  readonly #list: SkippedList;
  readonly #remedy: string;
  #ready = { writes: 0, changes: [] as SkipChange[] };
  /** Of the command or transaction that is not complete. */
  #open = { writes: 0, changes: [] as SkipChange[] };
  readonly #skippedKeys: Map<string, string> = new Map();
  readonly #writtenKeys: Map<string, string> = new Map();

  /** `remedy` ends the text of a halt. */
  constructor(list: SkippedList, remedy: string) {
    this.#list = list;
    this.#remedy = remedy;
  }

  /** `item` is what `args` parse to, and `db` is the selected database. */
  judge(args: Args, item: SourceItem | ErrorReply, db: number): Verdict {
    const type = missingTypeWrittenBy(args);
    if (type !== null) return this.#skipMissing(args, { db, key: args.string(1) }, type);
    const isIgnored = !isError(item) && item.kind === 'mark';
    const index = isIgnored ? null : judgeIndexCommand(args, isError(item), db);
    if (index !== null) this.#change(index.change);
    if (index?.instead) return this.#skip([], index.instead);
    if (isError(item)) return KEEP;
    if (item.kind === 'run') return this.#judgeKnown(item, db);
    return item.kind === 'exec' ? this.#judgeTransaction() : KEEP;
  }

  /** The commands so far are whole, and go into the next batch. */
  complete(): void {
    this.#ready.writes += this.#open.writes;
    for (const change of this.#open.changes) this.#ready.changes.push(change);
    this.#open = { writes: 0, changes: [] };
    this.#skippedKeys.clear();
    this.#writtenKeys.clear();
  }

  /** For the next batch; undefined: it has skipped nothing. */
  take(): Skips | undefined {
    const ready = this.#ready;
    this.#ready = { writes: 0, changes: [] };
    return ready.writes + ready.changes.length === 0 ? undefined : ready;
  }

  #skipMissing(args: Args, key: KeyInDb, type: string): Verdict {
    this.#add(key, type);
    // Only RESTORE can put such a value in place of an ordinary one.
    const replaces = /^restore/i.test(args.string(0));
    return this.#skip([key], replaces ? [['DEL', key.key]] : []);
  }

  #judgeKnown(item: Run, db: number): Verdict {
    const { command, source } = item;
    const { name } = command;
    if (this.#list.size > 0) this.#followDatabases(name, source, db);
    const keys = keysOfCommand(command, source, db);
    const first = keys.find((key) => this.#typeOf(key) !== undefined);
    // The source also deletes an expired key that a transaction has only read, so a deletion mixes nothing.
    if (DELETES.test(name))
      return this.#keep(keys.filter((key) => this.#typeOf(key) !== undefined));
    if (first === undefined) return this.#keep(keys);
    if (CARRIES_VALUE.test(name) && first === keys[0]) return this.#carry(item, keys, db);
    const isShared = keys.some(
      (key) => SHARED_COMMANDS.get(this.#typeOf(key) ?? '') === command.group,
    );
    const other = keys.find((key) => this.#typeOf(key) === undefined);
    if (other !== undefined && (isShared || this.#replacesListed(item, keys)))
      return this.#mixes(`the command ${name}`, first.key, other.key);
    if (isShared || CHANGES_DEADLINE.test(name)) return this.#skip(keys);
    const isSet = name === 'set' || name === 'msetex';
    if (isSet && hasOption(source, NEEDS_OLD_VALUE))
      return this.#halt(`the command ${name} depends on the skipped key ${quoted(first.key)}`);
    // The write has replaced the value, or the source has deleted it with its last element.
    return this.#keep(keys);
  }

  /** Any other use of a listed key has succeeded at the source, which proves that it was gone. */
  #replacesListed({ command, source }: Run, keys: readonly KeyInDb[]): boolean {
    const { name } = command;
    const replaces =
      name === 'copy' ? hasOption(source, /^replace$/i) : !NEEDS_FREE_NAME.test(name);
    const isListed = (i: number): boolean =>
      keys[i] !== undefined && this.#typeOf(keys[i]) !== undefined;
    return (
      replaces &&
      keyUses(command, source).some(({ spec }, i) => spec.access === 'OW' && isListed(i))
    );
  }

  #followDatabases(name: string, args: Args, db: number): void {
    if (name === 'flushall') this.#change({ kind: 'flush' });
    else if (name === 'flushdb') this.#change({ kind: 'flush', db });
    else if (name === 'swapdb')
      this.#change({ kind: 'swap', dbs: [Number(args.string(1)), Number(args.string(2))] });
  }

  /** A skipped value gets another name, which must not be that of a key in the copy. */
  #carry({ command }: Run, keys: readonly KeyInDb[], db: number): Verdict {
    const [from, to = from] = keys as [KeyInDb, KeyInDb?];
    const type = this.#typeOf(from) ?? '';
    if (command.name !== 'copy') this.#change({ kind: 'remove', db, name: from.key });
    this.#add(to, type);
    const problem = `the skipped key ${quoted(from.key)} replaces ${quoted(to.key)}. ${this.#remedy}`;
    const check = [EXPECT_ABSENT, to.key, problem];
    const select = (index: number): string[] => ['SELECT', String(index)];
    return this.#skip(keys, to.db === db ? [check] : [select(to.db), check, select(db)]);
  }

  #judgeTransaction(): Verdict {
    const [skipped] = this.#skippedKeys.values();
    if (skipped === undefined) return KEEP;
    for (const [id, key] of this.#writtenKeys)
      if (!this.#skippedKeys.has(id)) return this.#mixes('a transaction or script', skipped, key);
    return KEEP;
  }

  /** Those of the keys that are listed are gone at the source, or now have a type that balsa has. */
  #keep(keys: readonly KeyInDb[]): Verdict {
    for (const one of keys) {
      if (this.#typeOf(one) === undefined) this.#writtenKeys.set(idOf(one), one.key);
      else this.#change({ kind: 'remove', db: one.db, name: one.key });
    }
    return KEEP;
  }

  #skip(keys: readonly KeyInDb[], instead: readonly (readonly string[])[] = []): Verdict {
    this.#open.writes++;
    for (const one of keys) this.#skippedKeys.set(idOf(one), one.key);
    return { kind: 'skip', instead };
  }

  #mixes(what: string, skipped: string, other: string): Verdict {
    return this.#halt(`${what} mixes the skipped key ${quoted(skipped)} with ${quoted(other)}`);
  }

  #halt(why: string): Verdict {
    return { kind: 'halt', why: `${why}. ${this.#remedy}` };
  }

  #typeOf({ db, key }: KeyInDb): string | undefined {
    return this.#list.typeOf(db, key);
  }

  #add(one: KeyInDb, type: string): void {
    if (this.#typeOf(one) !== type) this.#change({ kind: 'add', db: one.db, name: one.key, type });
  }

  #change(change: SkipChange): void {
    this.#list.apply(change);
    this.#open.changes.push(change);
  }
}

function hasOption(args: Args, option: RegExp): boolean {
  return args
    .strings()
    .slice(3)
    .some((word) => option.test(word));
}

function idOf({ db, key }: KeyInDb): string {
  return `${db} ${key}`;
}
