import { FIFTH_LEVEL } from '../../../base/feature-level.ts';
import { asLogIndex } from '../../../base/ids.ts';
import { hasUsers } from '../../../commands/acl/stored-users.ts';
import {
  existsAt,
  readDefinitions,
  wordsOfDefinitions,
} from '../../../commands/definitions/items.ts';
import { DEFINITIONS, isNews, MALFORMED_DEFINITIONS } from '../../../commands/definitions/merge.ts';
import { mayHaveOlderGroups, olderGroups } from '../../../commands/definitions/older-groups.ts';
import {
  hasJustDefined,
  isDeletion,
  stampsVersion,
  standingOf,
} from '../../../commands/definitions/stamps.ts';
import type { Keyspace } from '../../../keyspace/keyspace.ts';
import type { Replica } from '../../../replica/replica.ts';
import type { Args } from '../../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../../resp/reply.ts';
import { whenAllKnow } from '../../../server/access/news.ts';
import { LEADER_CHANGED } from '../../../server/node/own-proposal.ts';
import type { PendingReply } from '../../../server/session/session.ts';
import { NO_SLOT, SLOTS } from '../../../slots/key-slot.ts';
import { countSlots } from '../../../slots/ranges.ts';
import type { SlotView } from '../../../slots/slot-view.ts';
import { type GroupRecord, heldBy, otherGroups, type SlotState } from '../../../slots/state.ts';
import type { Calls } from '../calls/calls.ts';
import type { Done, GroupsHost } from '../host.ts';
import type { Requests } from '../requests.ts';
import type { SlotStore } from '../slot-store.ts';
import { Catalog, Recipient } from './recipient.ts';

/** Election timeouts for which a client's change waits for a group. */
const PATIENCE = 4;
/** Beyond this many, deletions are forgotten once all groups know them. */
const MAX_DELETIONS = 10_000;
const MAX_WAITING_REPLIES = 100_000;

export const NO_USERS: ErrorReply = new ErrorReply(
  'CLUSTERDOWN This group has not received the users of the cluster yet',
);

interface Parts {
  readonly store: SlotStore;
  readonly calls: Calls;
  readonly requests: Requests;
}

/** The reply to the change at `index`. */
interface WaitingReply {
  readonly index: number;
  readonly deadline: number;
  readonly send: () => void;
}

function otherHolders(state: SlotState): GroupRecord[] {
  return otherGroups(state).filter(({ id }) => heldBy(state, id).length > 0);
}

/** Keeps users, functions and loaded scripts alike in all groups: see commands/definitions/FORMAT.md. */
export class Definitions {
  readonly #host: GroupsHost;
  readonly #parts: Parts;
  readonly #recipients: Map<string, Recipient> = new Map();
  #replies: WaitingReply[] = [];
  #catalog: Catalog | null = null;
  #seen: SlotView | null = null;
  #isProposing = false;
  /** The group has the cluster's definitions, and this node enforces its users. */
  isComplete = false;

  constructor(host: GroupsHost, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    parts.requests.add('OFFER', 'group', 2, (args, done) => done(this.#offered(args.string(1))));
    parts.requests.add('DEFINE', 'group', -2, (args, done) => this.#define(args, done));
    host.events.turnEnded.add((replica) => {
      if (replica.keyspace.slots !== null) this.#turnEnded(replica);
    });
    host.events.memberTick.add(() => this.#look());
    host.events.leadershipChanged.add(({ isLeader }) => {
      if (isLeader && this.#replies.length === 0) this.#recipients.clear();
    });
    host.events.closing.add(() => {
      for (const { send } of this.#replies.splice(0)) send();
    });
  }

  /** Whether clients must wait, because this node may not know the cluster's users. */
  keepsOut(keyspace: Keyspace, { state }: SlotView): boolean {
    if (this.isComplete || this.#parts.store.isExternal) return false;
    return standingOf(keyspace) !== 'apart' && otherHolders(state).length > 0;
  }

  #turnEnded({ keyspace, isLeader, snapshots }: Replica): void {
    if (snapshots.isLoading) return;
    if (!this.isComplete && standingOf(keyspace) === 'complete') {
      this.#host.access.refresh();
      this.isComplete = true;
      this.#recipients.clear();
      this.#host.waiting.wake('slot-map');
    } else if (!isLeader) return;
    else if (keyspace.slots === this.#seen && stampsVersion(keyspace) === this.#catalog?.version)
      return;
    this.#look();
  }

  #catalogOf(keyspace: Keyspace): Catalog {
    const known = this.#catalog;
    const isCurrent =
      known?.version === stampsVersion(keyspace) &&
      known.isComplete === (standingOf(keyspace) === 'complete');
    this.#catalog = isCurrent ? known : new Catalog(keyspace);
    return this.#catalog;
  }

  /** A deposed leader goes on while its clients wait. */
  #look(): void {
    const { store, calls } = this.#parts;
    const { node } = this.#host;
    const view = node.replica?.keyspace.slots ?? null;
    const isAwaited = this.#replies.length > 0;
    // The group has stopped being sharded, so there is no other to wait for.
    if (view === null && isAwaited && node.replica?.keyspace.formerSlots) {
      this.#recipients.clear();
      this.#answer();
    }
    if (node.replica === null || view === null || !(store.decides || isAwaited)) return;
    const catalog = this.#catalogOf(node.replica.keyspace);
    this.#seen = view;
    const isForgotten = view.group(view.state.self)?.status === 'forgotten';
    const ids = store.isExternal || isForgotten ? [] : otherGroups(view.state).map(({ id }) => id);
    this.#recordLevels(catalog.keyspace, ids);
    if (store.isExternal) return;
    for (const id of this.#recipients.keys()) if (!ids.includes(id)) this.#recipients.delete(id);
    for (const id of ids) {
      const recipient =
        this.#recipients.get(id) ??
        new Recipient(this.#host, calls, id, () => this.#host.later(() => this.#look()));
      this.#recipients.set(id, recipient);
      recipient.serve(catalog, isAwaited);
    }
    if (isAwaited) this.#answer();
    if (!catalog.isComplete && this.#isFirst(catalog.keyspace, view.state))
      this.#propose([DEFINITIONS, 'complete']);
    else if (this.#mayPrune(catalog)) this.#propose([DEFINITIONS, 'prune']);
  }

  /** The answers to the offers tell whether any of the other groups is below level 5. */
  #recordLevels(keyspace: Keyspace, others: readonly string[]): void {
    if (keyspace.level < FIFTH_LEVEL || !this.#parts.store.decides) return;
    const levels = others.map((id) => this.#recipients.get(id)?.answer?.level);
    if (mayHaveOlderGroups(keyspace)) {
      if (levels.every((level = 0) => level >= FIFTH_LEVEL))
        this.#propose([olderGroups.name, 'NO']);
    } else if (levels.some((level = FIFTH_LEVEL) => level < FIFTH_LEVEL))
      this.#propose([olderGroups.name, 'YES']);
  }

  /** Whether no group has the definitions yet, and those of this one are to be the cluster's. */
  #isFirst(keyspace: Keyspace, state: SlotState): boolean {
    const held = countSlots(heldBy(state, state.self));
    if (held === 0 || (held < SLOTS && otherGroups(state).length === 0)) return false;
    const rank = this.#rank(keyspace);
    return otherHolders(state).every(({ id }) => {
      const answer = this.#recipients.get(id)?.answer;
      return answer?.isComplete === false && answer.rank < rank;
    });
  }

  #rank(keyspace: Keyspace): string {
    const merits = [!this.#host.access.isForAll, keyspace.size > 0, hasUsers(keyspace)];
    return merits.map(Number).join('') + keyspace.slots?.state.self;
  }

  #mayPrune({ stamps, version }: Catalog): boolean {
    if (stamps.size <= MAX_DELETIONS) return false;
    if ([...this.#recipients.values()].some(({ agreedAt }) => agreedAt !== version)) return false;
    return [...stamps.values()].filter(isDeletion).length > MAX_DELETIONS;
  }

  #propose(words: readonly string[]): void {
    if (this.#isProposing) return;
    this.#isProposing = true;
    this.#host.own.run(words, () => {
      this.#isProposing = false;
    });
  }

  #offered(digest: string): Reply {
    const keyspace = this.#parts.store.leader?.keyspace;
    if (keyspace === undefined) return LEADER_CHANGED;
    const catalog = this.#catalogOf(keyspace);
    const stamps = catalog.digest === digest ? null : [...catalog.stamps].flat();
    return [
      standingOf(keyspace),
      catalog.isComplete ? '' : this.#rank(keyspace),
      stamps,
      keyspace.level,
    ];
  }

  #define(args: Args, done: Done): void {
    const { leader } = this.#parts.store;
    const action = args.string(1);
    const definitions = readDefinitions(args, 2);
    if (leader === null || definitions === null || (action !== 'merge' && action !== 'complete')) {
      done(leader === null ? LEADER_CHANGED : MALFORMED_DEFINITIONS);
      return;
    }
    const answer = (reply: Reply): void => {
      const index = asLogIndex(stampsVersion(leader.keyspace));
      if (isError(reply)) done(reply);
      else whenAllKnow(this.#host.world, leader, index, () => done(OK));
    };
    const { keyspace } = leader;
    const news = definitions.filter(
      (one) => existsAt(keyspace.level, one.item) && isNews(keyspace, one),
    );
    if (news.length === 0 && (action === 'merge' || this.isComplete)) answer(OK);
    else this.#host.own.run([DEFINITIONS, action, ...wordsOfDefinitions(news)], answer);
  }

  /** True: the entry being applied has changed a definition, and is answered once all groups have it. */
  delays(pending: PendingReply, reply: Reply): boolean {
    const { command, slot, index } = pending;
    const { node, settings, access } = this.#host;
    if (slot !== NO_SLOT && (command.kind === 'local' || command.runsOthers !== true)) return false;
    if (node.replica === null || !hasJustDefined(node.replica.keyspace)) return false;
    if (this.#replies.length >= MAX_WAITING_REPLIES || this.#parts.store.isExternal) return false;
    const deadline = this.#host.now() + PATIENCE * settings.raftElectionTimeout;
    this.#replies.push({ index, deadline, send: () => access.acknowledge(pending, reply) });
    if (!node.replica.isLeader) this.#host.later(() => this.#look());
    return true;
  }

  #answer(): void {
    const now = this.#host.now();
    const replies = this.#replies;
    this.#replies = [];
    for (const reply of replies) {
      const behind = [...this.#recipients].filter(
        ([, { version, isLate }]) => version < reply.index && !isLate,
      );
      if (behind.length > 0 && now < reply.deadline) {
        this.#replies.push(reply);
        continue;
      }
      for (const [id, recipient] of behind) {
        recipient.isLate = true;
        this.#host.logger.warning(
          `Group ${id} has not confirmed a change of users, functions or scripts. It keeps the old ` +
            'ones until it can be reached',
        );
      }
      reply.send();
    }
    this.#host.touch();
  }
}
