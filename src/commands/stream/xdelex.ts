import { deleteReferenced } from '../../keyspace/stream/references.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { deletion } from '../feed/stream-effects.ts';
import { findStream, noteGroupChange, noteRemoval } from './lookup.ts';
import { type Deletion, readDeletion } from './references.ts';

/** What became of each entry, as numbers in the reply. */
const OUTCOMES = { deleted: 1, missing: -1, referenced: 2 } as const;

export interface DeleteRequest extends Deletion {
  readonly key: string;
  /** Entries are first acknowledged in this group; null: XDELEX. */
  readonly group: string | null;
}

function parseDelete(args: Args, group: string | null): DeleteRequest | ErrorReply {
  const deletion = readDeletion(args, group === null ? 2 : 3);
  if (isError(deletion)) return deletion;
  const { ids, references } = deletion;
  return { key: args.string(1), group, ids, references };
}

function runDelete(context: RunContext, request: DeleteRequest): Reply {
  const { db, budget } = context;
  const { key, ids, references } = request;
  const stream = findStream(db, key);
  if (isError(stream)) return stream;
  const group = request.group === null ? null : stream?.group(request.group);
  if (stream === undefined || group === undefined) return ids.map(() => OUTCOMES.missing);
  budget.find(ids.length * (1 + stream.groups.length));
  let deleted = 0;
  let acknowledged = 0;
  const outcomes = ids.map((id) => {
    // Only what the group had received can be acknowledged, and only that is deleted.
    if (group?.acknowledge(id) === false) return OUTCOMES.missing;
    acknowledged++;
    const outcome = deleteReferenced(stream, id, references);
    if (outcome === 'deleted') deleted++;
    // For XACKDEL, a pending entry that was deleted earlier is a success too.
    return outcome === 'missing' && group !== null ? OUTCOMES.deleted : OUTCOMES[outcome];
  });
  if (deleted > 0) noteRemoval(context, key, deleted);
  else if (acknowledged > 0) noteGroupChange(context, key);
  if (deleted > 0) db.tell(key, 'xdel');
  return outcomes;
}

export const xdelex: DataCommand = dataCommand<DeleteRequest>({
  name: 'xdelex',
  kind: 'write',
  arity: -5,
  flags: ['write', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['delete'] }],
  group: 'stream',
  since: '8.2.0',
  summary: 'Deletes stream entries, with a policy for references from consumer groups.',
  complexity: 'O(N) for each id, with N groups',
  syntax: 'key [KEEPREF | DELREF | ACKED] IDS <numids id [id ...]>',
  event: null,
  effect: deletion,
  parse: (args) => parseDelete(args, null),
  run: runDelete,
});

export const xackdel: DataCommand = dataCommand<DeleteRequest>({
  name: 'xackdel',
  kind: 'write',
  arity: -6,
  flags: ['write', 'fast'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['update', 'delete'] }],
  group: 'stream',
  since: '8.2.0',
  summary: 'Acknowledges entries that a group has delivered, and deletes them from the stream.',
  complexity: 'O(N) for each id, with N groups',
  syntax: 'key group [KEEPREF | DELREF | ACKED] IDS <numids id [id ...]>',
  event: null,
  effect: deletion,
  parse: (args) => parseDelete(args, args.string(2)),
  run: runDelete,
});
