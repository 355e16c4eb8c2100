import type { UnixMs } from '../../../../base/ids.ts';
import { type KeyName, nameOf } from '../../../../commands/cross-group/format.ts';
import { encodeKeys, storeKeys } from '../../../../commands/cross-group/loans.ts';
import { runSourceItems, type SourceItem } from '../../../../commands/follow/source-stream.ts';
import { keyPatterns, keysOfPatterns, sort } from '../../../../commands/keys/sort.ts';
import { keysOfCommand } from '../../../../commands/slots/keys-of.ts';
import type { Scratch } from '../../../../redis-files/scratch.ts';
import type { Args } from '../../../../resp/args.ts';
import { encodeArgs, encodeCommand } from '../../../../resp/command-encoder.ts';
import { NO_SLOT } from '../../../../slots/key-slot.ts';
import { rangeAt } from '../../../../slots/ranges.ts';
import type { SlotView } from '../../../../slots/slot-view.ts';
import { holdersOf } from '../../../sharding/cross-group/plan.ts';

/** Commands that do the same key by key: the one for a single key, and its words besides the name. */
const SPLIT: ReadonlyMap<string, readonly [name: string, words: number]> = new Map([
  ['mset', ['SET', 2]],
  ['msetnx', ['SET', 2]],
  ['del', ['DEL', 1]],
  ['unlink', ['DEL', 1]],
]);

type Run = SourceItem & { readonly kind: 'run' };

/** What running the commands on the joint keys has shown. */
export type Results =
  /** The changed keys of each group. */
  | { readonly kind: 'done'; readonly keys: ReadonlyMap<string, Buffer> }
  /** A SORT reads these keys too, so the commands must be divided again. */
  | { readonly kind: 'missing'; readonly keys: readonly string[] }
  | { readonly kind: 'failed'; readonly why: string };

const SCRIPT = 'it has sent a script and not its effects. Set lua-replicate-commands yes there';

/** Divides a source's commands among the groups of a standby. */
export class Division {
  /** By group: its commands in RESP. */
  readonly shares: Map<string, Buffer[]>;
  /** Why the commands cannot be applied; null: they can. */
  obstacle: string | null = null;
  readonly #view: SlotView;
  readonly #db: number;
  /** The names of the keys that a command uses together with a key of another group. */
  readonly #joint: Set<string> = new Set();
  readonly #databases: Set<number> = new Set();
  /** The commands that may change those keys. */
  readonly #together: SourceItem[] = [];

  /** `db` is selected before the first item. `named`: the keys that patterns of SORT are known to name. */
  constructor(
    view: SlotView,
    items: readonly SourceItem[],
    db: number,
    named: Iterable<string> = [],
  ) {
    this.#view = view;
    this.#db = db;
    this.shares = new Map(holdersOf(view).map((group) => [group, []]));
    let selected = db;
    const keys = items.map((item) => {
      if (item.kind === 'select') selected = item.db;
      return item.kind === 'run' ? keysOfCommand(item.command, item.source, selected) : [];
    });
    const ties = (item?: SourceItem): boolean =>
      item?.kind === 'run' && !SPLIT.has(item.command.name);
    const tied = keys.filter((some, i) => some.length > 1 && ties(items[i]));
    const sorts = items.flatMap((item, i) =>
      hasPatterns(item) ? [{ item, keys: keys[i] ?? [] }] : [],
    );
    const isSpread =
      tied.some((some) => this.#spansGroups(some)) ||
      sorts.some(({ item, keys }) => !this.#hasOwnPatterns(item, keys));
    // Any joint key may be one that a pattern names, so all SORTs with patterns then run with those.
    if (isSpread)
      this.#findJoint(tied, [...sorts.flatMap((one) => one.keys.map(({ key }) => key)), ...named]);
    for (const [i, item] of items.entries()) {
      if (item.kind === 'select') this.#toAll(item, encodeCommand(['SELECT', String(item.db)]));
      else if (item.kind === 'run') this.#place(item, keys[i] ?? []);
    }
  }

  /** The keys whose values {@link results} needs. SWAPDB may give a name any of the databases. */
  get jointKeys(): KeyName[] {
    return [...this.#databases].flatMap((db) => [...this.#joint].map((key) => ({ db, key })));
  }

  /** Runs the commands on the joint keys. */
  results(scratch: Scratch, values: readonly Buffer[], now: UnixMs): Results {
    const { keyspace } = scratch;
    const changed = new Set<string>();
    let isReplaced = false;
    scratch.begin(0, now);
    for (const bytes of values) storeKeys(keyspace, bytes);
    keyspace.observer = {
      changed: (db, key) => changed.add(nameOf({ db, key })),
      replaced: () => {
        isReplaced = true;
      },
    };
    const failure = this.#runTogether(scratch);
    if (failure !== null) return failure;
    const keys = this.jointKeys.filter((key) => isReplaced || changed.has(nameOf(key)));
    const of = (group: string): KeyName[] => keys.filter((key) => this.#groupOf(key) === group);
    const byGroup = [...this.shares.keys()].map(
      (group) => [group, encodeKeys(keyspace, of(group))] as const,
    );
    return { kind: 'done', keys: new Map(byGroup) };
  }

  /** It goes on after a missing key, to find the others. Null: the results are right. */
  #runTogether(scratch: Scratch): Results | null {
    const missing = new Set<string>();
    let db = this.#db;
    for (const item of this.#together) {
      const named = hasPatterns(item)
        ? keysOfPatterns(scratch.keyspace.database(db), item.request)
        : [];
      for (const key of named) if (!this.#joint.has(key)) missing.add(key);
      const outcome = runSourceItems(scratch, [item], db);
      if (typeof outcome === 'number') db = outcome;
      else if (missing.size === 0) return { kind: 'failed', why: outcome };
    }
    return missing.size === 0 ? null : { kind: 'missing', keys: [...missing] };
  }

  #spansGroups(keys: readonly KeyName[]): boolean {
    return new Set(keys.map((key) => this.#groupOf(key))).size > 1;
  }

  /** Whether a hash tag or a placement rule keeps all that its patterns name in the slot of its key. */
  #hasOwnPatterns({ request }: Run, [first]: readonly KeyName[]): boolean {
    if (first === undefined) return false;
    const slot = this.#view.slotOf(first.db, first.key);
    return keyPatterns(request).every(
      ({ prefix }) => this.#view.slotOfAll(first.db, prefix) === slot,
    );
  }

  #groupOf({ db, key }: KeyName): string {
    return rangeAt(this.#view.state.ranges, this.#view.slotOf(db, key))?.group ?? '';
  }

  /**
   * A command that shares a key with one across groups must run in the same place. `given` are joint
   * anyway.
   */
  #findJoint(commands: readonly (readonly KeyName[])[], given: readonly string[]): void {
    for (const key of given) this.#joint.add(key);
    const byKey = new Map<string, (readonly KeyName[])[]>();
    const found = new Set<readonly KeyName[]>();
    for (const keys of commands) {
      if (this.#spansGroups(keys) || keys.some(({ key }) => this.#joint.has(key))) found.add(keys);
      for (const { key } of keys) {
        const users = byKey.get(key);
        if (users === undefined) byKey.set(key, [keys]);
        else users.push(keys);
      }
    }
    for (const keys of found) {
      for (const { key } of keys.filter((one) => !this.#joint.has(one.key))) {
        this.#joint.add(key);
        for (const other of byKey.get(key) ?? []) found.add(other);
      }
    }
  }

  #place(item: Run, keys: readonly KeyName[]): void {
    const { command, source } = item;
    if (command.runsOthers === true) this.obstacle = SCRIPT;
    const [first] = keys;
    if (command.name === 'swapdb') this.#noteSwap(source);
    if (command.name === 'swapdb' || command.emptiesDatabases === true) {
      this.#toAll(item, encodeArgs(source));
      return;
    }
    const isJoint = keys.some(({ key }) => this.#joint.has(key));
    const split = SPLIT.get(command.name);
    if (isJoint) {
      this.#together.push(item);
      for (const { db } of keys) this.#databases.add(db);
    }
    // The groups share the functions and indexes of the head.
    if (first === undefined) this.shares.get(this.#view.state.self)?.push(encodeArgs(source));
    else if (split !== undefined) this.#split(source, keys, split);
    else if (!isJoint) this.shares.get(this.#groupOf(first))?.push(encodeArgs(source));
  }

  #split(args: Args, keys: readonly KeyName[], [name, count]: readonly [string, number]): void {
    for (const [i, key] of keys.entries()) {
      if (this.#joint.has(key.key)) continue;
      const words = Array.from({ length: count }, (_, word) => args.bytes(1 + i * count + word));
      this.shares.get(this.#groupOf(key))?.push(encodeCommand([name, ...words]));
    }
  }

  #toAll(item: SourceItem, bytes: Buffer): void {
    this.#together.push(item);
    for (const share of this.shares.values()) share.push(bytes);
  }

  #noteSwap(args: Args): void {
    const pair = [1, 2].map((i) => Number(args.string(i)));
    const [a, b] = pair.map((db) => this.#view.rules?.slotOfDatabase(db) ?? NO_SLOT);
    for (const db of pair) this.#databases.add(db);
    if (a !== b)
      this.obstacle = `it has swapped the databases ${pair.join(' and ')}, which placement rules keep apart here`;
  }
}

function hasPatterns(item: SourceItem): item is Run {
  return (
    item.kind === 'run' && item.command.name === sort.name && keyPatterns(item.request).length > 0
  );
}
