import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { exclusion } from '../../commands/load/exclusions.ts';
import { parseSlotConfig } from '../../config/formats.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, isError, OK } from '../../resp/reply.ts';
import { LEADER_CHANGED } from '../../server/node/own-proposal.ts';
import { asActive } from '../../slots/directory.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { ALL_SLOTS, countSlots, formatRanges } from '../../slots/ranges.ts';
import { firstState, heldBy, type SlotState } from '../../slots/state.ts';
import { wholeState } from '../../slots/unsharding.ts';
import type { Done, GroupsHost } from './host.ts';
import { OLD_LEVEL, type SlotStore } from './slot-store.ts';
import type { Waits } from './waits.ts';

const NOT_FOUNDED = new ErrorReply('TRYAGAIN the group is still being created');

/** How a group gets its first slot map: from a guest, from `raft.slot-config`, or with all slots. */
export class Founding {
  readonly #host: GroupsHost;
  readonly #store: SlotStore;
  readonly #waits: Waits;
  /** A leader holds commands: this group may be about to begin with only some of the slots. */
  isPending = true;
  #isProposed = false;

  constructor(host: GroupsHost, store: SlotStore, waits: Waits) {
    this.#host = host;
    this.#store = store;
    this.#waits = waits;
    host.events.turnEnded.add((replica) => {
      if (this.isPending) this.look(replica);
    });
    host.events.started.add(() => {
      // It stopped before it had made its log.
      if (host.node.replica !== null || store.guest === null) return;
      if (store.guest.intent === 'found') this.fromGuest(() => {});
      else if (store.guest.intent === 'join') store.changeGuest({ intent: 'none' });
    });
  }

  /** Ends {@link isPending}, or appends the entry that will. */
  look(replica: Replica): void {
    const { keyspace } = replica;
    if (replica.snapshots.isLoading) return;
    // A group that has stopped being sharded keeps all slots, whatever it was told at its creation.
    const isNew = keyspace.slots === null && keyspace.formerSlots === null;
    const state = isNew ? this.#wanted(replica) : null;
    if (state === null) this.isPending = false;
    if (state === null || this.#isProposed) return;
    const { leader } = this.#store;
    if (keyspace.size > 0 || (leader !== null && keyspace.level === FIRST_LEVEL)) {
      const why = keyspace.size > 0 ? 'it already has keys' : 'it is at feature level 1';
      this.#host.logger.warning(
        `This group serves all slots, not only ${formatRanges(heldBy(state, state.self)) || 'none'}: ` +
          `${why}. Remove raft.slot-config, and move slots with balsa-admin cluster`,
      );
      this.isPending = false;
      return;
    }
    if (leader === null) return;
    this.#isProposed = true;
    this.#store.change({ kind: 'found', state }, () => {
      this.#isProposed = false;
    });
  }

  #wanted({ clusterId }: Replica): SlotState | null {
    const { guest } = this.#store;
    if (guest?.intent === 'found' && guest.state.self === clusterId) return asActive(guest.state);
    const slots = parseSlotConfig(this.#host.settings.raftSlotConfig) ?? ALL_SLOTS;
    return countSlots(slots) === SLOTS ? null : firstState(clusterId, slots);
  }

  /** A guest becomes the only member of a new group, with the slots that it has claimed. */
  fromGuest(done: Done): void {
    const { node, admin, settings } = this.#host;
    const finish = (): void =>
      this.#waits.until(
        () => this.#store.decides,
        settings.raftJoinTimeout,
        (isFounded) => done(isFounded ? OK : NOT_FOUNDED),
      );
    if (node.replica !== null) {
      finish();
      return;
    }
    const saved =
      settings.raftMaxFeatureLevel === FIRST_LEVEL
        ? OLD_LEVEL
        : this.#store.changeGuest({ intent: 'found' });
    if (isError(saved)) {
      done(saved);
      return;
    }
    const { state, nodeId } = this.#store.becomeGuest();
    admin.init(state.self, (reply) => (isError(reply) ? done(reply) : finish()), nodeId);
  }

  /** On the leader: why this group, which is not sharded, must stay so for now; null: it need not. */
  get refusal(): ErrorReply | null {
    const keyspace = this.#store.leader?.keyspace;
    return keyspace?.slots === null && !this.isPending
      ? exclusion(keyspace, 'first-sharding')
      : null;
  }

  /** On the leader: a group that was not sharded holds all slots from now on. */
  ensureSharded(done: Done): void {
    const { leader, decides } = this.#store;
    const { refusal } = this;
    if (decides) done(OK);
    else if (refusal !== null) done(refusal);
    else if (leader === null) done(LEADER_CHANGED);
    else if (this.isPending || leader.keyspace.slots !== null) done(NOT_FOUNDED);
    else {
      const state = wholeState(leader.clusterId, leader.keyspace.formerSlots?.state);
      this.#store.change({ kind: 'found', state }, done);
    }
  }
}
