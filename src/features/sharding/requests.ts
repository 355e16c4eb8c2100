import { splitAddress } from '../../base/address.ts';
import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { WITNESS_TEXT } from '../../base/protocol-texts.ts';
import { DEFERRED, type Deferred } from '../../commands/local.ts';
import { INVALID_ADDRESS } from '../../commands/raft/errors.ts';
import { parseRanges } from '../../commands/slots/arguments.ts';
import { slotIsBusy } from '../../commands/slots/slot-entry.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { JOINING, LOADING } from '../../server/errors.ts';
import { LEADER_CHANGED } from '../../server/node/own-proposal.ts';
import { redirect } from '../../server/node/redirect.ts';
import type { Session } from '../../server/session/session.ts';
import { awaitsIntroduction, dismissed, isInUse, kept } from '../../slots/directory.ts';
import {
  formatRanges,
  normalized,
  overlap,
  type SlotRange,
  within,
  without,
} from '../../slots/ranges.ts';
import { type GroupRecord, heldBy } from '../../slots/state.ts';
import { ALSO_LOST, type Claims } from './claims.ts';
import type { Founding } from './founding.ts';
import type { Gossip } from './gossip.ts';
import type { Done, GroupsHost } from './host.ts';
import { readNews, readPiece } from './messages.ts';
import type { Intake } from './moves/intake.ts';
import type { Moves } from './moves/moves.ts';
import type { InboundLinks } from './proxy/inbound-links.ts';
import type { Quarantine } from './quarantine.ts';
import { EXTERNAL, type SlotStore } from './slot-store.ts';
import { unshard } from './unsharding.ts';

const SYNTAX = new ErrorReply('ERR unknown subcommand or wrong number of arguments for RAFT.SLOTS');
export const NODES_ONLY: ErrorReply = new ErrorReply(
  'WRONGPASS only nodes may send this: authenticate with raft.cluster-password',
);
const NOT_SHARDED = new ErrorReply('ERR this group is not linked to another: use CLUSTER MEET');
const ADMIT_LOSS = 'ACCEPT-DATA-LOSS';
const KEEP_HIDES = new ErrorReply(
  `ERR another group's keys in these slots would be hidden. Add ${ADMIT_LOSS}`,
);
const KEEP_WAITS = new ErrorReply('ERR slots are moving from this group. Wait, or cancel the move');

export interface RequestParts {
  readonly store: SlotStore;
  readonly founding: Founding;
  readonly gossip: Gossip;
  readonly claims: Claims;
  readonly moves: Moves;
  readonly intake: Intake;
  readonly inbound: InboundLinks;
  readonly quarantine: Quarantine;
  /** The JSON of RAFT.SLOTS STATE. */
  describe(): string;
}

/** A subcommand of RAFT.SLOTS that a leader or a guest serves. `args` begin after its name. */
export interface Handler {
  /** Negative: at least so many. */
  readonly arity: number;
  /**
   * Who sends it. A `group` names the receiver's id first, in case another one has its address now.
   * What a `leader` sends is served by any member.
   */
  readonly from: 'operator' | 'stranger' | 'group' | 'leader';
  /** `session`: absent for this node's own requests. */
  run(args: Args, done: Done, session?: Session): void;
}

/** RAFT.SLOTS: what groups send each other, and what the CLUSTER commands become on a leader. */
export class Requests {
  readonly #host: GroupsHost;
  readonly #parts: RequestParts;
  readonly #handlers: Map<string, Handler> = new Map();

  constructor(host: GroupsHost, parts: RequestParts) {
    this.#host = host;
    this.#parts = parts;
    const { store, founding, gossip, claims, moves, intake } = parts;
    this.add('MEET', 'stranger', 2, (args, done) =>
      valid(readNews(args.string(1)), done, (news) => gossip.met(args.string(0), news, done)),
    );
    this.add('NEWS', 'group', 2, (args, done) =>
      valid(readNews(args.string(1)), done, (news) => claims.heard(news, done)),
    );
    this.add('FOUND', 'group', 1, (_args, done) => founding.fromGuest(done));
    this.add('PIECE', 'group', 3, (args, done) => {
      const keys = Buffer.from(args.buffer.subarray(args.start(2), args.end(2)));
      if (host.node.replica === null)
        founding.fromGuest((reply) => done(isError(reply) ? reply : 'busy'));
      else valid(readPiece(args.string(1)), done, (message) => intake.piece(message, keys, done));
    });
    this.add('DROP', 'group', 4, (args, done) => {
      const attempt = [Number(args.string(2)) || 0, Number(args.string(3)) || 0] as const;
      store.change({ kind: 'drop', source: args.string(1), attempt }, done);
    });
    this.add('LINK', 'operator', 1, (args, done) =>
      valid(splitAddress(args.string(0)) ?? INVALID_ADDRESS, done, (address) =>
        gossip.meet(address, done),
      ),
    );
    this.add('CLAIM', 'operator', -1, (args, done) =>
      valid(parseRanges(args.strings()), done, (slots) => this.#claim(slots, done)),
    );
    this.add('MOVE', 'operator', -2, (args, done) =>
      valid(
        store.view === null ? NOT_SHARDED : parseRanges(args.strings().slice(1)),
        done,
        (slots) => moves.start(args.string(0), slots, done),
      ),
    );
    this.add('CANCEL', 'operator', -1, (args, done) =>
      valid(parseRanges(args.strings()), done, (slots) => {
        moves.cancel((move) => overlap(move.slots, slots));
        done(OK);
      }),
    );
    this.add('FORGET', 'operator', 1, (args, done) => this.#forget(args.string(0), done));
    this.add('UNSHARD', 'operator', 0, (_args, done) => unshard(host, parts, done));
    this.add('KEEP', 'operator', -1, (args, done) => this.#keep(args.strings(), done));
    this.add('SEIZE', 'operator', -1, (args, done) => this.#seize(args, done));
  }

  add(name: string, from: Handler['from'], arity: number, run: Handler['run']): void {
    this.#handlers.set(name, { arity, from, run });
  }

  /** From a connection. */
  receive(session: Session, args: Args, defer: () => Done): Reply | Deferred {
    const name = args.count > 1 ? args.string(1).toUpperCase() : '';
    if (name === 'STATE' && args.count === 2) return this.#parts.describe();
    const isProxy = name === 'PROXY' && args.count === 5;
    const handler = this.#handlers.get(name);
    const count = args.count - 2;
    if (
      !isProxy &&
      !(handler && (handler.arity < 0 ? count >= -handler.arity : count === handler.arity))
    ) {
      return SYNTAX;
    }
    const from = handler?.from ?? 'group';
    const needsPassword = from !== 'operator' && this.#host.settings.raftClusterPassword !== '';
    if (needsPassword && !session.isNode) return NODES_ONLY;
    const isMember = isProxy && this.#isFromMember(args.string(2));
    if (from === 'group' && !isMember && this.#isOther(args.string(2))) {
      this.#parts.quarantine.calledAs(args.string(2), name === 'NEWS' ? args.string(3) : null);
      // The call after an introduction is refused here too, and brings the quarantine a slot map.
      return name === 'CALLER' ? OK : wrongGroup(args.string(2));
    }
    const refusal =
      (from === 'leader' ? null : this.#notLeading(session.isSecure)) ??
      (from === 'group' ? this.#notFor(args.string(2), isMember) : null);
    if (refusal !== null) return refusal;
    if (handler === undefined) return this.#acceptLink(session, args);
    if (this.#parts.store.isExternal && (name !== 'PIECE' || this.#host.node.replica === null))
      return EXTERNAL;
    handler.run(args.rest(2), defer(), session);
    return DEFERRED;
  }

  #acceptLink(session: Session, args: Args): Reply | Deferred {
    const name = args.string(2);
    const isAllowed = (): boolean => this.#isFromMember(name) || !this.#isOther(name);
    const request = { origin: args.string(3), incarnation: args.string(4), isAllowed };
    const link = this.#parts.inbound.accept(session, request);
    return isError(link) ? link : DEFERRED;
  }

  /** From this node. `args` begin with the subcommand. */
  runHere(args: Args, done: Done): void {
    const refusal = this.#parts.store.isExternal ? EXTERNAL : this.#notLeading(false);
    if (refusal !== null) done(refusal);
    else this.#handlers.get(args.string(0))?.run(args.rest(1), done);
  }

  #notLeading(isSecure: boolean): ErrorReply | null {
    const { state, replica } = this.#host.node;
    if (this.#host.settings.raftWitness)
      return new ErrorReply(`ERR ${WITNESS_TEXT} serves no slots`);
    if (replica === null)
      return state === 'uninitialized' ? null : state === 'joining' ? JOINING : LOADING;
    if (!replica.isLeader) return redirect(replica, isSecure);
    return this.#parts.store.leader === null ? LEADER_CHANGED : null;
  }

  /** Whether this node is not in the group, as far as it knows. It must not redirect the caller then. */
  #isOther(group: string): boolean {
    const { view, isAwaited } = this.#parts.store;
    const { state, replica, isAboutToInit } = this.#host.node;
    const isEmpty = state === 'uninitialized' || isAboutToInit;
    if (isAwaited || (replica === null && !isEmpty)) return false;
    const slots = replica?.keyspace.slots;
    if (slots && awaitsIntroduction(slots.state, replica.clusterId)) return true;
    return (view?.state.self ?? replica?.clusterId) !== group;
  }

  /** Whether a proxy link asks for this group as its own members do: see `Calls`. */
  #isFromMember(name: string): boolean {
    const { replica } = this.#host.node;
    const self = (replica?.keyspace.slots ?? replica?.keyspace.formerSlots)?.state.self;
    if (replica === null || self === undefined) return false;
    if (name === replica.clusterId) return true;
    return name === self && [...replica.peers.all()].some(({ level }) => level === SECOND_LEVEL);
  }

  #notFor(group: string, isMember: boolean): ErrorReply | null {
    const { view, decides } = this.#parts.store;
    if (!isMember && view?.state.self !== group) return wrongGroup(group);
    // Members settle what they had sent while the group was sharded.
    return decides || view === null ? null : LEADER_CHANGED;
  }

  #claim(slots: readonly SlotRange[], done: Done): void {
    const { store, founding, claims } = this.#parts;
    const isGuest = this.#host.node.replica === null;
    const [busy] = within(slots, store.view?.state.ranges ?? (isGuest ? [] : slots));
    if (busy !== undefined) {
      done(slotIsBusy(busy.first));
      return;
    }
    const take = (taken: Done): void => store.change({ kind: 'claim', slots }, taken);
    claims.make(slots, [], take, (reply) => {
      if (isGuest && !isError(reply)) founding.fromGuest(done);
      else done(reply);
    });
  }

  #forget(id: string, done: Done): void {
    const { store } = this.#parts;
    const { view } = store;
    const group = view?.group(id);
    if (view === null || group === undefined) done(new ErrorReply(`ERR unknown group ${id}`));
    else if (isInUse(view.state, id)) {
      const slots = formatRanges(heldBy(view.state, id));
      const what = slots === '' ? 'is receiving slots' : `holds slots ${slots}`;
      done(
        new ErrorReply(
          `ERR group ${id} ${what}. Move them away first: balsa-admin cluster remove. If the group is ` +
            'lost for good, use RAFT.SLOTS SEIZE',
        ),
      );
    } else if (group.status === 'forgotten') done(OK);
    else this.#dismiss(group, done);
  }

  #dismiss(group: GroupRecord, done: Done): void {
    const news = { ranges: [], groups: [dismissed(group)] };
    this.#parts.store.change({ kind: 'news', news }, done);
  }

  /** Ends a dispute over slots that two groups hold. */
  #keep(words: readonly string[], done: Done): void {
    const { store, moves } = this.#parts;
    const state = store.view?.state;
    const isAdmitted = words.length > 1 && words.at(-1)?.toUpperCase() === ADMIT_LOSS;
    const slots = isAdmitted ? parseRanges(words.slice(0, -1)) : KEEP_HIDES;
    if (state === undefined) done(NOT_SHARDED);
    else if (isError(slots)) done(slots);
    // The target of a move would take the higher epoch for a sign that it has the slots.
    else if (state.departure !== null || !moves.isIdle) done(KEEP_WAITS);
    else if (without(slots, heldBy(state, state.self)).length > 0)
      done(new ErrorReply(`ERR slots ${formatRanges(slots)} are not all held by this group`));
    else store.change({ kind: 'news', news: { ranges: kept(state, slots), groups: [] } }, done);
  }

  #seize(args: Args, done: Done): void {
    const { store } = this.#parts;
    const group = args.string(0);
    const noSlots = new ErrorReply(`ERR no other group ${group} holds slots`);
    if (
      store.view === null ||
      group === store.view.state.self ||
      !isInUse(store.view.state, group)
    ) {
      done(noSlots);
    } else if (args.count < 2 || !args.is(1, ADMIT_LOSS)) {
      done(
        new ErrorReply(
          `ERR the slots of group ${group} would be served without its keys. Add ${ADMIT_LOSS}`,
        ),
      );
    } else if (args.count > 2 && !(args.count > 3 && args.is(2, ALSO_LOST))) done(SYNTAX);
    else {
      const take = (taken: Done): void => {
        if (store.view !== null && !isInUse(store.view.state, group)) taken(noSlots);
        else {
          this.#host.logger.warning(`Seizing the slots of group ${group}: its keys are given up`);
          store.change({ kind: 'seize', group }, (reply) => {
            const record = isError(reply) ? undefined : store.view?.group(group);
            if (record === undefined) taken(reply);
            else this.#dismiss(record, () => taken(reply));
          });
        }
      };
      const lost = [group, ...args.strings().slice(3)];
      this.#parts.claims.make(normalized(heldBy(store.view.state, group)), lost, take, done);
    }
  }
}

function wrongGroup(group: string): ErrorReply {
  return new ErrorReply(`WRONGGROUP this node is not in group ${group}`);
}

function valid<T>(value: T | ErrorReply, done: Done, then: (value: T) => void): void {
  if (isError(value)) done(value);
  else then(value);
}
