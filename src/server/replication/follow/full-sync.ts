import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { FollowStep } from '../../../commands/follow/follow-entry.ts';
import type { Position } from '../../../commands/follow/state.ts';
import type { LoadSize } from '../../../commands/load/local-replication.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { Import } from '../../../redis-files/import.ts';
import { InputFile } from '../../../redis-files/input.ts';
import type { Routing } from '../../../redis-files/pieces.ts';
import { FileProblem } from '../../../redis-files/problem.ts';
import type { Shared } from '../../node/shared.ts';
import { feedIds } from '../cluster/cursor.ts';
import { whyTooLarge } from '../files/capacity.ts';
import { Overlap } from './overlap.ts';

const MAX_WARNINGS = 20;

export interface Proposed {
  readonly step: FollowStep;
  readonly bytes?: Buffer;
  /** Of a piece: the number of the group whose keys it has. */
  readonly group?: number;
}

/** A source's RDB file that has arrived, and the place in its stream that it stands for. */
export interface Received {
  readonly path: string;
  readonly id: string;
  readonly offset: number;
  readonly cursor: string | undefined;
  readonly routing: Routing;
  /** Where the dataset is now. */
  readonly before: Position | null;
  /** That position is from before the last REPLICAOF, so other data is to be expected. */
  readonly isNewSource: boolean;
  /** Whether the present copy may be kept beside so much new data. */
  readonly mayKeep: (size: LoadSize) => boolean;
  /** Throws unless the disk has room for a dataset of so many bytes. */
  readonly admit: (bytes: number) => void;
}

/**
 * The entries that replace the dataset with a source's file; null while that is still being checked.
 * Throws a {@link FileProblem}, or what `admit` throws, before the first.
 */
export function* fullSync(
  { world, settings, logger, config }: Pick<Shared, 'world' | 'settings' | 'logger' | 'config'>,
  keyspace: Keyspace,
  { path, id, offset, cursor, routing, before, isNewSource, mayKeep, admit }: Received,
): Generator<Proposed | null, void> {
  const file = new InputFile(world.files, path);
  try {
    let warnings = 0;
    const ids = feedIds({ id, cursor });
    const isOtherHistory = before !== null && !feedIds(before).some((one) => ids.includes(one));
    const overlap = isOtherHistory ? new Overlap(keyspace) : null;
    const source = new Import([file], {
      routing,
      databases: keyspace.count,
      level: keyspace.level,
      now: -1,
      scripts: world.scripts,
      skipsUnsupported: false,
      ignoresIndexes: !settings.replicaSearchIndexes,
      dropsTornTail: false,
      renames: config.renames,
      sawKey: overlap === null ? undefined : (db, key) => overlap.found(db, key),
      warn: (text) => {
        if (++warnings <= MAX_WARNINGS) logger.warning(text);
      },
    });
    const steps = source.check();
    let checked = steps.next();
    for (; checked.done !== true; checked = steps.next()) yield null;
    const { keys, sizes, streamDb } = checked.value;
    // As on a replica of Redis, maxmemory does not count.
    const limits = { ...settings, maxmemory: 0 };
    for (const size of sizes) {
      const why = whyTooLarge({ ...size, pieceBytes: 0 }, limits, world.process.limits);
      if (why !== null) throw new FileProblem(why);
    }
    if (overlap?.lacksMost === true && (keys === 0 || !isNewSource)) {
      const how =
        keys === 0 ? 'empty' : `with ${keys} keys and without most of the ${keyspace.size} here`;
      const why =
        `it has come back ${how}, as after an import or a restart without its files, and this copy is kept. ` +
        'REPLICAOF NO ONE FORCE takes writes; REPLICAOF with its address copies it all the same';
      yield { step: { kind: 'halt', why, forgets: true } };
      return;
    }
    admit(sizes[routing.definer ?? 0]?.bytes ?? 0);
    logger.notice(`Replacing the dataset with the source's ${keys} keys`);
    const hasCopy =
      keyspace.level >= FOURTH_LEVEL && (before !== null || keyspace.replaced.areKept);
    yield { step: { kind: 'begin', ...(hasCopy && sizes.every(mayKeep) && { keeps: true }) } };
    let pieces = 0;
    for (const { version, bytes, group } of source.pieces()) {
      yield { step: { kind: 'piece', number: pieces++, version }, bytes, group };
    }
    yield { step: { kind: 'loaded', pieces, position: { id, offset, db: streamDb, cursor } } };
  } finally {
    file.close();
  }
}
