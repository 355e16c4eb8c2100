import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import { sharedLevel } from '../../../commands/definitions/older-groups.ts';
import { provesHistory, type Relation } from '../../../commands/feed/ancestry.ts';
import type { Coverage } from '../../../commands/feed/local-replicas.ts';
import type { FollowStep } from '../../../commands/follow/follow-entry.ts';
import type { SkippedList } from '../../../commands/follow/skipped.ts';
import { copiedFrom, type FollowState } from '../../../commands/follow/state.ts';
import type { LoadSize } from '../../../commands/load/local-replication.ts';
import { Import, type ImportSetup } from '../../../redis-files/import.ts';
import { InputFile } from '../../../redis-files/input.ts';
import type { Routing } from '../../../redis-files/pieces.ts';
import { FileProblem, quoted } from '../../../redis-files/problem.ts';
import type { Replica } from '../../../replica/replica.ts';
import { holdersOf } from '../../sharding/cross-group/plan.ts';
import { coverageFor } from '../cluster/coverage.ts';
import { feedIds } from '../cluster/cursor.ts';
import { impliedRelation } from '../cluster/relations.ts';
import { whyTooLarge } from '../files/capacity.ts';
import type { ReplicationHost } from '../host.ts';
import { type Encounter, keptCopy, lossOf } from './loss.ts';
import { type Overlap, sampleCopy } from './overlap.ts';

const MAX_WARNINGS = 20;
const SKIPPED_PER_STEP = 1000;

export interface Proposed {
  readonly step: FollowStep;
  readonly bytes?: Buffer;
  /** Of a piece: the number of the group whose keys it has. */
  readonly group?: number;
}

export type FullSync = Generator<Proposed | 'wait' | null, void>;

/** A source's RDB file that has arrived, and the place in its stream that it stands for. */
export interface Received {
  readonly path: string;
  readonly id: string;
  readonly offset: number;
  readonly cursor: string | undefined;
  readonly routing: Routing;
  /** Set if what balsa lacks is to be skipped: an empty list, to which that is added. */
  readonly skipped: SkippedList | undefined;
  /** How the copy relates to it, and what a balsa has offered. */
  readonly relation: Relation | undefined;
  readonly offered: Coverage | undefined;
  /** As it was when the link connected. */
  readonly state: FollowState;
  /** The source has not answered since the last REPLICAOF, so other data is to be expected. */
  readonly isNewSource: boolean;
  /** Whether the present copy may be kept beside so much new data. */
  readonly mayKeep: (size: LoadSize) => boolean;
  /** Throws unless the disk has room for a dataset of so many bytes. */
  readonly admit: (bytes: number) => void;
}

/**
 * The entries that replace the dataset with a source's file; null while that is still being checked, and
 * `wait` while other groups are asked. Throws a {@link FileProblem}, or what `admit` throws, before the
 * first.
 */
export function* fullSync(host: ReplicationHost, replica: Replica, told: Received): FullSync {
  const { world, settings, logger } = host;
  const { keyspace } = replica;
  const received = { ...told, relation: relationTo(replica, told) };
  const { path, id, offset, cursor, routing, relation, state, mayKeep, admit } = received;
  const overlap = yield* sampleIfUnproven(host, replica, received);
  const file = new InputFile(world.files, path);
  try {
    const source = new Import([file], setupOf(host, keyspace, received, overlap));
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
    const loss = lossOf(encounterOf(replica, received), { keys, overlap });
    if (loss !== null) {
      yield { step: { kind: 'halt', why: keptCopy(loss), forgets: true } };
      return;
    }
    admit(sizes[routing.definer ?? 0]?.bytes ?? 0);
    logger.notice(`Replacing the dataset with the source's ${keys} keys`);
    const hasCopy =
      keyspace.level >= FOURTH_LEVEL && (state.position !== null || keyspace.replaced.areKept);
    const former = relation === 'behind' ? (state.position ?? state.former) : undefined;
    yield {
      step: { kind: 'begin', ...(hasCopy && sizes.every(mayKeep) && { keeps: true, former }) },
    };
    yield* skippedSteps(received);
    let pieces = 0;
    for (const { version, bytes, group } of source.pieces()) {
      yield { step: { kind: 'piece', number: pieces++, version }, bytes, group };
    }
    yield { step: { kind: 'loaded', pieces, position: { id, offset, db: streamDb, cursor } } };
  } finally {
    file.close();
  }
}

function setupOf(
  { world, settings, logger, config }: ReplicationHost,
  keyspace: Replica['keyspace'],
  { routing, skipped }: Received,
  overlap: Overlap | null,
): ImportSetup {
  let warnings = 0;
  const warn = (text: string): void => {
    if (++warnings <= MAX_WARNINGS) logger.warning(text);
  };
  return {
    routing,
    databases: keyspace.count,
    level: sharedLevel(keyspace),
    now: -1,
    scripts: world.scripts,
    skipsUnsupported: skipped !== undefined,
    skipOption: 'REPLICAOF host port SKIP-UNSUPPORTED',
    onSkip: (one, what) => {
      skipped?.apply({ kind: 'add', ...one });
      warn(`Skipping ${quoted(one.name)} of the source, which balsa does not support: ${what}`);
    },
    ignoresIndexes: !settings.replicaSearchIndexes,
    dropsTornTail: false,
    renames: config.renames,
    sawKey: overlap === null ? undefined : (db, key) => overlap.found(db, key),
    warn,
  };
}

function* skippedSteps({ skipped }: Received): Generator<Proposed, void> {
  const all = skipped?.all() ?? [];
  for (let at = 0; at < all.length; at += SKIPPED_PER_STEP) {
    const some = all.slice(at, at + SKIPPED_PER_STEP);
    yield { step: { kind: 'skipped', changes: some.map((one) => ({ kind: 'add', ...one })) } };
  }
}

function relationTo({ keyspace }: Replica, received: Received): Relation | undefined {
  const { relation, state, offered } = received;
  const position = state.position ?? state.former;
  if (relation !== undefined || position === undefined) return relation;
  return impliedRelation(
    { ...position, group: copiedFrom(keyspace)?.groups[0] },
    { ...received, group: offered?.groups[0] },
  );
}

function* sampleIfUnproven(
  host: ReplicationHost,
  { keyspace }: Replica,
  received: Received,
): Generator<'wait', Overlap | null> {
  const { relation, state, routing } = received;
  const ids = feedIds(received);
  if (relation !== undefined || state.position === null) return null;
  if (feedIds(state.position).some((id) => ids.includes(id))) return null;
  const { slots } = keyspace;
  const groups = slots === null || routing.groups === 1 ? [] : holdersOf(slots);
  return yield* sampleCopy(
    host,
    keyspace,
    groups.filter((group) => group !== slots?.state.self),
  );
}

function encounterOf(replica: Replica, received: Received): Encounter {
  const { keyspace } = replica;
  const { relation, state, isNewSource, offered, routing } = received;
  const { groups } = coverageFor(replica, 'group');
  const orderer = state.isBySentinel === true ? 'sentinel' : 'operator';
  return {
    order: isNewSource ? orderer : null,
    relation,
    keepsAncestry: feedIds(received).every(provesHistory),
    hasKeys: keyspace.size > 0 || keyspace.replaced.areKept || routing.groups > 1,
    provenance: copiedFrom(keyspace) ?? { groups, roots: groups },
    had: state.coverage,
    offered,
  };
}
