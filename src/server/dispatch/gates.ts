import type { Command } from '../../commands/command.ts';
import { refuseStranger } from '../../commands/connection/auth.ts';
import { NO_REPLICAS } from '../../commands/policy/stored.ts';
import { DISK_LOW, forBookkeeping } from '../../replica/space/verdict.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Access } from '../access/access.ts';
import { MAX_CLIENTS, MEMORY_FULL, NOAUTH } from '../errors.ts';
import type { Session } from '../session/session.ts';

const CLUSTER_DISABLED = new ErrorReply('ERR This instance has cluster support disabled');

const READ_MODES: ReadonlySet<string> = new Set(['readonly', 'readwrite']);

const AWAIT_EARLIER: ReadonlySet<string> = new Set([
  'client|pause',
  'client|unblock',
  'client|kill',
  'ft.cursor|read',
]);

/** What the gates know of this node. `facts.ts` computes it. */
export interface GateFacts {
  /** A leader is known, or was until a moment ago. */
  readonly clusterIsHealthy: boolean;
  /** The error for commands that may add data, while memory or disk space is short. */
  readonly growthRefusal: ErrorReply | null;
  /** The error for all writes, while this leader cannot append entries. */
  readonly logRefusal: ErrorReply | null;
  /** This node leads with fewer followers than `min-replicas-to-write`. */
  readonly lacksReplicas: boolean;
  readonly scriptPolicy: { refusal(canWait: boolean): ErrorReply | null };
  isInternal(command: Command): boolean;
  /** Whether the command may turn out to need no entry, and so no disk space (`trials.ts`). */
  mayChangeNothing(command: Command): boolean;
  /** Whether a client's command has keys, and this node knows none of them to be in its sharded group. */
  isForOtherGroups(command: Command, session: Session, args: Args): boolean;
  /** The groups share a `maxmemory` that even an empty dataset exceeds, as when a test provokes OOM. */
  readonly areAllGroupsFull: boolean;
  /** The standalone port answers CLUSTER, so that cluster clients can begin at the URL of `start()`. */
  readonly showsCluster: boolean;
  /** This node is a reader. It exists for local reads, so its standalone port accepts READONLY. */
  readonly isReader: boolean;
  readonly access: Pick<Access, 'refuse'>;
}

/**
 * Returns why a command is refused before its arguments are parsed, or null. The gates are calls and not a
 * list, because V8 inlines only a call that always goes to the same function.
 */
export function allGates(
  command: Command,
  session: Session,
  facts: GateFacts,
  args: Args,
): ErrorReply | null {
  return (
    checkLogin(command, session) ??
    session.port.refusal?.(command, args, session) ??
    facts.access.refuse(session, command, args) ??
    checkMode(command, session, facts) ??
    checkResources(command, session, facts, args)
  );
}

/** An internal command stands for a client's, whose permissions have been checked already. */
export function internalGates(
  command: Command,
  session: Session,
  facts: GateFacts,
): ErrorReply | null {
  return (
    checkLogin(command, session) ??
    checkMode(command, session, facts) ??
    checkResources(command, session, facts)
  );
}

function checkLogin(command: Command, session: Session): ErrorReply | null {
  if (session.isSurplus && !passesMaxClients(command)) {
    session.closeAfterReply();
    return MAX_CLIENTS;
  }
  if (session.authenticated || command.flags.includes('no_auth')) return null;
  const { port } = session;
  return port.answersStrangers && port.isPublic(command) ? null : refuseStranger(session, NOAUTH);
}

/** Beyond `maxclients`, nodes must still connect, and an operator must be able to use INFO and to act. */
function passesMaxClients({ kind, flags }: Command): boolean {
  if (flags.includes('admin') || flags.includes('no_auth')) return true;
  return kind === 'local' && !flags.includes('fast');
}

/** Checks that this kind of connection may send the command now. */
function checkMode(command: Command, session: Session, facts: GateFacts): ErrorReply | null {
  // In RESP2 a subscriber could not tell replies from messages.
  if (session.subscriptions !== null && session.protocol === 2 && !command.isForSubscribers) {
    return new ErrorReply(
      `ERR Can't execute '${command.name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET ` +
        'are allowed in this context',
    );
  }
  if (command.group === 'scripting' && command.kind !== 'local' && command.kind !== 'container') {
    // A script could call a command that this node has renamed, unless the log has the same renames.
    const canWait = !session.readOnly && session.transaction === null;
    return command.runsOthers === true ? facts.scriptPolicy.refusal(canWait) : null;
  }
  if (!session.mode.isStandalone) {
    // A subscription is a local command, which the router would never redirect.
    const subscribes = command.kind === 'local' && command.flags.includes('pubsub');
    return subscribes ? session.port.subscribersElsewhere(session.isSecure) : null;
  }
  if (command.group !== 'cluster' || facts.showsCluster) return null;
  return facts.isReader && READ_MODES.has(command.name) ? null : CLUSTER_DISABLED;
}

/** Checks memory, disk space and replicas. `writes.ts` checks again just before it appends. */
function checkResources(
  command: Command,
  session: Session,
  facts: GateFacts,
  args?: Args,
): ErrorReply | null {
  if (command.kind === 'read') return null;
  let refusal = shortageOf(command, facts);
  if (refusal !== null && isOfDisk(refusal, facts) && facts.mayChangeNothing(command))
    refusal = null;
  // An internal command is no client's write, or carries writes that are checked one by one.
  if (facts.lacksReplicas && command.flags.includes('write') && !facts.isInternal(command))
    refusal ??= NO_REPLICAS;
  if (refusal === null || refusal === MEMORY_FULL || args === undefined) return refusal;
  // What this group lacks does not concern a command that only passes through its node.
  return facts.isForOtherGroups(command, session, args) && !facts.areAllGroupsFull ? null : refusal;
}

function shortageOf(command: Command, facts: GateFacts): ErrorReply | null {
  const refusal = command.flags.includes('denyoom') ? facts.growthRefusal : null;
  return refusal ?? (command.flags.includes('write') ? logRefusalOf(command, facts) : null);
}

function isOfDisk(refusal: ErrorReply, facts: GateFacts): boolean {
  return refusal === DISK_LOW || refusal === facts.logRefusal;
}

/** The gate for disk space, which a command that may change nothing passes only once it needs an entry. */
export function diskGate(command: Command, facts: GateFacts): ErrorReply | null {
  const refusal = shortageOf(command, facts);
  const isLate = refusal !== null && isOfDisk(refusal, facts) && facts.mayChangeNothing(command);
  return isLate ? refusal : null;
}

/** Returns why the log does not take this command's entry, or null. */
export function logRefusalOf(command: Command, { logRefusal }: GateFacts): ErrorReply | null {
  return logRefusal && command.twoPhase?.releasesLocks ? forBookkeeping(logRefusal) : logRefusal;
}

/**
 * Whether a local command waits for the commands before it in a pipeline. INFO, MIGRATE or SUBSCRIBE must
 * see their effects, and must not affect them. SHUTDOWN, which has `no_multi`, must pass one that is stuck.
 */
export function awaitsEarlier({ name, group, flags }: Command): boolean {
  if (flags.includes('write') || group === 'pubsub' || AWAIT_EARLIER.has(name)) return true;
  return group === 'server' && !flags.includes('fast') && !flags.includes('no_multi');
}
