import { asNodeId, type NodeId } from '../../base/ids.ts';
import { isTransient } from '../../client/errors.ts';
import { exclusion } from '../../commands/load/exclusions.ts';
import { dataMembers, witnessesOf } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { endWaits } from '../../server/session/end-waits.ts';
import { isInUse } from '../../slots/directory.ts';
import type { Calls } from './calls/calls.ts';
import type { Done, GroupsHost } from './host.ts';
import { newsText } from './messages.ts';
import type { Requests } from './requests.ts';
import type { SlotStore } from './slot-store.ts';
import type { Waits } from './waits.ts';

const BUSY = new ErrorReply('TRYAGAIN another member is being removed');
const OTHER_NODE = new ErrorReply('ERR expected the id of this node, and BEGIN or END');
/** Election timeouts for which a member holds commands if its removal neither comes nor is called off. */
const DRAIN_ELECTIONS = 3;
export const GIVE_UP_SLOTS = 'GIVE-UP-EMPTY-SLOTS';
const BAD_ID = new ErrorReply(`ERR expected a node id, and optionally ${GIVE_UP_SLOTS}`);
const LAST_MEMBER = new ErrorReply(
  'ERR this is the last member of a group with slots. Move them away first: balsa-admin cluster remove',
);

/** No key is in the dataset, or on its way to or from it. */
export function isEmpty({ keyspace }: Replica): boolean {
  return keyspace.size === 0 && exclusion(keyspace, 'leaving') === null;
}

export interface LeavingParts {
  readonly store: SlotStore;
  readonly calls: Calls;
  readonly requests: Requests;
  readonly waits: Waits;
}

/**
 * RAFT.SLOTS LEAVE, on a leader: removes a member. The last one takes its group out of the cluster, and
 * stays while the group has slots, unless they have no keys and are given up. One request runs at a time,
 * so two members cannot both pass that check.
 */
export class Leaving {
  readonly #host: GroupsHost;
  readonly #parts: LeavingParts;
  #isBusy = false;

  constructor(host: GroupsHost, parts: LeavingParts) {
    this.#host = host;
    this.#parts = parts;
    parts.requests.add('DRAIN', 'leader', 2, (args, done) => {
      const begins = args.is(1, 'BEGIN');
      if (args.string(0) !== `${host.node.replica?.self}` || !(begins || args.is(1, 'END')))
        done(OTHER_NODE);
      else this.#drainHere(begins, () => done(OK));
    });
    parts.requests.add('LEAVE', 'operator', -1, (args, done) => {
      const { replica } = host.node;
      const givesUp = args.count === 2 && args.is(1, GIVE_UP_SLOTS);
      const isValid = /^\d{1,10}$/.test(args.string(0)) && (args.count === 1 || givesUp);
      if (replica === null || !isValid) done(BAD_ID);
      else if (this.#isBusy) done(BUSY);
      else {
        this.#isBusy = true;
        this.#remove(replica, Number(args.string(0)), givesUp, (reply) => {
          this.#isBusy = false;
          const isPassing = isError(reply) && isTransient(reply);
          done(isPassing ? new ErrorReply(reply.text.replace(/^ERR/, 'TRYAGAIN')) : reply);
        });
      }
    });
  }

  #remove(replica: Replica, id: number, givesUp: boolean, done: Done): void {
    const members = dataMembers(replica.raft.configuration);
    const mustStay = (): boolean => this.#hasSlots && !(givesUp && isEmpty(replica));
    if (!members.some((member) => member.id === id)) done(OK);
    else if (members.length > 1) this.#drainAndRemove(replica, asNodeId(id), done);
    else if (mustStay()) done(LAST_MEMBER);
    else this.#dissolve(replica, mustStay, done);
  }

  /** A removed node stops at once, and could not tell its clients the outcome of commands under way. */
  #drainAndRemove(replica: Replica, id: NodeId, done: Done): void {
    this.#drain(replica, id, true, () =>
      this.#host.admin.removeNode(id, false, (reply) => {
        if (isError(reply)) this.#drain(replica, id, false, () => {});
        done(reply);
      }),
    );
  }

  /** A member that is down, or of an older release, is removed without. */
  #drain(replica: Replica, id: NodeId, begins: boolean, done: () => void): void {
    const member = replica.member(id);
    if (id === replica.self) this.#drainHere(begins, done);
    else if (member === undefined || !replica.peers.link(id)) done();
    else {
      const { calls } = this.#parts;
      const words = ['RAFT.SLOTS', 'DRAIN', `${id}`, begins ? 'BEGIN' : 'END'];
      calls.once(() => [member], words, { timeout: 1, group: calls.ownGroup }, done);
    }
  }

  #drainHere(begins: boolean, done: () => void): void {
    const { dispatcher, clients, settings } = this.#host;
    dispatcher.pause.drain(begins ? DRAIN_ELECTIONS * settings.raftElectionTimeout : 0);
    // Those who have asked for the removal wait for it.
    const isIdle = (): boolean =>
      endWaits(this.#host) &&
      [...clients.all()].every(
        ({ session }) =>
          session.unanswered === 0 || /^(raft\.slots|cluster)/.test(session.lastCommand),
      );
    this.#parts.waits.until(() => !begins || isIdle(), settings.raftElectionTimeout, done);
  }

  get #hasSlots(): boolean {
    const { view } = this.#parts.store;
    return view === null || isInUse(view.state, view.state.self);
  }

  #dissolve({ raft }: Replica, mustStay: () => boolean, done: Done): void {
    const { waits, calls } = this.#parts;
    const hasNoWitness = (): boolean =>
      !witnessesOf(raft.committedConfiguration).some(({ isHosted }) => isHosted === true);
    const finish = (told: Reply): void => this.#drainHere(true, () => stop(told));
    const stop = (told: Reply): void => {
      if (mustStay()) {
        this.#host.dispatcher.pause.drain(0);
        done(LAST_MEMBER);
        return;
      }
      if (isError(told)) {
        this.#host.logger.warning(
          `Could not tell the other groups that this one leaves: ${told.text}. Use CLUSTER FORGET there`,
        );
      }
      done(OK);
      this.#host.lifecycle.removed();
    };
    // A host deletes its witness only if the group tells it to.
    waits.until(hasNoWitness, calls.timeout / 2, () =>
      this.#hasSlots ? finish(OK) : this.#tellOthers(finish),
    );
  }

  /** They would go on calling this group. */
  #tellOthers(done: Done): void {
    const { store, calls } = this.#parts;
    const state = store.view?.state;
    const others = state?.groups.filter(
      ({ id, status }) => id !== state.self && status === 'active',
    );
    const other =
      others?.find(({ id }) => state !== undefined && isInUse(state, id)) ?? others?.[0];
    if (state === undefined || other === undefined) done(OK);
    else {
      const options = { timeout: calls.timeout, callee: other.id };
      const send = (words: readonly string[], then: Done): void =>
        calls.once(() => calls.addresses(other.id), ['RAFT.SLOTS', ...words], options, then);
      // It refuses to forget a group that still has slots in its own map.
      send(['NEWS', other.id, newsText(state)], (reply) =>
        isError(reply) ? done(reply) : send(['FORGET', state.self], done),
      );
    }
  }
}
