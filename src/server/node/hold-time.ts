import type { Settings } from '../../config/settings.ts';
import { reconnectTime } from '../../replica/links/peer-link.ts';
import type { Replica } from '../../replica/replica.ts';
import { nodeProxies } from '../session/mode.ts';

/** Election timeouts that a majority which is back in time gets to elect a leader, split votes included. */
const ELECTION_GRACE = 4;

/** Whether a command that has waited this many ms for a leader is given up. */
export function holdHasEnded(replica: Replica | null, settings: Settings, waited: number): boolean {
  const { raftElectionHold, raftElectionTimeout } = settings;
  if (waited < raftElectionHold) return false;
  // A client that follows redirects has other nodes to try.
  if (replica === null || raftElectionHold === 0 || !nodeProxies(settings)) return true;
  if (isReplaying(replica)) return waited >= raftElectionHold + settings.raftBusyTimeout;
  const isTooLong = waited >= raftElectionHold + ELECTION_GRACE * raftElectionTimeout;
  // A majority that came back at the last moment is not connected yet.
  const wouldBeConnected = waited >= raftElectionHold + reconnectTime(settings);
  return isTooLong || (wouldBeConnected && !reachesMajority(replica));
}

/** Elected and followed, but still applying its log, as after a restart. */
function isReplaying({ raft, isLeader, applied }: Replica): boolean {
  return isLeader && applied < raft.leadershipStart && raft.commit >= raft.leadershipStart;
}

function reachesMajority({ raft, peers, self }: Replica): boolean {
  const voters = raft.configuration.members.filter(({ voting }) => voting);
  const reached = voters.filter(({ id }) => id === self || peers.link(id)?.connected === true);
  return reached.length > voters.length / 2;
}

/** Milliseconds for which a command waits for its slot's group, whose election this node cannot see. */
export function groupHoldTime({ raftElectionHold, raftElectionTimeout }: Settings): number {
  return raftElectionHold + ELECTION_GRACE * raftElectionTimeout;
}

/** Returns the milliseconds for which a call to another group may take, which may include elections there. */
export function callTimeout({ raftElectionTimeout }: Settings): number {
  return 10 * raftElectionTimeout;
}
