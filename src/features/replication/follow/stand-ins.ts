import { splitAddress } from '../../../base/address.ts';
import { FOURTH_LEVEL } from '../../../base/feature-level.ts';
import type { Coverage } from '../../../commands/feed/local-replicas.ts';
import type { FollowStep } from '../../../commands/follow/follow-entry.ts';
import { type FollowState, followState, sourceName } from '../../../commands/follow/state.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import { CLUSTER_SILENCE_MS, SourceError } from '../../../redis-files/source-protocol.ts';
import type { Reply } from '../../../resp/reply.ts';
import type { Address } from '../../../world/world.ts';

// Every node of a balsa group serves the same stream, so the others stand in for the one that was named.

const MAX_MEMBERS = 32;

function parsed(members: readonly string[]): Address[] {
  return members.flatMap((member) => splitAddress(member) ?? []);
}

/** The milliseconds of silence after which another node is tried, whatever `repl-timeout` allows. */
export function silenceLimit({ coverage, members = [] }: FollowState): number {
  return coverage?.scope === 'cluster' && members.length > 1
    ? CLUSTER_SILENCE_MS
    : Number.POSITIVE_INFINITY;
}

/** Where the source is looked for, in turn. A member on the named host may be that node, so it is last. */
export function addressesOf(state: FollowState): readonly Address[] {
  const others = (state.members ?? []).filter((member) => member !== sourceName(state));
  const rank = ({ host }: Address): number => Number(host === state.host);
  return [state, ...parsed(others).sort((a, b) => rank(a) - rank(b))];
}

interface Contact {
  readonly address: Address;
  readonly remote: Address;
  /** All known addresses have failed since a link last worked. */
  readonly isLastResort: boolean;
}

/**
 * The members to remember, of those that the server at `address` has `told`. Throws if that server stands
 * in and is of another group.
 */
export function standIns(
  state: FollowState,
  { address, remote, isLastResort }: Contact,
  told: readonly string[],
  coverage?: Coverage,
): readonly string[] {
  const members = parsed(told).slice(0, MAX_MEMBERS).map(sourceName).sort();
  const name = sourceName(address);
  const known = state.coverage?.scope === 'cluster' ? state.coverage.groups : null;
  const isOfCluster = coverage?.groups.some((id) => known?.includes(id)) === true;
  if (name === sourceName(state)) {
    const { members: last = [] } = state;
    // The node has left its cluster, and the address is reused. A restore has the old members' addresses.
    const hasItsPlace = last.some((one) => one === name || members.includes(one));
    const mayBeElsewhere = !isLastResort && last.some((one) => one !== name);
    if (known !== null && !isOfCluster && last.length > 0 && (!hasItsPlace || mayBeElsewhere))
      throw new SourceError(
        'it is in another cluster now. To follow that, send REPLICAOF NO ONE first',
      );
    // Behind a tunnel or a balancer the nodes' own addresses would bypass it, or lead to other servers.
    const own = [...members, coverage?.address];
    return own.includes(name) || own.includes(sourceName(remote)) ? members : [];
  }
  if (isOfCluster && coverage?.scope === 'cluster') return members;
  if (members.some((member) => member !== name && state.members?.includes(member))) return members;
  throw new SourceError(`it is no longer in one group with ${sourceName(state)}`);
}

interface Heard {
  readonly members: readonly string[];
  readonly coverage: Coverage | undefined;
  /** The source has told its members but no coverage, as release 0.3 does. */
  readonly isOldBalsa: boolean;
}

/** The step that records what a source has told of itself; null: `state` has that already. */
export function membersStep(
  keyspace: Keyspace,
  state: FollowState,
  heard: Heard,
): FollowStep | null {
  const { members } = heard;
  // Members of release 0.3 would not store it.
  const coverage = keyspace.level >= FOURTH_LEVEL ? heard.coverage : undefined;
  const isStored = JSON.stringify(coverage) === JSON.stringify(followState(keyspace)?.coverage);
  // Even an empty list records that a balsa has answered, which the next scope depends on.
  const stored = state.members ?? (heard.isOldBalsa ? null : []);
  return members.join() === stored?.join() && isStored
    ? null
    : { kind: 'members', members, coverage };
}

/** The member that a follower's INFO replication names as its leader; null: it names none. */
export function leaderNamedIn(info: Reply, { members = [] }: FollowState): Address | null {
  const [, host, port] = /^master_host:(\S+)\r\nmaster_port:(\d+)/m.exec(String(info)) ?? [];
  return members.includes(`${host}:${port}`) ? (splitAddress(`${host}:${port}`) ?? null) : null;
}
