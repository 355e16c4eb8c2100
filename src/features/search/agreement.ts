import { fanOut } from '../../client/fan-out.ts';
import { stampOf } from '../../commands/definitions/stamps.ts';
import { indexLife } from '../../commands/search/births.ts';
import { isMarkedIdle } from '../../commands/search/expired.ts';
import { markIdle } from '../../commands/search/expiry-commands.ts';
import type { Replica } from '../../replica/replica.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { indexesOf } from '../../search/contents/indexes.ts';
import type { SearchIndex } from '../../search/contents/search-index.ts';
import type { Uses } from '../../search/contents/uses.ts';
import { UNKNOWN_INDEX } from '../../search/errors.ts';
import { INDEX } from '../../search/item-names.ts';
import { definedAt } from '../../search/unscanned.ts';
import { otherGroups } from '../../slots/state.ts';
import { holdersOf } from '../sharding/cross-group/plan.ts';
import type { Done } from '../sharding/host.ts';
import { lifeIn } from './cursors.ts';
import { type ExpiryParts, mayDelete, type Sweeper } from './sweeper.ts';

/** A group answers with the milliseconds after which it wants to be asked again. */
const AGREED = 0;
const SOON = 1;
const LATER = 1000;
/** At most so many indexes have calls under way, since other calls share the connections. */
const MAX_BUSY = 64;

/** What this leader has said about one index in its term. */
interface Exchange {
  isBusy: boolean;
  /** The deciding leader does not ask the other groups before this time. */
  askAt: number;
  /** The time of the index's last use when all other groups reported it idle, or -1. Marks come next. */
  marksFor: number;
  /** The time of the index's last use when this leader set the mark; -1 if it has set none. */
  markedUse: number;
}

/** Milliseconds until this group has not used the index for its lifetime. */
type TimeLeft = (replica: Replica, index: SearchIndex) => number;

/** Whether an entry that sets or lifts the mark is under way. One of an earlier term may be lost. */
export function isMarking({ applied, raft }: Replica, { uses }: SearchIndex): boolean {
  return applied < Math.min(uses.markEntry, raft.last);
}

/**
 * A temporary index expires only if all groups agree. A group agrees by marking the index as idle in its log.
 * It lifts the mark only after the deciding group has renewed the index. See `src/search/SPEC.md`.
 */
export class Agreement {
  readonly #host: ExpiryParts;
  readonly #sweeper: Sweeper;
  readonly #timeLeft: TimeLeft;
  #exchanges: WeakMap<Uses, Exchange> = new WeakMap();
  #busy = 0;

  constructor(host: ExpiryParts, sweeper: Sweeper, timeLeft: TimeLeft) {
    this.#host = host;
    this.#sweeper = sweeper;
    this.#timeLeft = timeLeft;
    const { requests } = host.groups;
    requests.add('IDLE', 'group', 4, (args, done) =>
      done(this.#answer(args.string(1), args.string(2), args.is(3, 'MARK'))),
    );
    requests.add('USED', 'group', 2, (args, done) => this.#renew(args.string(1), done));
    host.events.leadershipChanged.add(() => {
      this.#exchanges = new WeakMap();
    });
  }

  /** Runs in the deciding group. Calls `agreed` if all others agree and the index is still unused. */
  ask(replica: Replica, index: SearchIndex, agreed: () => void): void {
    const { keyspace, clock } = replica;
    const { name, uses } = index;
    const others = this.#others(replica);
    if (others.length === 0) {
      agreed();
      return;
    }
    const exchange = this.#exchangeOf(index);
    if (clock.read() < exchange.askAt) return;
    const lastUse = uses.last;
    const stamp = stampOf(keyspace, INDEX + name);
    const wantsMarks = exchange.marksFor === lastUse;
    this.#call(index, others, ['IDLE', name, stamp, wantsMarks ? 'MARK' : 'ASK'], (replies) => {
      const wait = Math.max(...replies.map((one) => (isError(one) ? LATER : Number(one))));
      const isSame = uses.last === lastUse && stampOf(keyspace, INDEX + name) === stamp;
      exchange.askAt = clock.read() + wait;
      // A mark holds commands, so an index that any group still uses gets none.
      exchange.marksFor = wait <= (wantsMarks ? SOON : AGREED) ? lastUse : -1;
      if (wantsMarks && isSame && wait === AGREED) agreed();
    });
  }

  /** Whether this group has used the index since it has marked it. A change of leader counts as a use. */
  isOutdated({ keyspace }: Replica, index: SearchIndex): boolean {
    return (
      isMarkedIdle(keyspace, index.name) && this.#exchangeOf(index).markedUse !== index.uses.last
    );
  }

  /** Lifts the mark, once the deciding group has renewed the index. */
  withdraw(replica: Replica, index: SearchIndex): void {
    if (isMarking(replica, index)) return;
    const owner = replica.keyspace.slots?.destination(0);
    const decider = this.#others(replica).filter((id) => id === owner);
    this.#call(index, decider, ['USED', index.name], (replies) => {
      if (!replies.some(isError) && mayDelete(this.#host, replica)) this.#mark(replica, index, 0);
    });
  }

  /** A restored group has no addresses for the holders of slots. External groups share no indexes. */
  #others({ keyspace: { slots } }: Replica): string[] {
    if (slots === null || this.#host.groups.store.isExternal) return [];
    const all = new Set([...holdersOf(slots), ...otherGroups(slots.state).map(({ id }) => id)]);
    return [...all].filter((id) => id !== slots.state.self);
  }

  /** `stamp` names the definition, since groups hear of a new one at different times. */
  #answer(name: string, stamp: string, wantsMark: boolean): number {
    const { replica } = this.#host.node;
    if (replica === null || !mayDelete(this.#host, replica)) return LATER;
    const { keyspace, applied } = replica;
    const index = indexesOf(keyspace).find(name);
    if (index === undefined || stamp === '' || stampOf(keyspace, INDEX + name) !== stamp)
      return LATER;
    const left = this.#timeLeft(replica, index);
    if (left > 0) return Number.isFinite(left) ? Math.ceil(left) : LATER;
    const { isBusy } = this.#exchangeOf(index);
    const isSettled = !isBusy && !isMarking(replica, index) && index.changedKeys === 0;
    if (!isSettled || this.isOutdated(replica, index)) return SOON;
    if (!wantsMark || isMarkedIdle(keyspace, name)) return AGREED;
    this.#sweeper.expect(replica, index);
    this.#mark(replica, index, applied);
    return SOON;
  }

  /** This is an ordinary read, so it waits while the index is dropped, and a former leader fails it. */
  #renew(name: string, done: Done): void {
    this.#host.own.run([indexLife.name, name], (reply) => {
      if (isError(reply)) done(reply);
      else done(lifeIn(reply).birth < 0 ? new ErrorReply(UNKNOWN_INDEX) : OK);
    });
  }

  /** `upTo` is the last entry whose documents may go. 0 lifts the mark. */
  #mark(replica: Replica, index: SearchIndex, upTo: number): void {
    const { name, uses } = index;
    const words = [markIdle.name, name, `${definedAt(replica.keyspace, name)}`, `${upTo}`];
    uses.markEntry = replica.appender.own(Args.of(words));
    this.#exchangeOf(index).markedUse = upTo === 0 ? -1 : uses.last;
    replica.touch();
  }

  /** Does nothing while too many calls are under way. The replies count only in the present term. */
  #call(
    index: SearchIndex,
    groups: readonly string[],
    [request, ...words]: readonly [string, ...string[]],
    then: (replies: readonly Reply[]) => void,
  ): void {
    const exchange = this.#exchangeOf(index);
    if (exchange.isBusy || this.#busy >= MAX_BUSY) return;
    exchange.isBusy = true;
    this.#busy++;
    const { calls } = this.#host.groups;
    const send = (group: string, done: Done): void =>
      calls.toGroup(group, ['RAFT.SLOTS', request, group, ...words], done, 'definitions');
    fanOut(groups, send, (replies) => {
      exchange.isBusy = false;
      this.#busy--;
      if (this.#exchanges.get(index.uses) === exchange) then([...replies.values()]);
    });
  }

  #exchangeOf({ uses }: SearchIndex): Exchange {
    let exchange = this.#exchanges.get(uses);
    if (exchange === undefined) {
      exchange = { isBusy: false, askAt: 0, marksFor: -1, markedUse: -1 };
      this.#exchanges.set(uses, exchange);
    }
    return exchange;
  }
}
