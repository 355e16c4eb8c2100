import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { AS_USER } from '../../commands/acl/internal-users.ts';
import type { CommandTable } from '../../commands/command-table.ts';
import { SPARING } from '../../commands/transactions/sparing.ts';
import type { Settings } from '../../config/settings.ts';
import { EntryHeader } from '../../replica/entry-header.ts';
import type { Replica } from '../../replica/replica.ts';
import { lastRoomRefusal } from '../../replica/space/deletions.ts';
import { NO_SPACE_FOR_ENTRY } from '../../replica/space/verdict.ts';
import { Args } from '../../resp/args.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { NO_SLOT } from '../../slots/key-slot.ts';
import type { Services } from '../node/services/services.ts';
import type { Observer } from '../observe/observer.ts';
import type { ScriptAdmission } from '../scripts/admission.ts';
import { type Entry, isPlanned, type ScriptPlanner } from '../scripts/planner.ts';
import { REPLY_OF_WRITE } from '../session/reply-state.ts';
import type { PendingReply } from '../session/session.ts';
import { type GateFacts, logRefusalOf } from './gates.ts';

export interface WritesHost {
  readonly table: CommandTable;
  readonly settings: Settings;
  readonly facts: GateFacts & { readonly sourceRefusal: ErrorReply | null };
  readonly services: Services;
  readonly access: { restricts(pending: PendingReply): boolean };
  readonly statistics: { readonly observer: Observer };
  now(): number;
}

/** The only way for a client's command into the log. */
export class Writes {
  readonly #host: WritesHost;
  readonly #planner: ScriptPlanner;
  readonly #admission: ScriptAdmission;

  constructor(host: WritesHost, planner: ScriptPlanner, admission: ScriptAdmission) {
    this.#host = host;
    this.#planner = planner;
    this.#admission = admission;
  }

  /** On the leader: appends the parsed command, which is answered when applied, or refuses it. */
  admit(replica: Replica, pending: PendingReply, given: Args): ErrorReply | null {
    const { session, command, request } = pending;
    const { facts, statistics } = this.#host;
    const { level } = replica.keyspace;
    const ownRefusal =
      command.kind === 'local' ? null : (command.refusal?.(request, level) ?? null);
    if (ownRefusal !== null) return ownRefusal;
    const diskRefusal = logRefusalOf(command, facts) ?? this.#spaceRefusal(replica, pending, given);
    if (diskRefusal !== null) return diskRefusal;
    pending.header =
      session.remote === null ? this.#ownHeader(replica, pending) : session.remote.header;
    let args = given;
    if (command.kind !== 'local' && isPlanned(command)) {
      const whole = { command, args, request };
      const refusal = this.#admission.refusal(replica.keyspace, whole);
      if (refusal !== null) {
        statistics.observer.refuse(command, false);
        return refusal;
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
    this.#host.services.slots?.appended(replica, command, request);
    return null;
  }

  #spaceRefusal(
    { space, keyspace }: Replica,
    pending: PendingReply,
    args: Args,
  ): ErrorReply | null {
    const { largestEntry, leastGain } = space.verdict;
    if (args.end(args.count - 1) - args.start(0) > largestEntry) return NO_SPACE_FOR_ENTRY;
    const { command } = pending;
    if (leastGain === 0 || command.kind === 'local') return null;
    const steps = command.twoPhase?.steps?.(pending.request) ?? null;
    // A DEL or a flush across groups makes room like any other.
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

  /** An origin lets this node follow the command to the next leader. Null: its client is told instead. */
  #ownHeader({ keyspace, outcomes, applied }: Replica, pending: PendingReply): EntryHeader | null {
    const { command, session, isPatient } = pending;
    const isFollowed = session.mode.proxies === 'all' || isPatient;
    if (!isFollowed || keyspace.level === FIRST_LEVEL || command.kind === 'local') return null;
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

  /** Notes what limits the commands inside a script or transaction. */
  #restrict({ keyspace }: Replica, pending: PendingReply, entry: Entry): Entry {
    const { access, facts, table } = this.#host;
    const user = access.restricts(pending) ? pending.user : '';
    const isShort = (keyspace.isFollowing ? facts.sourceRefusal : facts.growthRefusal) !== null;
    if (user === '' && !isShort) return entry;
    if (keyspace.level === FIRST_LEVEL) {
      const asUser = user === '' ? entry : wrapped(table, entry, AS_USER, user);
      return isShort ? wrapped(table, asUser, SPARING) : asUser;
    }
    pending.header ??= new EntryHeader();
    pending.header.user = user;
    pending.header.isShort = isShort;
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
