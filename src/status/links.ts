/** Judges the links between the members of a group. */
import { addressText } from '../base/address.ts';
import type { MemberStatus, NodeStatus } from './types.ts';

/** A follower that has answered its leader within so many ms works, even if it does not report. */
const MAX_SILENT_MS = 2000;

/** Only a leader reports `progress`. Without it, nothing speaks against the member. */
export function isHeard(progress: MemberStatus['progress']): boolean {
  return progress === null || progress.silentMs < MAX_SILENT_MS;
}

/** Describes voters that run but do not reach each other. `informed` is the leader, if there is one. */
export function brokenLinks(informed: NodeStatus, all: readonly NodeStatus[]): string[] {
  const voters = informed.raft.members.filter(({ voting }) => voting);
  const witnesses = voters.filter(
    ({ isWitness, link }) => isWitness && link?.state === 'connected',
  );
  // The two sides of a fork ignore each other on purpose, and report that themselves.
  const suspects = isForked(informed) ? all.filter((report) => !isForked(report)) : all;
  return suspects.flatMap(({ server, raft }) => {
    // Such a member could not be elected. The leader's own link proves little if it has just stood still.
    const faults = witnesses
      .filter(({ id }) => raft.members.some((member) => member.id === id && hasFailed(member)))
      .map((witness) => `cannot reach the witness at ${addressText(witness)}`);
    if (voters.some(({ id, progress }) => id === raft.nodeId && !isHeard(progress)))
      faults.push('runs, but does not answer its leader');
    return faults.map(
      (fault) =>
        `Node ${server.address} ${fault}: check the network between them, and its log for refused logins`,
    );
  });
}

export function isForked({ alarms = [] }: NodeStatus): boolean {
  return alarms.some(({ code }) => code === 'history-forked');
}

function hasFailed({ link }: MemberStatus): boolean {
  return link !== null && link.state !== 'connected' && link.connects + link.errors > 0;
}
