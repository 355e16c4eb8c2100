/** Finds the hosts and zones whose loss would stop a group, even if all its voters worked. */
import { addressText } from '../base/address.ts';
import { listText, type Problem, problem, shortId } from './problems.ts';
import type { MemberStatus, NodeStatus } from './types.ts';

/** With fewer votes, or fewer places for them, no placement survives every loss. */
const ENOUGH = 3;

export interface Votes {
  readonly id: string;
  readonly voters: readonly MemberStatus[];
}

export interface Exposure {
  readonly problems: readonly Problem[];
  /** Losses that nobody expects this layout to survive: of the only zone, or of a group's only node. */
  readonly notes: readonly string[];
}

/** Empty: unknown, and taken for a place of its own. */
type PlaceOf = (voter: MemberStatus) => string;

/** `zones`: by the addresses of the servers that have named one. */
export function exposureOf(groups: readonly Votes[], zones: ReadonlyMap<string, string>): Exposure {
  const voters = groups.flatMap((group) => group.voters);
  const hostOf: PlaceOf = ({ host }) => host;
  const zoneOf: PlaceOf = (voter) => zones.get(addressText(voter)) ?? '';
  const count = (placeOf: PlaceOf): number => new Set(voters.map(placeOf)).size;
  const problems: Problem[] = [];
  const notes: string[] = [];
  const kinds = { host: hostOf, zone: zoneOf };
  for (const [kind, placeOf] of Object.entries(kinds)) {
    const places = count(placeOf);
    // A cluster for development.
    if (places === 1 && count(hostOf) === 1) continue;
    for (const [place, stopped] of stoppedBy(groups, placeOf)) {
      const names = listText(stopped.map(({ id }) => shortId(id)).sort());
      const loss = `The loss of ${kind} ${place} would stop group ${names}`;
      if (places === 1 || stopped.every((group) => group.voters.length < ENOUGH)) notes.push(loss);
      else problems.push(problem('failure-domain', `${loss}. ${remedy(kind, places)}`));
    }
  }
  return { problems, notes };
}

function remedy(kind: string, places: number): string {
  return places < ENOUGH
    ? `Start a server in a third ${kind}, and name it in balsa-admin cluster repair`
    : 'Run balsa-admin cluster repair to spread the votes';
}

/** By place, the groups that would be left without a majority, or with witnesses only. */
function stoppedBy(groups: readonly Votes[], placeOf: PlaceOf): [string, Votes[]][] {
  const stopped = new Map<string, Votes[]>();
  for (const group of groups) {
    for (const place of new Set(group.voters.map(placeOf))) {
      const left = group.voters.filter((voter) => placeOf(voter) !== place);
      const goesOn = 2 * left.length > group.voters.length && left.some((one) => !one.isWitness);
      if (place !== '' && !goesOn) stopped.set(place, [...(stopped.get(place) ?? []), group]);
    }
  }
  return [...stopped].sort(([a], [b]) => (a < b ? -1 : 1));
}

/** By address. A hosted witness has the address of its host. */
export function zonesOf(reports: readonly NodeStatus[]): Map<string, string> {
  return new Map([
    ...reports.flatMap(({ witnessZones = {} }) => Object.entries(witnessZones)),
    ...reports.map(({ server }) => [server.address, server.zone] as const),
  ]);
}
