import { fanOut } from '../../client/fan-out.ts';
import { SLOT_REFUSAL_TEXT, slotIsBusy } from '../../commands/slots/slot-entry.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { LEADER_CHANGED } from '../../server/node/own-proposal.ts';
import type { Placement } from '../../slots/placement.ts';
import { type SlotRange, within } from '../../slots/ranges.ts';
import type { GroupRecord, SlotState } from '../../slots/state.ts';
import type { Calls } from './calls/calls.ts';
import { type Gossip, newsIn } from './gossip.ts';
import type { Done, GroupsHost } from './host.ts';
import { type Claim, type NewsMessage, newsText } from './messages.ts';
import type { SlotStore } from './slot-store.ts';

export const ALSO_LOST = 'ALSO-LOST';
const MAX_CLAIMS = 1000;
const TOO_MANY = new ErrorReply(`ERR ${MAX_CLAIMS} claims of slots are already waiting`);
/**
 * By this text a group learns that its claim of slots has a rival.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export const UNDECIDED: ErrorReply = new ErrorReply(
  'TRYAGAIN this group is claiming some of these slots too',
);
const LACKS_RULES = new ErrorReply(
  `${SLOT_REFUSAL_TEXT}holders need the placement rules of the cluster, which this group lacks. Try again at feature level 3`,
);
/** Election timeouts that a group gets if the claim can do without its answer. */
const SHORT_ELECTIONS = 2;

/**
 * Keeps two groups from taking the same slots by ADDSLOTS or SEIZE. A leader notes what it wants, and then
 * asks all other groups. So of two rivals at least one hears of the other; the lower id goes first.
 */
export class Claims {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #calls: Calls;
  readonly #gossip: Gossip;
  readonly #open: Set<Claim> = new Set();

  constructor(host: GroupsHost, store: SlotStore, calls: Calls, gossip: Gossip) {
    this.#host = host;
    this.#store = store;
    this.#calls = calls;
    this.#gossip = gossip;
    // Another leader would answer for this group without knowing of them.
    host.events.leadershipChanged.add(() => this.#open.clear());
  }

  /**
   * Runs `take` once no other group objects, and what they know is in the own map. `lost`: the group whose
   * slots are seized, and those that the operator says are lost with it.
   */
  make(
    slots: readonly SlotRange[],
    lost: readonly string[],
    take: (done: Done) => void,
    done: Done,
  ): void {
    const state = this.#store.view?.state;
    if (state === undefined) take(done);
    else if (this.#open.size >= MAX_CLAIMS) done(TOO_MANY);
    else this.#agree(state, { group: state.self, slots }, lost, take, done);
  }

  #agree(
    state: SlotState,
    claim: Claim,
    lost: readonly string[],
    take: (done: Done) => void,
    done: Done,
  ): void {
    const others = rivalsOf(state).filter(({ id }) => !lost.includes(id));
    const { ranges, groups, placement } = state;
    const message = JSON.stringify({ ranges, groups, placement, claim });
    let awaited = others.length + 1;
    const finish: Done = (reply) => {
      awaited = -1;
      this.#open.delete(claim);
      done(reply);
    };
    // An empty server has yet to found the group that will serve them.
    const taken: Done = (reply) => {
      if (isError(reply) || this.#store.leader === null) finish(reply);
      else this.#announce(others, () => finish(reply));
    };
    const answered: Done = (reply) => {
      if (awaited < 0) return;
      if (isError(reply)) finish(reply);
      else if (!this.#open.has(claim)) finish(LEADER_CHANGED);
      else if (--awaited === 0) take(taken);
    };
    this.#open.add(claim);
    for (const group of others) this.#ask(group, message, lost.length > 0, answered);
    answered(OK);
  }

  /**
   * The groups refuse commands for the slots until they know. Their usual connections may be stalled for
   * seconds after a partition, so they are told over new ones, like the claim.
   */
  #announce(groups: readonly GroupRecord[], done: () => void): void {
    const calls = this.#calls;
    const text = newsText(this.#store.view?.state ?? { ranges: [], groups: [] });
    const timeout = this.#host.settings.raftElectionTimeout;
    fanOut<GroupRecord, Reply>(
      groups.filter(({ status }) => status === 'active'),
      ({ id }, answer) =>
        calls.once(
          () => calls.addresses(id),
          ['RAFT.SLOTS', 'NEWS', id, text],
          { timeout, callee: id },
          answer,
        ),
      done,
    );
  }

  /** A silent group may have got some of the slots by a move, and have keys in them. */
  #ask({ id, status }: GroupRecord, message: string, isSeizure: boolean, done: Done): void {
    const calls = this.#calls;
    const isNeeded = status === 'active';
    const ifLost = isSeizure
      ? `add ${ALSO_LOST} ${id}`
      : 'remove it with RAFT.SLOTS FORGET or SEIZE';
    const timeout = isNeeded
      ? calls.timeout / 2
      : SHORT_ELECTIONS * this.#host.settings.raftElectionTimeout;
    const words = ['RAFT.SLOTS', 'NEWS', id, message];
    calls.once(
      () => calls.addresses(id),
      words,
      { timeout, callee: id },
      (reply) => {
        const news = newsIn(reply);
        if (!isError(news)) this.#gossip.heard(news, done);
        else if (news.text.startsWith(SLOT_REFUSAL_TEXT)) done(news);
        else if (!isNeeded && !news.text.includes(UNDECIDED.text)) done(OK);
        else {
          done(
            new ErrorReply(
              `ERR group ${id} may hold these slots, and has not answered (${news.text}). Try again, or ` +
                `${ifLost} if it is lost for good`,
            ),
          );
        }
      },
    );
  }

  /** Another group's map has come, and perhaps its claim. The answer is this group's map. */
  heard({ claim, ...news }: NewsMessage, done: Done): void {
    const answer = (fenced: Reply): void => {
      const refusal = isError(fenced) ? fenced : claim && this.#objection(claim, news.placement);
      if (isError(refusal)) done(refusal);
      else this.#gossip.heard(news, done);
    };
    // The entry shows that no later leader has a claim of which this one knows nothing.
    if (claim === undefined || this.#store.leader === null) answer(OK);
    else this.#store.change({ kind: 'fence' }, answer);
  }

  #objection(theirs: Claim, placement: Placement | undefined): ErrorReply | null {
    if ((placement?.version ?? 0) < (this.#store.view?.rulesVersion ?? 0)) return LACKS_RULES;
    for (const own of this.#open) {
      const [both] = within(own.slots, theirs.slots);
      if (both !== undefined) return own.group < theirs.group ? slotIsBusy(both.first) : UNDECIDED;
    }
    return null;
  }
}

/** A record of version 0 is only what an operator has listed, or a restore has left. */
function rivalsOf({ self, groups }: SlotState): GroupRecord[] {
  return groups.filter(
    ({ id, status, version }) => id !== self && status !== 'forgotten' && version > 0,
  );
}
