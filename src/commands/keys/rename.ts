import type { Database } from '../../keyspace/database.ts';
import type { Args } from '../../resp/args.ts';
import { OK, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { NO_SUCH_KEY } from '../errors.ts';
import { verbatim } from '../feed/key-effects.ts';
import { moveKey } from './move-key.ts';

interface RenameRequest {
  readonly from: string;
  readonly to: string;
}

function parseRename(args: Args): RenameRequest {
  return { from: args.string(1), to: args.string(2) };
}

function runRename(context: RunContext, request: RenameRequest): Reply {
  const { db } = context;
  const { from, to } = request;
  if (db.lookupWrite(from) === undefined) return NO_SUCH_KEY;
  if (from !== to) moveTo(db, request);
  return OK;
}

function runRenamenx(context: RunContext, request: RenameRequest): Reply {
  const { db } = context;
  const { from, to } = request;
  if (db.lookupWrite(from) === undefined) return NO_SUCH_KEY;
  if (db.lookupWrite(to) !== undefined) return 0;
  moveTo(db, request);
  return 1;
}

/** Moves the key, which exists. */
function moveTo(db: Database, { from, to }: RenameRequest): void {
  moveKey({ db, key: from }, { db, key: to });
  db.tell(from, 'rename_from');
  db.tell(to, 'rename_to');
}

export const rename: DataCommand = dataCommand<RenameRequest>({
  name: 'rename',
  kind: 'write',
  arity: 3,
  flags: ['write'],
  keys: [
    { first: 1, last: 1, step: 1, access: 'RW', effects: ['access', 'delete'] },
    { first: 2, last: 2, step: 1, access: 'OW', effects: ['update'] },
  ],
  group: 'generic',
  since: '1.0.0',
  summary: 'Renames a key, replacing any key of the new name.',
  complexity: 'O(1)',
  syntax: 'key newkey',
  event: null,
  effect: verbatim,
  parse: parseRename,
  run: runRename,
});

export const renamenx: DataCommand = dataCommand<RenameRequest>({
  name: 'renamenx',
  kind: 'write',
  arity: 3,
  flags: ['write', 'fast'],
  keys: [
    { first: 1, last: 1, step: 1, access: 'RW', effects: ['access', 'delete'] },
    { first: 2, last: 2, step: 1, access: 'OW', effects: ['insert'] },
  ],
  group: 'generic',
  since: '1.0.0',
  summary: 'Renames a key unless the new name exists.',
  complexity: 'O(1)',
  syntax: 'key newkey',
  event: null,
  effect: verbatim,
  parse: parseRename,
  run: runRenamenx,
});
