/** Finds out for WAIT how many copies have a client's writes, and for a copy whether it has all. */

import { FIFTH_LEVEL, FOURTH_LEVEL } from '../../../base/feature-level.ts';
import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { fanOut } from '../../../client/fan-out.ts';
import { provesHistory } from '../../../commands/feed/ancestry.ts';
import { endText } from '../../../commands/feed/local-replicas.ts';
import type { RunningFeed } from '../../../replica/feed/feed.ts';
import type { Replica } from '../../../replica/replica.ts';
import { ErrorReply, isError, type Reply } from '../../../resp/reply.ts';
import { textIn } from '../../../resp/reply-parts.ts';
import type { RemoteReplicas } from '../../../server/node/services/replication.ts';
import { isLoneServer } from '../../../server/policy/lone-server.ts';
import { ALL_SLOTS, normalized, without } from '../../../slots/ranges.ts';
import { holdersOf } from '../../sharding/cross-group/plan.ts';
import type { ReplicationHost } from '../host.ts';
import type { FeedProgress } from './feed-requests.ts';
import { Leaders } from './leaders.ts';
import { REPORT_INTERVAL, type StoredOffset, type StoredOffsets } from './stored-offsets.ts';

/** The state of one WAIT. It asks for all that the groups had written when they were first asked. */
export class ConsumerCount implements RemoteReplicas {
  count = 0;
  replicas = { own: 0, fewest: 0 };
  /** By group: the end of its feed that a copy must have stored. */
  #goals: ReadonlyMap<string, FeedProgress> = new Map();
  /** The client's writes may be gone, so the counts stay at the copies that had them before. */
  #isLost = false;

  update(byGroup: ReadonlyMap<string, FeedProgress>, ownGroup: string): void {
    const groups = [...byGroup];
    this.#isLost ||= groups.some(([group, progress]) => hasLost(progress, this.#goals.get(group)));
    if (this.#isLost) return;
    // After a move the writes may be in another feed, but not beyond its present end.
    const isRenewed = groups.some(([group, { id }]) => id !== this.#goals.get(group)?.id);
    if (isRenewed || groups.length !== this.#goals.size) this.#goals = byGroup;
    const reached = (group: string, kind: 'consumers' | 'replicas'): string[] => {
      const [copies, goal] = [byGroup.get(group)?.[kind] ?? [], this.#goals.get(group)?.end ?? 0];
      return copies.filter(([, offset]) => offset >= goal).map(([name]) => name);
    };
    const [first = [], ...others] = groups.map(([group]) => reached(group, 'consumers'));
    this.count = first.filter((name) => others.every((names) => names.includes(name))).length;
    this.replicas = {
      own: reached(ownGroup, 'replicas').length,
      fewest: Math.min(...groups.map(([group]) => reached(group, 'replicas').length)),
    };
  }
}

/** Whether a group's feed does not descend from an end that it had earlier, as after a rollback. */
function hasLost({ ancestry = [] }: FeedProgress, earlier: FeedProgress | undefined): boolean {
  if (earlier === undefined || !provesHistory(earlier.id)) return false;
  return !ancestry.some(([id, end]) => id === earlier.id && end >= earlier.end);
}

/** Tells this group's leader of the replicas at this node, and asks all leaders for the clients that wait. */
export class Acknowledgements {
  readonly #host: ReplicationHost;
  readonly #stored: StoredOffsets;
  readonly #leaders: Leaders;
  #isAsking = false;
  /** What was last reported, and when. `open` counts the reports without an answer. */
  #report = { text: '', at: 0, open: 0 };

  constructor(host: ReplicationHost, stored: StoredOffsets) {
    this.#host = host;
    this.#stored = stored;
    this.#leaders = new Leaders(host, '');
    host.events.closing.add(() => this.#leaders.close());
  }

  /** Called periodically with the replicas that are connected to this node. */
  report(replica: Replica, feed: RunningFeed, replicas: readonly StoredOffset[]): void {
    if (replica.keyspace.level < FIFTH_LEVEL || replicas.length === 0) return;
    if (replica.isLeader) {
      for (const [name, offset] of replicas)
        this.#stored.note(feed, name, { offset, isOfCluster: false });
      return;
    }
    const [text, at] = [replicas.join(), this.#host.now()];
    const isDue = text !== this.#report.text || at - this.#report.at >= REPORT_INTERVAL;
    if (!isDue || this.#report.open > 0) return;
    const report = { text, at, open: replicas.length };
    this.#report = report;
    for (const [name, offset] of replicas) {
      const words = ['FEED', 'STORED', name, 'group', feed.state.id, offset] as const;
      this.#leaders.call(ownGroupOf(replica), words, () => report.open--);
    }
  }

  /** Stops counting a replica that has disconnected, since it may return under another name. */
  withdraw(replica: Replica, name: string): void {
    if (replica.keyspace.level < FIFTH_LEVEL) return;
    if (replica.isLeader) this.#stored.forget(name);
    else this.#leaders.call(ownGroupOf(replica), ['FEED', 'LEAVE', name], () => {});
  }

  /** Answers REPLCONF GETEND. This node may be cut off or deposed, so it asks the leader. */
  confirmEnd(done: (reply: Reply) => void): void {
    const { replica } = this.#host.node;
    if (replica === null || replica.keyspace.level < FOURTH_LEVEL || isLoneServer(replica)) {
      done(null);
      return;
    }
    this.#leaders.ask(ownGroupOf(replica), ['PROGRESS'], (reply) => {
      if (isError(reply)) return done(reply);
      const progress = readPeerJson<FeedProgress>('feedProgress', textIn(reply));
      done(
        progress instanceof Malformed
          ? new ErrorReply(`ERR ${progress.describe("the leader's answer")}`)
          : endText(progress, replica.keyspace.isFollowing),
      );
    });
  }

  begin(): ConsumerCount {
    return new ConsumerCount();
  }

  /** Updates the counts when all groups have answered. It does nothing while a question is under way. */
  refresh(counts: readonly ConsumerCount[]): void {
    const { replica } = this.#host.node;
    if (this.#isAsking || counts.length === 0 || replica === null) return;
    const { slots, feed, level } = replica.keyspace;
    if (feed === null || (slots === null && (level < FIFTH_LEVEL || isLoneServer(replica)))) return;
    const own = ownGroupOf(replica);
    this.#isAsking = true;
    fanOut<string, Reply>(
      slots === null ? [own] : holdersOf(slots),
      (group, answer) => this.#leaders.ask(group, ['PROGRESS'], answer),
      (replies) => {
        this.#isAsking = false;
        const byGroup = new Map<string, FeedProgress>();
        for (const [group, reply] of replies) {
          const progress = readPeerJson<FeedProgress>('feedProgress', textIn(reply));
          if (progress instanceof Malformed) return;
          byGroup.set(group, progress);
        }
        // This node's map may be old, and lack the group that has the client's writes now.
        const covered = normalized([...byGroup.values()].flatMap((one) => one.slots ?? ALL_SLOTS));
        if (byGroup.size > 0 && without(slots?.state.ranges ?? ALL_SLOTS, covered).length === 0)
          for (const count of counts) count.update(byGroup, own);
      },
    );
  }
}

function ownGroupOf({ keyspace, clusterId }: Replica): string {
  return keyspace.slots?.state.self ?? clusterId;
}
