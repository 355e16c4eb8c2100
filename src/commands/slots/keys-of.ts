import type { Args } from '../../resp/args.ts';
import type { Command } from '../command.ts';
import { getKeys } from '../key-positions.ts';

export interface KeyInDb {
  readonly db: number;
  readonly key: string;
}

export function namesDatabase({ name }: Command): boolean {
  return name === 'move' || name === 'copy';
}

/** A command's keys, with the targets of MOVE and COPY in their own database, which may not exist. */
export function keysOfCommand(command: Command, args: Args, db: number): KeyInDb[] {
  const keys = getKeys(command, args).map((i) => ({ db, key: args.string(i) }));
  if (command.kind !== 'write' || !namesDatabase(command)) return keys;
  const request = command.parse(args) as { readonly database?: number };
  const target = request.database ?? -1;
  if (target < 0 || target === db) return keys;
  return [keys[0] as KeyInDb, { db: target, key: (keys.at(-1) as KeyInDb).key }];
}
