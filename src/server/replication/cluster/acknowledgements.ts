/** Finds out for WAIT how many standbys and archives have a client's writes, in whichever groups they are. */
import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import { fanOut } from '../../../client/fan-out.ts';
import type { Reply } from '../../../resp/reply.ts';
import { textIn } from '../../groups/calls/own-commands.ts';
import { holdersOf } from '../../groups/cross-group/plan.ts';
import type { FeedHost } from '../feed/feed-entries.ts';
import type { FeedProgress } from './feed-requests.ts';

/** The state of one WAIT. It asks for all that the groups had written when they were first asked. */
export class ConsumerCount {
  count = 0;
  /** By the id of each group's feed. */
  #goals: ReadonlyMap<string, number> = new Map();

  update(groups: readonly FeedProgress[]): void {
    // After a move the writes may be in another feed, but not beyond its present end.
    if (groups.length !== this.#goals.size || groups.some(({ id }) => !this.#goals.has(id)))
      this.#goals = new Map(groups.map(({ id, end }) => [id, end]));
    const [first = [], ...others] = groups.map(({ id, consumers }) =>
      consumers.filter(([, offset]) => offset >= (this.#goals.get(id) ?? 0)).map(([name]) => name),
    );
    this.count = first.filter((name) => others.every((names) => names.includes(name))).length;
  }
}

/** Asks the leaders of all groups, once for all clients that wait. */
export class Acknowledgements {
  readonly #host: FeedHost;
  #isAsking = false;

  constructor(host: FeedHost) {
    this.#host = host;
  }

  /** Updates the counts when all groups have answered. It does nothing while a question is under way. */
  refresh(counts: readonly ConsumerCount[]): void {
    const { node, groups } = this.#host;
    const { slots = null, feed = null } = node.replica?.keyspace ?? {};
    if (this.#isAsking || counts.length === 0 || slots === null || feed === null) return;
    this.#isAsking = true;
    fanOut<string, Reply>(
      holdersOf(slots),
      (group, answer) =>
        groups.calls.toGroup(group, ['RAFT.SLOTS', 'FEED', 'PROGRESS', ''], answer),
      (replies) => {
        this.#isAsking = false;
        const all = [...replies.values()].flatMap((reply) => {
          const progress = readPeerJson<FeedProgress>('feedProgress', textIn(reply));
          return progress instanceof Malformed ? [] : progress;
        });
        if (all.length === replies.size) for (const count of counts) count.update(all);
      },
    );
  }
}
