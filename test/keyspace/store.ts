import { asLogIndex, asUnixMs } from '../../src/base/ids.ts';
import { Prng } from '../../src/base/prng.ts';
import { Budget, refusalOf } from '../../src/budget/budget.ts';
import { arityError } from '../../src/commands/command-table.ts';
import { beginEntry } from '../../src/commands/entry-budget.ts';
import { wholeTable } from '../../src/commands/whole-table.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import type { RecordPlace } from '../../src/keyspace/snapshot/writing.ts';
import { SnapshotLoading } from '../../src/keyspace/snapshot-loading.ts';
import { Args } from '../../src/resp/args.ts';
import { isError, type Reply } from '../../src/resp/reply.ts';
import { sharedScripts } from '../../src/world/lua-scripts.ts';

const table = wholeTable(sharedScripts);

/** A keyspace with its snapshot, where the test says when an entry begins and a snapshot ends. */
export class Store {
  keyspace: Keyspace = new Keyspace();
  readonly budget: Budget = new Budget();
  readonly #random: Prng = new Prng(1, 2);
  readonly #records: Map<string, RecordPlace & { readonly payload: Buffer }> = new Map();
  #index = 0;

  constructor() {
    this.advance();
  }

  /** Begins an entry, 10 ms after the last one. */
  advance(): void {
    this.#index++;
    this.keyspace.advance(asUnixMs(1_700_000_000_000 + 10 * this.#index), asLogIndex(this.#index));
  }

  run(words: readonly (string | Uint8Array)[]): Reply {
    const args = Args.of(words);
    const command = table.resolveInternal(args);
    if (isError(command)) return command;
    if (command.kind === 'local') return null;
    const request = arityError(command, args) ?? command.parse(args);
    if (isError(request)) return request;
    const { keyspace, budget } = this;
    const context = { keyspace, budget, db: keyspace.database(0), now: keyspace.clock };
    beginEntry(budget, keyspace);
    try {
      return command.run({ ...context, random: () => this.#random, isAnswered: true }, request);
    } catch (error) {
      return refusalOf(error);
    }
  }

  /** Runs the commands as one transaction. */
  exec(commands: readonly (readonly string[])[]): Reply {
    return this.run([
      'raft.exec',
      '0',
      ...commands.flatMap((words) => ['0', String(words.length), ...words]),
    ]);
  }

  /** Does the first `steps` of a snapshot. The function returned finishes it, and loads it. */
  beginSnapshot(steps: number): () => Keyspace {
    const records = this.#records;
    const { writing, state } = this.keyspace.beginSnapshot({
      put: (place, payload) => {
        records.set(nameOf(place), { ...place, payload: Buffer.from(payload) });
        return payload.length;
      },
      tombstone: (place) => records.delete(nameOf(place)),
    });
    let left = steps;
    writing.step(() => left-- === 0);
    return () => {
      writing.step(() => false);
      for (const place of writing.commit()) records.delete(nameOf(place));
      const { nextId, totals } = this.keyspace.changes;
      const keyspace = new Keyspace();
      this.#load(
        new SnapshotLoading(keyspace, state, { snapshot: writing.snapshot, nextId, totals }),
      );
      return keyspace;
    };
  }

  restart(): void {
    this.keyspace = this.beginSnapshot(0)();
  }

  #load(loading: SnapshotLoading): void {
    const rank = ({ id }: RecordPlace): number => (loading.keyIds.includes(id) ? 0 : 1);
    const records = [...this.#records.values()];
    records.sort((a, b) => rank(a) - rank(b) || a.id - b.id || a.part - b.part);
    for (const record of records) loading.record(record, record.payload.length, record.payload);
    loading.finish();
  }
}

function nameOf({ id, part, snapshot }: RecordPlace): string {
  return `${id}/${part}/${snapshot}`;
}
