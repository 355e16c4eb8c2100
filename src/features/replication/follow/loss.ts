/** Whether a source's file may replace a copy: see "Replacing a copy" in `../SPEC.md`. */
import type { Relation } from '../../../commands/feed/ancestry.ts';
import type { Coverage } from '../../../commands/feed/local-replicas.ts';
import { type Provenance, provenanceOf } from '../../../commands/follow/state.ts';
import { restoredGroup } from '../cluster/coverage.ts';
import type { Overlap } from './overlap.ts';

/** What is known of the copy and the source before the file is read. */
export interface Encounter {
  /** Who has named this source since the copy last had one; null: nobody has. */
  readonly order: 'operator' | 'sentinel' | null;
  /** Undefined: the source cannot prove whether it has had the copy's position, or there is none. */
  readonly relation: Relation | undefined;
  /** The source is a balsa at level 5 or later, so it knows its roots. */
  readonly keepsAncestry: boolean;
  /** A standby of several groups counts as having keys. */
  readonly hasKeys: boolean;
  /** Of a dataset that was never copied, these are its own groups. */
  readonly provenance: Provenance;
  /** What a balsa source has offered before, and now. */
  readonly had: Coverage | undefined;
  readonly offered: Coverage | undefined;
}

/** What the file has shown. */
interface FileFacts {
  readonly keys: number;
  /** Null: the source's history is known to be the copy's, or known not to be. */
  readonly overlap: Overlap | null;
}

const OTHER_CLUSTER =
  'it has come back as another cluster, as after a restore or a restart without its files';

/** The reason for a halt after this event. */
export function keptCopy(event: string): string {
  return (
    `${event}, and this copy is kept, because it may be the only one of the latest writes. Export it, or ` +
    'promote it with REPLICAOF NO ONE FORCE. REPLICAOF with its address accepts the loss'
  );
}

/** What has happened to the source, if the copy must be kept; null: the file may replace it. */
export function lossOf(encounter: Encounter, file: FileFacts): string | null {
  const { order, relation, keepsAncestry, hasKeys, provenance, offered } = encounter;
  if (relation === 'behind') return null;
  const source = offered && provenanceOf(offered);
  const isRelated = haveCommon(source?.roots, provenance.roots);
  if (order === 'sentinel' && keepsAncestry)
    return hasKeys && !isRelated
      ? 'it has other data than the servers that this one fails over with'
      : null;
  if (relation === undefined) return suspectedLoss(encounter, file);
  if (haveCommon(source?.groups, provenance.groups)) {
    const how =
      relation === 'ahead' ? 'gone back to an earlier state' : 'gone on from an earlier state';
    return `it has ${how}, as after a rollback of its volumes or a restore of a group`;
  }
  const isAccepted = order !== null && (isRelated || file.keys > 0);
  return hasKeys && !isAccepted ? OTHER_CLUSTER : null;
}

/** For Redis, and for a balsa below level 5. */
function suspectedLoss(
  { order, hasKeys, had, offered }: Encounter,
  { keys, overlap }: FileFacts,
): string | null {
  if (hasKeys && had?.scope === 'cluster' && offered !== undefined) {
    if (!haveCommon(offered.groups, had.groups)) return OTHER_CLUSTER;
    const group = restoredGroup(had.clusters, offered.clusters);
    if (group !== undefined) return `it has restored or recovered its group ${group}`;
  }
  if (overlap?.lacksMost !== true || (keys > 0 && order !== null)) return null;
  const how =
    keys === 0 ? 'empty' : `with ${keys} keys and without most of the ${overlap.size} here`;
  return `it has come back ${how}, as after an import or a restart without its files`;
}

function haveCommon(a: readonly string[] | undefined, b: readonly string[]): boolean {
  return a?.some((id) => b.includes(id)) === true;
}
