import type { LogIndex } from '../../base/ids.ts';
import type { Replica } from '../../replica/replica.ts';
import type { World } from '../../world/world.ts';

/** A node that takes longer than this many ms, or has been silent for as long, is not waited for. */
const PATIENCE = 500;

/**
 * Calls back when the other nodes know that entry `index` is committed. Logins are checked where the
 * client is, so a change of users is acknowledged only then.
 */
export function whenAllKnow(
  world: World,
  replica: Replica,
  index: LogIndex,
  done: () => void,
): void {
  const { raft } = replica;
  const began = world.clock.monotonic();
  // A heartbeat tells of a commit only if its receiver has the entry; the answer shows that it arrived.
  let barrier = Number.POSITIVE_INFINITY;
  let isOver = false;
  const finish = (): void => {
    isOver = true;
    timeout.cancel();
    done();
  };
  const timeout = world.timers.after(PATIENCE, finish);
  const look = (): void => {
    if (isOver) return;
    const others = [...raft.progress()]
      .filter(({ id }) => !raft.isWitness(id) && !replica.space.isLeftBehind(id))
      // A link that has just been closed, as by a change of TLS settings, is open again in a moment.
      .filter(({ state, lastContact }) => state !== 'snapshot' && lastContact > began - PATIENCE);
    const isKnown = others.every(({ readAcknowledged }) => readAcknowledged >= barrier);
    if (isKnown || !replica.isLeader) {
      finish();
      return;
    }
    if (barrier === Number.POSITIVE_INFINITY) {
      if (others.every(({ match }) => match >= index)) barrier = raft.readIndex();
      replica.expedite();
    }
    replica.turns.afterAcknowledgement(look);
  };
  look();
}
