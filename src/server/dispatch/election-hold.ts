import { NO_NODE } from '../../base/ids.ts';
import type { LocalCommand } from '../../commands/command.ts';
import { reconnectTime } from '../../replica/links/peer-link.ts';
import type { Reply } from '../../resp/reply.ts';
import { LOADING, NO_LEADER } from '../errors.ts';
import { holdHasEnded } from '../node/hold-time.ts';
import type { Shared } from '../node/shared.ts';
import type { Wait, WaitReason } from '../session/wait.ts';

/** The least milliseconds for which a command waits for a change of slots or groups. */
const CHANGE_MS = 3000;

/**
 * The waits for a leader and for the slot map. Clients give up on a quick CLUSTERDOWN; held for the length of
 * an election, they notice nothing.
 */
export class ElectionHold {
  readonly #host: Pick<Shared, 'node' | 'settings'>;
  /** The feature level at the end of the last turn. */
  #level = 0;
  #awaitsTurn = false;

  constructor(host: Pick<Shared, 'node' | 'settings' | 'events' | 'waiting'>) {
    this.#host = host;
    const { events, waiting } = host;
    const wake = (): void => {
      this.#awaitsTurn = false;
      waiting.wake('leader');
      waiting.wake('slot-map');
    };
    events.started.add(wake);
    events.transferFailed.add(wake);
    events.turnEnded.add(({ keyspace: { level }, servesReads, raft }) => {
      const hasRisen = level > this.#level;
      this.#level = level;
      if (hasRisen || this.#awaitsTurn || (servesReads && raft.acceptsProposals)) wake();
    });
    events.leadershipChanged.add(({ isLeader, leader }) => {
      if (!isLeader && leader !== NO_NODE) wake();
    });
  }

  /** The command waits for `atLeast` milliseconds, even if `raft.election-hold` is shorter. */
  forLeader(error: Reply, atLeast = 0, reason: WaitReason = 'leader'): Wait {
    const { node, settings } = this.#host;
    const hasExpired = (waited: number): boolean =>
      waited >= atLeast && holdHasEnded(node.replica, settings, waited);
    return { kind: 'wait', reason, hasExpired, error };
  }

  /** A planned change of slots or groups is no failure, so it is waited for even where elections are not. */
  forSlotMap(error: Reply): Wait {
    return this.forLeader(error, CHANGE_MS, 'slot-map');
  }

  /** A node that has just started must try each member once before it can tell which are down. */
  forFirstConnections(error: Reply): Wait {
    const { settings } = this.#host;
    // The machine of a hung member accepts the connection, and then the handshake times out.
    return this.forLeader(error, reconnectTime(settings) + settings.raftConnectionTimeout);
  }

  /** A starting node knows the feature level only once it has applied its log. Returns null if it knows. */
  forLevel(): Wait | null {
    const { replica } = this.#host.node;
    if (replica === null || !replica.levels.isBehind(replica.applied)) return null;
    return this.forLeader(replica.leader === NO_NODE ? NO_LEADER : LOADING);
  }

  /** The same for a local command that is above this node's level. Most of those run at any level. */
  forLevelOf({ flags, needsLevel }: LocalCommand): Wait | null {
    if (needsLevel !== true) return flags.includes('write') ? this.forLevel() : null;
    return this.#host.node.isLevelBehind ? this.forLeader(LOADING) : null;
  }

  /** For a command that arrives between a change of leadership and the end of its turn. */
  readonly forTurn: Wait = {
    kind: 'wait',
    reason: 'leader',
    began: (): void => {
      this.#awaitsTurn = true;
      this.#host.node.replica?.turns.request();
    },
  };
}
