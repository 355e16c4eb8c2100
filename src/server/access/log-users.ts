import { payloadStart, recordKind } from '../../../raftlog/index.ts';
import { Prng } from '../../base/prng.ts';
import { localBudget } from '../../budget/budget.ts';
import { USER_COMMAND } from '../../commands/acl/internal-users.ts';
import { keepRights } from '../../commands/acl/kept-rights.ts';
import { copyUsers } from '../../commands/acl/stored-users.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { DEFINITIONS, mergeUsers } from '../../commands/definitions/merge.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { ENTRY_COMMAND, ENTRY_LEVEL, TIME_BYTES, unpackLevel } from '../../replica/entry.ts';
import { EntryHeader } from '../../replica/entry-header.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { parseCommand } from '../../resp/command-parser.ts';
import { isError } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';

const SLICE_MS = 10;
/** Entries between two looks at the clock. */
const SLICE_ENTRIES = 256;

/**
 * The users as of the end of a node's log. A restarted node applies nothing until a leader says what
 * is committed, so this runs the entries about users on a copy.
 */
export class LogUsers {
  readonly #replica: Replica;
  readonly #table: CommandTable;
  readonly #args: Args = new Args();
  readonly #header: EntryHeader = new EntryHeader();
  #copy: Keyspace;
  /** The last entry that the copy reflects. */
  #index: number;

  constructor(replica: Replica, table: CommandTable) {
    this.#replica = replica;
    this.#table = table;
    this.#copy = copyUsers(replica.keyspace);
    this.#index = replica.applied;
  }

  /** Reads a slice of the log. Null: there is more. Not while a snapshot is loading. */
  read(clock: World['clock']): Keyspace | null {
    const { applied, keyspace, raft, store } = this.#replica;
    if (applied > this.#index) {
      this.#copy = copyUsers(keyspace);
      this.#index = applied;
    }
    // The store follows the core only at the end of a turn, and the dataset follows a snapshot later.
    if (store.last !== raft.last || this.#index + 1 < store.log.firstIndex) return null;
    const deadline = clock.monotonic() + SLICE_MS;
    while (this.#index < raft.last) {
      if (clock.monotonic() > deadline) return null;
      const last = Math.min(raft.last, this.#index + SLICE_ENTRIES);
      const isRead = store.visit(this.#index + 1, last, (_, buffer, start, end) =>
        this.#entry(buffer, start, end),
      );
      if (!isRead) return null;
      this.#index = last;
    }
    return this.#copy;
  }

  #entry(buffer: Buffer, start: number, end: number): void {
    const [keyspace, args] = [this.#copy, this.#args];
    const kind = recordKind(buffer, start);
    const payload = payloadStart(start);
    if (kind === ENTRY_LEVEL) {
      const before = keyspace.level;
      keyspace.raiseLevel(unpackLevel(buffer.subarray(payload + TIME_BYTES, end)));
      keepRights(keyspace, before, this.#table);
    }
    if (kind !== ENTRY_COMMAND) return;
    if (parseCommand(buffer, this.#header.read(buffer, payload), end, args) !== end) return;
    const command = this.#table.resolveInternal(args);
    if (isError(command) || command.kind !== 'write') return;
    if (command.name === DEFINITIONS) mergeUsers(keyspace, args);
    if (!command.name.startsWith(USER_COMMAND)) return;
    const request = command.parse(args);
    if (isError(request)) return;
    const context = {
      keyspace,
      db: keyspace.database(0),
      now: keyspace.clock,
      index: this.#replica.applied,
      isAnswered: false,
      budget: localBudget(),
      random: () => new Prng(0, 0),
    };
    command.run(context, request);
  }
}
