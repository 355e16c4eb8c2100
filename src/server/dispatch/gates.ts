import type { Command } from '../../commands/command.ts';
import { refuseStranger } from '../../commands/connection/auth.ts';
import { NO_REPLICAS } from '../../commands/policy/stored.ts';
import { forBookkeeping } from '../../replica/space/verdict.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import { MAX_CLIENTS, MEMORY_FULL, NOAUTH } from '../errors.ts';
import type { Session } from '../session/session.ts';

const CLUSTER_DISABLED = new ErrorReply('ERR This instance has cluster support disabled');

const READ_MODES: ReadonlySet<string> = new Set(['readonly', 'readwrite']);

const AFFECT_CLIENTS: ReadonlySet<string> = new Set([
  'client|pause',
  'client|unblock',
  'client|kill',
]);

/** What gates may know besides the command and its session. */
export interface GateFacts {
  /** A leader is known, or was until a moment ago. */
  readonly clusterIsHealthy: boolean;
  /** Why commands that may add data are refused, for lack of memory or disk space; null: they are not. */
  readonly growthRefusal: ErrorReply | null;
  /** Why this node, as leader, accepts no new entries; null: it does. */
  readonly logRefusal: ErrorReply | null;
  /** This node leads with fewer followers than `min-replicas-to-write`. */
  readonly lacksReplicas: boolean;
  readonly scriptPolicy: { refusal(canWait: boolean): ErrorReply | null };
  isInternal(command: Command): boolean;
  /** Whether a client's command has keys, and this node knows none of them to be in its sharded group. */
  isForOtherGroups(command: Command, session: Session, args: Args): boolean;
  /** The groups share a `maxmemory` that even an empty dataset exceeds, as when a test provokes OOM. */
  readonly areAllGroupsFull: boolean;
  /** The standalone port answers CLUSTER, so that cluster clients can begin at the URL of `start()`. */
  readonly showsCluster: boolean;
  /** Local reads are what a reader is for, so its standalone port accepts READONLY. */
  readonly isReader: boolean;
  readonly access: {
    /** Why the client's user may not run this; null: it may. */
    refuse(session: Session, command: Command, args: Args): ErrorReply | null;
  };
}

// A gate returns null if the command passes. Gates read flags, and names only where no flag fits.

function authenticated(command: Command, session: Session): ErrorReply | null {
  if (session.authenticated || command.flags.includes('no_auth')) return null;
  const { port } = session;
  return port.answersStrangers && port.isPublic(command) ? null : refuseStranger(session, NOAUTH);
}

/** In RESP2 its client could not tell replies from messages. */
function notListening(command: Command, session: Session): ErrorReply | null {
  if (session.subscriptions === null || session.protocol === 3) return null;
  if (command.isForSubscribers === true) return null;
  return new ErrorReply(
    `ERR Can't execute '${command.name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET ` +
      'are allowed in this context',
  );
}

/** Nodes must reach each other, and an operator must be able to help, however many clients there are. */
function enoughRoom(command: Command, session: Session): ErrorReply | null {
  if (!session.isSurplus) return null;
  if (command.flags.includes('admin') || command.flags.includes('no_auth')) return null;
  // INFO and CLUSTER show what is wrong.
  if (command.kind === 'local' && !command.flags.includes('fast')) return null;
  session.closeAfterReply();
  return MAX_CLIENTS;
}

function enoughMemory(command: Command, facts: GateFacts): ErrorReply | null {
  return command.flags.includes('denyoom') ? facts.growthRefusal : null;
}

/** Why the log does not take this command's entry; null: it does. */
export function logRefusalOf(command: Command, { logRefusal }: GateFacts): ErrorReply | null {
  return logRefusal !== null && command.twoPhase?.releasesLocks
    ? forBookkeeping(logRefusal)
    : logRefusal;
}

/** Commands without the `write` flag may also append entries: the dispatcher checks again for those. */
function enoughDisk(command: Command, facts: GateFacts): ErrorReply | null {
  return command.flags.includes('write')
    ? (logRefusalOf(command, facts) ?? enoughReplicas(command, facts))
    : null;
}

/** Transactions and scripts are checked at admission; other internal commands are no client's writes. */
function enoughReplicas(command: Command, facts: GateFacts): ErrorReply | null {
  return facts.lacksReplicas && !facts.isInternal(command) ? NO_REPLICAS : null;
}

function obeysRenames(command: Command, session: Session, facts: GateFacts): ErrorReply | null {
  if (
    command.group !== 'scripting' ||
    command.kind === 'local' ||
    command.kind === 'container' ||
    command.runsOthers !== true
  )
    return null;
  return facts.scriptPolicy.refusal(!session.readOnly && session.transaction === null);
}

/** The same command without an entry runs where the client is, so the dispatcher would not redirect it. */
function servesSubscribers(command: Command, session: Session): ErrorReply | null {
  const subscribes = command.kind === 'local' && command.flags.includes('pubsub');
  return subscribes && !session.mode.isStandalone
    ? session.port.subscribersElsewhere(session.isSecure)
    : null;
}

function clusterEnabled(command: Command, session: Session, facts: GateFacts): ErrorReply | null {
  if (!session.mode.isStandalone || command.group !== 'cluster' || facts.showsCluster) return null;
  return facts.isReader && READ_MODES.has(command.name) ? null : CLUSTER_DISABLED;
}

/**
 * In this order, after lookup and the arity check, before the arguments are parsed. Leadership is
 * checked last, by the dispatcher, because the result may be to wait.
 */
export function allGates(
  command: Command,
  session: Session,
  facts: GateFacts,
  args: Args,
): ErrorReply | null {
  // Not a list: V8 inlines only calls that always go to the same function.
  return (
    mayEnter(command, session) ??
    facts.access.refuse(session, command, args) ??
    canBeServed(command, session, facts, args)
  );
}

/** For internal commands, each of which stands for one that the client's user may run. */
export function internalGates(
  command: Command,
  session: Session,
  facts: GateFacts,
): ErrorReply | null {
  return mayEnter(command, session) ?? canBeServed(command, session, facts);
}

function mayEnter(command: Command, session: Session): ErrorReply | null {
  return enoughRoom(command, session) ?? authenticated(command, session);
}

/** What this group lacks does not concern a command that only passes through its node. */
function mayWrite(
  command: Command,
  session: Session,
  facts: GateFacts,
  args?: Args,
): ErrorReply | null {
  const refusal = enoughMemory(command, facts) ?? enoughDisk(command, facts);
  if (refusal === null || refusal === MEMORY_FULL || args === undefined) return refusal;
  return facts.isForOtherGroups(command, session, args) && !facts.areAllGroupsFull ? null : refusal;
}

function canBeServed(
  command: Command,
  session: Session,
  facts: GateFacts,
  args?: Args,
): ErrorReply | null {
  return (
    notListening(command, session) ??
    servesSubscribers(command, session) ??
    clusterEnabled(command, session, facts) ??
    obeysRenames(command, session, facts) ??
    (command.kind === 'read' ? null : mayWrite(command, session, facts, args))
  );
}

/**
 * INFO, MIGRATE, SUBSCRIBE and their kin must see, and must not affect, what precedes them in a pipeline.
 * SHUTDOWN, which has `no_multi`, must work even after a command that is stuck.
 */
export function awaitsEarlier({ name, group, flags }: Command): boolean {
  if (flags.includes('write') || group === 'pubsub' || AFFECT_CLIENTS.has(name)) return true;
  if (name === 'ft.cursor|read') return true;
  return group === 'server' && !flags.includes('fast') && !flags.includes('no_multi');
}
