import { asLogIndex, asUnixMs, type UnixMs } from '../../src/base/ids.ts';
import { Prng } from '../../src/base/prng.ts';
import { Budget, Overspent, refusalOf } from '../../src/budget/budget.ts';
import { arityError, CommandTable } from '../../src/commands/command-table.ts';
import { dataCommands } from '../../src/commands/data-commands.ts';
import { internalCommands } from '../../src/commands/internal-commands.ts';
import { digest } from '../../src/keyspace/digest.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import type { RecordPlace } from '../../src/keyspace/snapshot/writing.ts';
import { SnapshotLoading } from '../../src/keyspace/snapshot-loading.ts';
import { Args } from '../../src/resp/args.ts';
import { isError, type Reply, WaitReply } from '../../src/resp/reply.ts';

const table = new CommandTable(dataCommands, internalCommands);

export interface Limits {
  readonly steps: number;
  readonly bytes: number;
}

/** Reports what was spent, and stops where a test wants it to. */
export class Meter extends Budget {
  steps = 0;
  bytes = 0;
  readonly #limits: Limits;

  constructor(limits: Limits) {
    super();
    this.#limits = limits;
  }

  override spendSteps(count: number): void {
    this.steps += count;
    if (this.steps > this.#limits.steps) throw new Overspent('no steps are left');
    super.spendSteps(count);
  }

  override oweSteps(count: number): void {
    this.steps += count;
    super.oweSteps(count);
  }

  override spendBytes(count: number): void {
    this.bytes += count;
    if (this.bytes > this.#limits.bytes) throw new Overspent('no bytes are left');
    super.spendBytes(count);
  }
}

export interface Outcome {
  readonly reply: Reply;
  readonly isRefused: boolean;
  /** What must be the same on every node. */
  readonly spent: string;
}

/** A keyspace that is now and then reloaded from its snapshot, like that of a restarted node. */
export class Twin {
  keyspace: Keyspace = new Keyspace();
  #now: UnixMs = asUnixMs(1_700_000_000_000);
  #index = 0;
  readonly #records: Map<string, { readonly place: RecordPlace; readonly payload: Buffer }> =
    new Map();

  run(words: readonly string[], limits: Limits): Outcome | null {
    const args = Args.of(words);
    const command = table.resolveInternal(args);
    if (isError(command) || command.kind === 'local' || arityError(command, args) !== null) {
      return null;
    }
    const request = command.parse(args);
    if (isError(request)) return null;
    this.#now = asUnixMs(this.#now + 1);
    this.keyspace.advance(this.#now, asLogIndex(++this.#index));
    const budget = new Meter(limits);
    const random = new Prng(0, this.#index);
    const context = {
      keyspace: this.keyspace,
      db: this.keyspace.database(0),
      now: this.keyspace.clock,
      random: () => random,
      budget,
      isAnswered: true,
    };
    let reply: Reply;
    let isRefused = false;
    try {
      reply = command.run(context, request);
      if (reply instanceof WaitReply) reply = 'waits';
    } catch (error) {
      reply = refusalOf(error);
      isRefused = true;
    }
    return { reply, isRefused, spent: `${budget.steps} steps, ${budget.bytes} bytes` };
  }

  get digest(): string {
    return digest(this.keyspace);
  }

  /** Writes a snapshot, and continues from it. */
  restart(): void {
    const put = (place: RecordPlace, payload: Buffer): number => {
      this.#records.set(`${place.id}/${place.part}`, { place, payload: Buffer.from(payload) });
      return payload.length;
    };
    const { writing, state } = this.keyspace.beginSnapshot({
      put,
      tombstone: ({ id, part }) => {
        this.#records.delete(`${id}/${part}`);
      },
    });
    while (!writing.step(() => false));
    for (const { id, part, snapshot } of writing.commit()) {
      if (this.#records.get(`${id}/${part}`)?.place.snapshot === snapshot) {
        this.#records.delete(`${id}/${part}`);
      }
    }
    const { nextId, totals } = this.keyspace.changes;
    const keyspace = new Keyspace();
    const loading = new SnapshotLoading(keyspace, state, {
      snapshot: writing.snapshot,
      nextId,
      totals,
    });
    const isKeys = (id: number): number => (loading.keyIds.includes(id) ? 0 : 1);
    const records = [...this.#records.values()].sort(
      ({ place: a }, { place: b }) => isKeys(a.id) - isKeys(b.id) || a.id - b.id || a.part - b.part,
    );
    for (const { place, payload } of records) loading.record(place, payload.length, payload);
    loading.finish();
    this.keyspace = keyspace;
  }
}
