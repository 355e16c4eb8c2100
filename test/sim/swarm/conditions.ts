import { Periods } from './periods.ts';

/**
 * What may excuse an error, or the lack of an answer.
 *
 * - `outage`: a leader, a majority or a link may be missing. By itself this excuses no error of a client:
 *   `checks/availability.ts` must also find that the command was affected.
 * - `silent-loss`: a firewall has forgotten connections between groups. An idle one fails at its next use.
 * - `lag`: messages take long. By itself this excuses no late reply.
 * - `full-disk`, `slow-disk`, `memory`: a node lacks space, or waits for its disk.
 * - `full-log`: writes wait while a leader, or a member that it needs, makes room in its log.
 * - `full-ledger`: a group has as many locks or decisions of transactions as it may.
 * - `old-full-ledger`: such a group is below feature level 5, so its own transactions wait too.
 * - `failing-snapshots`: a node's snapshots fail.
 * - `shortage`: after such a fault, a node is at its disk reserve or cannot compact its full log.
 * - `load`, `following`: a group loads a dataset, or is a replica of another server.
 * - `min-replicas`: a node wants more followers than it can have.
 * - `no-holder`: some slots have no living group, or a group does not know of another.
 * - `moving`: slots change their group.
 * - `wrong-clock`: a wall clock is off. `wrong-rate`: a monotonic clock runs at a wrong rate.
 * - `clock-wait`: a transaction keeps its locks until a group whose clock is behind has reached its time.
 * - `cold-start`: a group has no running majority, so it may forget the log's time.
 * - `old-level`: the settings have kept a group below feature level 3.
 * - `message-gap`: a node disconnects subscribers that may have missed a message.
 * - `degraded`: a server is down, or is not the member that it should be.
 */
export type Condition =
  | 'outage'
  | 'silent-loss'
  | 'lag'
  | 'full-disk'
  | 'slow-disk'
  | 'full-log'
  | 'failing-snapshots'
  | 'shortage'
  | 'full-ledger'
  | 'old-full-ledger'
  | 'memory'
  | 'load'
  | 'following'
  | 'min-replicas'
  | 'no-holder'
  | 'moving'
  | 'wrong-clock'
  | 'wrong-rate'
  | 'clock-wait'
  | 'cold-start'
  | 'old-level'
  | 'message-gap'
  | 'degraded';

/**
 * Milliseconds for which an outage goes on after its cause: a lost connection request is repeated
 * after one second and again after two, and an election takes up to two more.
 */
const OUTAGE_AFTERMATH = 5000;
/** For the others: followers apply later than their leader, and conditions are polled. */
const AFTERMATH = 300;

/** Records when each condition held, anywhere in the cluster. */
export class Conditions extends Periods<Condition> {
  constructor(now: () => number) {
    super(now, (name) => (['outage', 'cold-start'].includes(name) ? OUTAGE_AFTERMATH : AFTERMATH));
  }
}
