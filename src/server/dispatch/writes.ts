import { assert } from '../../base/assert.ts';
import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { AS_USER } from '../../commands/acl/internal-users.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { SPARING } from '../../commands/transactions/sparing.ts';
import { EntryHeader } from '../../replica/entry-header.ts';
import type { Replica } from '../../replica/replica.ts';
import { lastRoomRefusal } from '../../replica/space/deletions.ts';
import { NO_SPACE_FOR_ENTRY } from '../../replica/space/verdict.ts';
import { Args } from '../../resp/args.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import type { Access } from '../access/access.ts';
import type { Shared } from '../node/shared.ts';
import { awaitsOutcome } from '../proxy/client-queue.ts';
import type { ScriptAdmission } from '../scripts/admission.ts';
import { type Entry, isPlanned, type ScriptPlanner } from '../scripts/planner.ts';
import { REPLY_OF_WRITE } from '../session/reply-state.ts';
import type { PendingReply } from '../session/session.ts';
import type { NodeFacts } from './facts.ts';
import { logRefusalOf } from './gates.ts';

type Parts = Pick<Shared, 'table' | 'services' | 'statistics' | 'now'> & {
  readonly facts: NodeFacts;
  readonly access: Access;
};

/** The only way for a client's command into the log. */
export class Writes {
  readonly #host: Parts;
  readonly #planner: ScriptPlanner;
  readonly #admission: ScriptAdmission;

  constructor(host: Parts, planner: ScriptPlanner, admission: ScriptAdmission) {
    this.#host = host;
    this.#planner = planner;
    this.#admission = admission;
  }

  /** On the leader: appends the parsed command, or returns why not. It is answered when it is applied. */
  admit(replica: Replica, pending: PendingReply, given: Args): ErrorReply | null {
    const { session, command, request } = pending;
    const { facts, statistics, services } = this.#host;
    const refusal =
      (command.kind === 'local' ? null : command.refusal?.(request, replica.keyspace.level)) ??
      logRefusalOf(command, facts) ??
      this.#spaceRefusal(replica, pending, given);
    if (refusal !== null) return refusal;
    pending.header =
      session.remote === null ? this.#originHeader(replica, pending) : session.remote.header;
    let args = given;
    if (command.kind !== 'local' && isPlanned(command)) {
      // A script or a transaction may need facts from the leader, which go into the log with it.
      const whole = { command, args, request };
      const shortage = this.#admission.refusal(replica.keyspace, whole);
      if (shortage !== null) {
        statistics.observer.refuse(command, false);
        return shortage;
      }
      if (command.group === 'scripting') session.share.expectScript();
      let entry = this.#planner.entry(replica, session, pending.db, whole);
      if (command.runsOthers === true) entry = this.#restrict(replica, pending, entry);
      pending.command = entry.command;
      pending.request = entry.request;
      args = entry.args;
    } else if (command.kind !== 'local' && command.usesIndex !== undefined)
      this.#restrict(replica, pending, { command, args, request });
    if (pending.slot !== NO_SLOT) {
      pending.header ??= new EntryHeader();
      pending.header.slot = pending.slot;
    }
    pending.state = REPLY_OF_WRITE;
    session.lastWrite = replica.propose(pending, args);
    assert(
      session.lastWrite === replica.raft.last,
      "a client's command is the last entry of the log",
    );
    services.slots?.appended(replica, command, request);
    return null;
  }

  /** On a disk that is nearly full, only small entries pass, and at last only those that delete enough. */
  #spaceRefusal(
    { space, keyspace }: Replica,
    pending: PendingReply,
    args: Args,
  ): ErrorReply | null {
    const { largestEntry, leastGain } = space.entryBounds;
    if (args.end(args.count - 1) - args.start(0) > largestEntry) return NO_SPACE_FOR_ENTRY;
    const { command } = pending;
    if (leastGain === 0 || command.kind === 'local') return null;
    const steps = command.twoPhase?.steps?.(pending.request) ?? null;
    // A DEL or a flush across groups frees space like any other.
    if (steps !== null && steps.length <= 1) {
      const [step] = steps;
      if (step === undefined || step.db >= keyspace.count) return null;
      return lastRoomRefusal(
        { command: step.command, args: step.source, db: keyspace.database(step.db) },
        leastGain,
      );
    }
    // Users, and the entries that end an import or a move, are too few to matter.
    const isClientWrite = command.flags.includes('write') && !this.#host.table.isInternal(command);
    if (!isClientWrite && command.runsOthers !== true && !command.flags.includes('may_replicate'))
      return null;
    return lastRoomRefusal({ command, args, db: keyspace.database(pending.db) }, leastGain);
  }

  /**
   * Names this node as the entry's origin, so that it can find the outcome in its log if it loses the lead.
   * Without an origin, the client may get TIMEOUT then.
   */
  #originHeader(
    { keyspace, outcomes, applied }: Replica,
    pending: PendingReply,
  ): EntryHeader | null {
    const { command, session, isPatient } = pending;
    const isRecovered = session.mode.proxies === 'all' || awaitsOutcome(pending);
    if (!isRecovered || keyspace.level === FIRST_LEVEL || command.kind === 'local') return null;
    const header = new EntryHeader();
    header.node = outcomes.self;
    header.incarnation = outcomes.incarnation;
    header.sequence = outcomes.nextSequence();
    header.protocol = pending.protocol;
    header.acknowledged = applied;
    if (isPatient) {
      header.waited = pending.waitedUntil(this.#host.now());
      header.timeOffset = pending.timeOffset;
    }
    return header;
  }

  /** Records the user and a lack of memory in the entry, so that all nodes refuse the same inner commands. */
  #restrict({ keyspace }: Replica, pending: PendingReply, entry: Entry): Entry {
    const { access, facts, table } = this.#host;
    const user = access.restricts(pending) ? pending.user : '';
    const isLow = (keyspace.isFollowing ? facts.sourceRefusal : facts.growthRefusal) !== null;
    if (user === '' && !isLow) return entry;
    if (keyspace.level === FIRST_LEVEL) {
      const asUser = user === '' ? entry : wrapped(table, entry, AS_USER, user);
      return isLow ? wrapped(table, asUser, SPARING) : asUser;
    }
    pending.header ??= new EntryHeader();
    pending.header.user = user;
    pending.header.isShort = isLow;
    return entry;
  }
}

/** Entries of level 1 have no header: internal commands carry the user and the memory mode. */
function wrapped(table: CommandTable, entry: Entry, name: string, user?: string): Entry {
  const { command, request, args } = entry;
  return {
    command: table.internal(name),
    args: Args.of([name, ...(user === undefined ? [] : [user]), ...args.strings()]),
    request: { user, command, request },
  };
}
