/** When Redis Sentinels may promote or demote a server. `../SPEC.md` gives the reasons. */

/** The most replicas that a record lists. The oldest are forgotten first. */
const MAX_PARTNERS = 16;

/** Who may change the server's role. It is stored through the log, so it survives restarts. */
export interface RoleControl {
  /** Empty: the server has had neither a source nor a replica. */
  readonly by: 'sentinels' | 'operator' | '';
  /**
   * Addresses. With `sentinels`, the primary that they have named. With `operator`, the server's own
   * balsa replicas, to which Sentinels may still fail over.
   */
  readonly partners: readonly string[];
}

/** What a source's handshake shows it to be. A balsa of release 0.3 or older counts as a cluster. */
export type SourceKind = 'lone-balsa' | 'balsa-cluster' | 'redis';

export interface ServerState {
  readonly control: RoleControl;
  readonly isLone: boolean;
  /** The cluster's feature level allows storing `control`. */
  readonly hasLevel: boolean;
  readonly hasKeys: boolean;
  /** Following has halted, and only a full synchronization could continue it. */
  readonly keepsCopy: boolean;
  /** The addresses of the servers that follow it now. */
  readonly replicas: readonly string[];
  /** The address that the server follows; null: it is a primary. */
  readonly source: string | null;
}

export const BY_OPERATOR: RoleControl = { by: 'operator', partners: [] };
const BY_SENTINELS: RoleControl = { by: 'sentinels', partners: [] };

export function parseControl(text: string): RoleControl {
  const [by, ...partners] = text.split(' ');
  return { by: by === 'sentinels' || by === '' ? by : 'operator', partners };
}

export function formatControl({ by, partners }: RoleControl): string {
  return [by, ...partners].join(' ');
}

/** The record of a lone server whose source has answered. `isSynced`: its data is now that source's. */
export function controlOfReplica(
  { control, source }: ServerState,
  kind: SourceKind,
  isSynced: boolean,
): RoleControl {
  const hasSentinels = control.by === 'sentinels';
  if (kind === 'lone-balsa')
    return control.by === '' || (isSynced && !hasSentinels) ? BY_SENTINELS : control;
  const isTheirChoice = hasSentinels && control.partners[0] === source;
  return kind === 'redis' && isTheirChoice ? control : BY_OPERATOR;
}

/** The record of a lone primary that has replicas. `balsas`: those that run balsa, and have a whole copy. */
export function controlOfPrimary(control: RoleControl, balsas: readonly string[]): RoleControl {
  if (control.by !== 'operator') return BY_SENTINELS;
  const listed = balsas.slice(0, MAX_PARTNERS);
  if (listed.every((address) => control.partners.includes(address))) return control;
  return {
    ...control,
    partners: [...new Set([...listed, ...control.partners])].slice(0, MAX_PARTNERS),
  };
}

/** A server that has grown stays its operator's, even if it shrinks or is recovered to one node. */
export function controlOfCluster(control: RoleControl): RoleControl {
  return control.by === '' ? control : BY_OPERATOR;
}

/** Why Sentinels cannot fail this server over at all; null: they can. */
export function whyNoFailover({ control, isLone, hasLevel, source }: ServerState): string | null {
  if (!isLone) return 'it belongs to a cluster of several nodes, which elects its own leaders';
  if (!hasLevel) return 'that needs feature level 4, which raft.max-feature-level must allow';
  if (control.by !== 'operator') return null;
  if (source !== null)
    return `its source ${source} is Redis, a cluster or an older release, and not a lone balsa server`;
  return control.partners.length > 0 ? null : 'its data comes from a migration or a cluster';
}

/** Why a transaction may not make this server a replica of `target`; null: it may. */
export function whyNoDemotion(
  state: ServerState,
  target: string,
  isWatched: boolean,
): string | null {
  const { by, partners } = state.control;
  if (state.keepsCopy) return 'it has halted, and may have the only copy of the latest writes';
  if (state.replicas.includes(target))
    return `${target} still follows it, so neither would take writes`;
  const isUnrelated =
    by === 'operator' ? !partners.includes(target) : by === '' && state.hasKeys && isWatched;
  const why = `${target} has not been its replica, so its data would be lost`;
  return whyNoFailover(state) ?? (isUnrelated ? why : null);
}
