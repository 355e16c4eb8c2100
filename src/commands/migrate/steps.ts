/**
 * The two halves of MIGRATE, from feature level 2 on. Nothing is locked between them: the second deletes
 * only keys that are still what the first has read.
 */

import { sha1 } from '../../base/sha1.ts';
import { typeName } from '../../keyspace/value.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { readStrings } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { results } from '../feed/key-effects.ts';
import { dump } from '../keys/dump.ts';
import { withEpoch, withoutEpoch } from '../slots/versions.ts';

export const READ_MIGRANTS = 'raft.migrate-read';
export const DELETE_MIGRANTS = 'raft.migrate-delete';
/** In the programs: written whenever a MIGRATE deletes keys. Its version is called the mark. */
const LAST_MIGRATION = 'migrate:last';

/**
 * - `done`: the key was deleted now, or perhaps by another MIGRATE.
 * - `changed`: it stays, and the target's copy is out of date.
 * - `gone`: a client has deleted it, or it has expired.
 */
export type Fate = 'done' | 'changed' | 'gone';

const COMMON = {
  group: 'raft',
  since: '0.2.0',
  complexity: 'O(N) with N bytes of the values',
} as const;

function markOf({ keyspace }: RunContext): number {
  return Math.max(0, keyspace.programs.version(LAST_MIGRATION));
}

/** Consumer groups change a stream without changing its version, so its payload is compared too. */
function fingerprint(context: RunContext, key: string, known?: Reply): string {
  const value = context.db.peek(key);
  if (value === undefined || typeName(value) !== 'stream') return '';
  const payload = known ?? dump.run(context, key);
  return payload instanceof Uint8Array ? sha1(Buffer.from(payload).latin1Slice()) : '';
}

/** Returns the mark, then for each key that exists: name, version, fingerprint, time to live, payload. */
const read = dataCommand<readonly string[]>({
  ...COMMON,
  name: READ_MIGRANTS,
  kind: 'read',
  arity: -2,
  flags: ['readonly'],
  keys: [{ first: 1, last: -1, step: 1, access: 'RO' }],
  summary: 'Serializes keys for MIGRATE.',
  syntax: 'key [key ...]',
  parse: (args) => readStrings(args, 1),
  run(context, keys): Reply {
    const { keyspace, db, now } = context;
    const found: Reply[] = [markOf(context)];
    for (const key of keys) {
      const payload = dump.run(context, key);
      if (isError(payload)) return payload;
      if (payload === null) continue;
      const deadline = db.deadline(key);
      const ttl = deadline === undefined ? 0 : Math.max(1, Math.ceil(deadline - now));
      const version = withEpoch(keyspace, db.index, key, db.version(key));
      found.push([key, String(version), fingerprint(context, key, payload), String(ttl), payload]);
    }
    return found;
  },
});

/** Returns the new mark, then the {@link Fate} of each key. */
const remove = dataCommand<readonly string[]>({
  ...COMMON,
  name: DELETE_MIGRANTS,
  kind: 'write',
  arity: -5,
  flags: ['write'],
  keys: [{ first: 2, last: -1, step: 3, access: 'RM' }],
  summary: 'Deletes the keys that MIGRATE has sent, unless they have changed.',
  syntax: 'mark key version fingerprint [key version fingerprint ...]',
  effect: results,
  parse: (args) =>
    args.count % 3 === 2 ? readStrings(args, 1) : new ErrorReply('ERR malformed command'),
  run(context, [mark, ...words]): Reply {
    const { keyspace, db } = context;
    // Otherwise a missing key may be at the target, where it must not be deleted.
    const isOnlyMigration = markOf(context) === Number(mark);
    const fates: Fate[] = [];
    const unchanged: string[] = [];
    for (let i = 0; i < words.length; i += 3) {
      const key = words[i] as string;
      const version = withoutEpoch(keyspace, db.index, key, Number(words[i + 1]));
      if (!db.has(key)) fates.push(isOnlyMigration && version !== null ? 'gone' : 'done');
      else if (
        version !== null &&
        db.isUnchanged(key, version) &&
        fingerprint(context, key) === words[i + 2]
      ) {
        unchanged.push(key);
        fates.push('done');
      } else fates.push('changed');
    }
    for (const key of unchanged) if (db.delete(key)) db.tell(key, 'del');
    if (unchanged.length > 0) keyspace.programs.set(LAST_MIGRATION, 'yes', 0);
    return [markOf(context), ...fates];
  },
});

export const migrateSteps: readonly DataCommand[] = [read, remove];
