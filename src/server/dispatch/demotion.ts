import { NO_NODE } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Shared } from '../node/shared.ts';

/**
 * Milliseconds between the new leader and the end of connections to the old one. Some clients end
 * them themselves when they hear of the switch, and give up for ever if they were looking for the
 * leader just then.
 */
const FAREWELL = 300;

/**
 * Disconnects the plain clients of a deposed leader. Programs that found it by a Sentinel do not
 * understand MOVED; they look for the new leader when their connection ends, as it does when Sentinel
 * demotes a Redis.
 */
export class Demotion {
  readonly #host: Shared;
  #hasLed = false;

  constructor(host: Shared) {
    this.#host = host;
    host.events.leadershipChanged.add((replica) => this.#leadershipChanged(replica));
  }

  #leadershipChanged(replica: Replica): void {
    if (replica.isLeader) this.#hasLed = true;
    if (!this.#hasLed || replica.isLeader || replica.leader === NO_NODE) return;
    this.#hasLed = false;
    const { settings, clients, world } = this.#host;
    if (settings.raftSentinelPort === 0 || settings.raftFollowerProxy) return;
    const dismissed = [...clients.all()].filter(
      ({ role, session }) => role === 'client' && !session.knowsCluster && !session.readOnly,
    );
    for (const connection of dismissed) connection.sendAway();
    world.timers.after(FAREWELL, () => {
      for (const { session } of dismissed) session.closeAfterReply();
      this.#host.touch();
    });
  }
}
