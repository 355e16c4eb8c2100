import { assert } from '../../../base/assert.ts';
import type { DataCommand } from '../../../commands/command.ts';
import type { CommandTable } from '../../../commands/command-table.ts';
import type { Detail, KeyName, Terms } from '../../../commands/cross-group/format.ts';
import type { GivenStatistics } from '../../../commands/search/merge-parts.ts';
import { keysOfCommand } from '../../../commands/slots/keys-of.ts';
import type { ExecRequest, Watch } from '../../../commands/transactions/exec.ts';
import { isExec } from '../../../commands/transactions/exec.ts';
import { Args } from '../../../resp/args.ts';
import { isError, type Reply } from '../../../resp/reply.ts';
import { clientCommands } from '../../../server/observe/carried.ts';
import type { Answer, Flow } from '../../../slots/commit/calls.ts';

export type Word = string | Uint8Array;

/** One command of a transaction. */
export interface Operation {
  readonly db: number;
  readonly command: DataCommand;
  readonly args: Args;
  readonly keys: readonly KeyName[];
  /** See {@link Terms.checks}. Checks come first. */
  readonly isCheck?: boolean;
  /** An internal command for every group that has slots. */
  readonly isForAll?: boolean;
  /** Of a search with scores. `wanted`: it does not search, and its reply is the statistics. */
  readonly statistics?: GivenStatistics | 'wanted';
}

/** What must happen atomically. */
export interface Work {
  readonly operations: readonly Operation[];
  readonly watches?: readonly Watch[];
  /** The operations are those of pipelines. */
  readonly isBatch?: boolean;
  /** See {@link Terms.original}. Empty: the client sees nothing of it, so it needs no permission. */
  readonly original?: readonly string[];
}

/** The share of one group. */
export interface GroupPart {
  readonly isShared: boolean;
  readonly terms: Omit<Terms, 'isShared'>;
  readonly isBatch?: boolean | undefined;
  /** Of its lock. */
  readonly timeout?: number;
  /** For a read of this node's own: the milliseconds after which it goes on without the answer. */
  readonly answerTimeout?: number;
  /** Its lock only keeps writers off, and lets keys expire. */
  readonly letsExpire?: boolean;
  readonly watches: readonly Watch[];
  readonly steps: readonly { readonly db: number; readonly words: readonly Word[] | Args }[];
  /** Those of `terms.loans`, one after the other. */
  readonly values?: string;
}

export interface GroupAnswer extends Answer, Detail {
  readonly replies: readonly Reply[];
  /** The group, if this is the answer to a ping. */
  readonly pinged?: string | undefined;
}

export type Steps<Result> = Flow<Result, GroupPart, GroupAnswer>;

export function operation(
  table: CommandTable,
  db: number,
  words: Args | readonly Word[],
): Operation {
  const args = words instanceof Args ? words : Args.of(words);
  const command = table.resolveInternal(args);
  assert(!isError(command) && command.kind !== 'local', 'an operation is a dataset command');
  return { db, command, args, keys: keysOfCommand(command, args, db) };
}

/** Returns the work of a client's command, which for an EXEC is that of its steps. */
export function workOf(table: CommandTable, whole: Operation, request: unknown): Work {
  if (!isExec(whole.command.name)) return { operations: [whole] };
  const { watches, steps } = request as ExecRequest;
  const operations = clientCommands(whole.args).map((args, i) =>
    operation(table, steps[i]?.db ?? 0, args),
  );
  return { watches, operations };
}

/** A shorter argument is cheaper as a string than as a view. */
const MIN_VIEW_BYTES = 256;

/** The arguments from `from` up to, but without, `to`. */
export function wordsOf(args: Args, from = 0, to: number = args.count): Word[] {
  const words: Word[] = [];
  for (let i = from; i < to; i++)
    words.push(
      args.size(i) < MIN_VIEW_BYTES
        ? args.string(i)
        : args.buffer.subarray(args.start(i), args.end(i)),
    );
  return words;
}

/** A read that the client does not see. As it is, without steps, it is a ping. */
export const OWN_READ: GroupPart = {
  isShared: true,
  terms: { original: [] },
  watches: [],
  steps: [],
};
