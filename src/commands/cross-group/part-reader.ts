import type { Keyspace } from '../../keyspace/keyspace.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import type { Claim } from '../../slots/commit/lock-table.ts';
import type { CommandTable } from '../command-table.ts';
import { keysOfCommand } from '../slots/keys-of.ts';
import { ExecReader } from '../transactions/exec.ts';
import {
  decodeHead,
  type KeyName,
  nameOf,
  PART_HEAD,
  type PartHead,
  type PartRequest,
} from './format.ts';

const MALFORMED = new ErrorReply('ERR malformed part of a transaction');

export function readPart(table: CommandTable, given: Args): PartRequest | ErrorReply {
  const args = given.copy();
  const head = decodeHead(args.string(1));
  if (head === null) return MALFORMED;
  const words = args.rest(PART_HEAD);
  const request = new ExecReader(table, words, { allowsInternal: true }).read();
  if (isError(request)) return request;
  const steps = request.steps.map((step) => {
    const source = new Args();
    words.part(step.source as number, step.words, source);
    const { db, command, request, bytes } = step;
    return { db, command, request, words: step.words, bytes, source };
  });
  return {
    head,
    watches: request.watches,
    steps,
    args,
    keys: ownKeys(head, request.watches, steps),
  };
}

function ownKeys(
  head: PartHead,
  watches: readonly KeyName[],
  steps: PartRequest['steps'],
): KeyName[] {
  const keys = watches.concat(head.keys ?? []);
  for (const { command, source, db } of steps)
    for (const key of keysOfCommand(command, source, db)) keys.push(key);
  if (head.loans === undefined) return keys;
  const lent = new Set(head.loans.flatMap((loan) => loan.keys.map(nameOf)));
  return keys.filter((key) => !lent.has(nameOf(key)));
}

/** A key of a database that does not exist has none: its command fails. */
export function slotsOfPart({ slots, count }: Keyspace, { keys }: PartRequest): number[] {
  const found: number[] = [];
  if (slots !== null)
    for (const { db, key } of keys) if (db < count) found.push(slots.slotOf(db, key));
  return found.length > 1 ? [...new Set(found)] : found;
}

export function claimOf({ ranges, isShared }: PartHead, slots: readonly number[]): Claim {
  return { slots: ranges === undefined ? slots : 'all', isShared };
}

/** The client's commands that a part stands for. */
export function commandsOfPart(table: CommandTable, args: Args): Args[] {
  const part = readPart(table, args);
  if (isError(part)) return [];
  const { original } = part.head;
  if (original === undefined) return part.steps.map(({ source }) => source);
  return original.length === 0 ? [] : [Args.of(original)];
}

export function keysRead(steps: PartRequest['steps']): KeyName[] {
  return steps.flatMap(({ command, source, db }) =>
    command.kind === 'read' ? keysOfCommand(command, source, db) : [],
  );
}
