import { assert } from '../base/assert.ts';
import type { FeatureLevel } from '../base/feature-level.ts';
import type { UnixMs } from '../base/ids.ts';
import type { Prng } from '../base/prng.ts';
import type { Budget } from '../budget/budget.ts';
import type { TypeName } from '../keyspace/collection.ts';
import type { Database, Keyspace } from '../keyspace/keyspace.ts';
import type { Args } from '../resp/args.ts';
import type { ErrorReply, Reply } from '../resp/reply.ts';
import type { EffectWriter, Word } from './feed/effect-writer.ts';
import type {
  Copies,
  CopiesWanted,
  Deferred,
  LocalNode,
  LocalSession,
  LocalTransactions,
  LoginOutcome,
  NamedLogin,
  Postponed,
} from './local.ts';
import type { ScriptsInLog } from './scripting/programs.ts';
import type { LocalGroups } from './slots/local-groups.ts';

/** What a local command sees: its connection and its node. Implemented by the server. */
export interface LocalContext {
  readonly table: CommandLookup;
  readonly session: LocalSession;
  readonly node: LocalNode & { readonly groups: LocalGroups };
  /** Defers the reply: call the returned function once with it. Its place in the order is kept. */
  defer(): (reply: Reply) => void;
  /** The same, but later commands of the connection wait for the reply. */
  deferAlone(): (reply: Reply) => void;
  /** Sends `args` through the log even if the command could be answered here (`RAFT <cmd>`). */
  explicit(args: Args): Reply | Deferred;
  /** Dispatches an internal command in place of this one. */
  internal(args: Args): Reply | Deferred;
  readonly transactions: LocalTransactions;
  /** Answers when it is known whether the user may come in; later commands wait for that. */
  logInLater(login: NamedLogin, reply: (outcome: LoginOutcome) => Reply): Reply | Deferred;
  /** Answers once enough nodes have what this connection has written, or the time is over. */
  waitForCopies(wanted: CopiesWanted, reply: (copies: Copies) => Reply): Reply | Deferred;
}

/** Redis's command flags, as COMMAND INFO shows them. Checks rely on these, never on names. */
export type CommandFlag =
  | 'write'
  | 'readonly'
  | 'denyoom'
  | 'admin'
  | 'pubsub'
  | 'noscript'
  | 'blocking'
  | 'loading'
  | 'stale'
  | 'skip_monitor'
  | 'skip_slowlog'
  | 'asking'
  | 'fast'
  | 'no_auth'
  | 'movablekeys'
  | 'no_mandatory_keys'
  | 'no_async_loading'
  | 'no_multi'
  | 'may_replicate'
  | 'sentinel'
  | 'allow_busy'
  | 'module';

export type CommandGroup =
  | 'string'
  | 'generic'
  | 'hash'
  | 'list'
  | 'set'
  | 'sorted-set'
  | 'stream'
  | 'bitmap'
  | 'hyperloglog'
  | 'geo'
  | 'json'
  | 'bf'
  | 'search'
  | 'pubsub'
  | 'transactions'
  | 'scripting'
  | 'connection'
  | 'server'
  | 'cluster'
  | 'raft';

/** Where some of a command's keys are among its arguments (index 0 is the name). */
export type KeySpec = KeyRange | CountedKeys | KeywordKeys | UnknownKeys;

interface KeyFacts {
  /**
   * What happens to the keys: read, read and changed, overwritten, removed. `not_key`: they only have a
   * cluster slot, as shard channels do.
   */
  readonly access: 'RO' | 'RW' | 'OW' | 'RM' | 'not_key';
  /** Whether the value reaches the client or another key, and what happens to it. */
  readonly effects?: readonly ('access' | 'update' | 'insert' | 'delete')[];
  /** The options decide what happens; `access` and `effects` are the most it can be. */
  readonly variable?: boolean;
  /** The spec may miss keys that `getKeys` finds. */
  readonly incomplete?: boolean;
  readonly notes?: string;
}

/** `first`, `last` (negative counts from the end) and `step`, as in Redis's COMMAND reply. */
export interface KeyRange extends KeyFacts {
  readonly first: number;
  readonly last: number;
  readonly step: number;
}

/** The argument at `countAt` is the number of keys, which begin at `first`. */
export interface CountedKeys extends KeyFacts {
  readonly countAt: number;
  readonly first: number;
  readonly step: number;
}

/** The keys follow a keyword, if it is present (`STREAMS key …`). */
export interface KeywordKeys extends KeyFacts {
  /** Upper case. */
  readonly keyword: string;
  /** Where the search begins; negative: from the end, going backwards. */
  readonly startFrom: number;
  /** The last key, relative to the first: 0 for one key; negative counts from the end. */
  readonly last: number;
  readonly step: number;
  /** 2: keys are the first half of what follows; 0 or 1: no such limit. */
  readonly limit: number;
}

/** Keys that no rule finds (SORT's patterns). */
export interface UnknownKeys extends KeyFacts {
  readonly unknown: true;
}

export interface CommandFacts {
  /** Lower case. Sub-commands are written `client|id`. */
  readonly name: string;
  /** Number of arguments including the name; negative: at least this many. As in Redis. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  /** Finds the keys where specs are not enough (SORT … STORE); in the order of COMMAND GETKEYS. */
  readonly getKeys?: (args: Args) => number[];
  /** Arguments that are channels: the first one or all, or patterns of channels. */
  readonly channels?: 'first' | 'all' | 'patterns';
  /** Absent: no keys. Several if the command has several ranges of keys. */
  readonly keys?: readonly KeySpec[];
  readonly group: CommandGroup;
  /** Redis version that introduced it (balsa's for RAFT.*). */
  readonly since: string;
  /** The feature level that added it; absent: the first. A container's level covers its subcommands. */
  readonly level?: FeatureLevel;
  readonly summary: string;
  readonly complexity: string;
  /** The arguments as documented, e.g. `key value [NX | XX]`. */
  readonly syntax: string;
  /** ACL categories beyond those implied by flags and group, e.g. `dangerous`, `keyspace`. */
  readonly categories?: readonly string[];
  /** Redis's hints to clients, e.g. `nondeterministic_output`. */
  readonly tips?: readonly string[];
  /** The reply if it is refused before it runs; absent: the error itself. */
  readonly refused?: (error: ErrorReply) => ErrorReply;
  /** Set for the internal commands with which a coordinator commits across groups. */
  readonly twoPhase?: TwoPhaseCall;
  /** In RESP2 a client with subscriptions may send nothing else. */
  readonly isForSubscribers?: boolean;
  /** It makes the connection one that listens, or answers later: it has no place in a transaction. */
  readonly standsAlone?: boolean;
  /** Runs at once after MULTI instead of being queued. */
  readonly immediate?: boolean;
  /** It deletes all keys of one database or more, and names none. */
  readonly emptiesDatabases?: boolean;
  /** Since when another command is preferred, and which. */
  readonly deprecated?: { readonly since: string; readonly instead: string };
}

/**
 * How the server treats a call of two-phase commit unlike a client's command. A plain error tells its
 * coordinator nothing about the outcome, so such a call has answers of its own.
 */
export interface TwoPhaseCall {
  /** Returns the answer which says that the call has not run, and never will. */
  notRun?(error: ErrorReply): Reply;
  /** Returns the answer while CLIENT PAUSE stops the call, or null if it is to wait. */
  inPause?(request: unknown): Reply;
  /** Returns the answer in place of a reply that is too large to send. */
  tooLarge?(reply: Reply, error: ErrorReply): Reply;
  /** Whether the call carries no command, and only asks whether this group can commit. */
  isProbe?(request: unknown): boolean;
  /** Lists the clients' commands that the call would run. */
  steps?(request: unknown): readonly { db: number; command: DataCommand; source: Args }[];
  /** The call ends a transaction and frees its locks, so neither a pause nor a short disk may stop it. */
  readonly releasesLocks?: true;
}

/** What a user may do. */
export interface Rights {
  /** The user's name, for error messages. */
  readonly userName?: string;
  /** Null: it may run this. Otherwise what stands against it. */
  check(
    command: Command,
    args: Args,
  ): { readonly reason: 'command' | 'key' | 'channel'; readonly object: string } | null;
  opensPrefixes(use: PrefixUse): boolean;
}

/** A command on a search index, which may read, or also write, any key with one of its prefixes. */
export interface PrefixUse {
  readonly command: string;
  readonly index: string;
  readonly prefixes: readonly string[];
  readonly writes?: boolean;
}

/** Whether some permissions can only be checked while the command runs. */
export function checksRights({ runsOthers, usesIndex }: DataCommand): boolean {
  return runsOthers === true || usesIndex !== undefined;
}

/** Everything `run` may depend on, so that it does the same on every node, forever. */
export interface RunContext {
  readonly keyspace: Keyspace;
  /** The client's selected database. */
  readonly db: Database;
  /**
   * For a write: the logical clock, which is the latest time of all applied entries, including this
   * one. For a read: the same, or the leader's own clock if that is later.
   */
  readonly now: UnixMs;
  /** Seeded by the entry's position in the log (for reads: by the world). */
  random(): Prng;
  /**
   * What the command may still cost, shared with the rest of its transaction. Commands that visit
   * many elements or create much charge it first, before changing anything.
   */
  readonly budget: Budget;
  /** The leader was short of memory: commands with the flag `denyoom` must not run. */
  readonly isShort?: boolean;
  /** Whose rights count inside a script; absent: everything is allowed. */
  readonly rights?: Rights | undefined;
  /** Whether a client waits for the reply. Decides only whether the reply is kept. */
  readonly isAnswered: boolean;
  /** Measures the commands of a transaction or a script. */
  readonly stopwatch?: Stopwatch | undefined;
  /** Absent: a log entry that carries no answers. */
  readonly scriptNode?: ScriptNode | undefined;
  /** Monotonic milliseconds, for a read that tells how long it took. Absent in a log entry. */
  readonly clock?: (() => number) | undefined;
  /** A script has called this command. Never set at level 1. */
  readonly isInScript?: boolean;
}

/** Where a script runs, and how it learns what is not part of the replicated state. */
export interface ScriptNode {
  /**
   * Only an `entry` runs on every node and may change anything. In a `dry-run` the leader finds out
   * which questions an entry will ask, and in a `trial` whether it is needed at all.
   */
  readonly mode: 'entry' | 'leader-read' | 'follower-read' | 'dry-run' | 'trial';
  /** The reply to a command such as INFO; undefined if the entry does not carry it. */
  answer(command: DataCommand | LocalCommand, args: Args, db: number): Reply | undefined;
  readonly cache?: ScriptsInLog | undefined;
}

/** Measures commands where they run. Only this node's statistics depend on it. */
export interface Stopwatch {
  /**
   * A command is about to run. Returns when, for {@link stop}; or less than 0 if this run is not
   * measured. `isSmall`: its arguments are few and short.
   */
  start(command: DataCommand | LocalCommand, isSmall: boolean): number;
  /** It has run. Returns whether it was so slow that {@link explain} must follow. */
  stop(command: DataCommand | LocalCommand, startedAt: number, reply: unknown): boolean;
  /**
   * Until {@link leave}, what runs belongs to the proposal `from`, or to no client of this node.
   * `index`: its log entry, or 0. `isReplay`: this node had that entry before it started.
   */
  enter(from: object | null, index: number, isReplay: boolean): void;
  leave(): void;
  /** The client may cache these keys, although the command that reads them runs elsewhere or later. */
  lends?(keys: readonly { readonly key: string }[]): void;
  /** A command has left this many values to the garbage collector, as its client asked. */
  freesLazily?(values: number): void;
  /** What the slow command was, and whose: the session or proposal that it came with, or null. */
  explain(words: Args | readonly string[], from: object | null): void;
  /** A script is about to run a command. `args` are valid only during the call. */
  scriptCalls?(command: DataCommand | LocalCommand, args: Args, db: number): void;
  /** A script has called a command that its user has no permission for. */
  scriptDenied?(command: DataCommand | LocalCommand, args: Args): void;
  /** A script has called `redis.log`; `level` is 0 (debug) to 3 (warning). */
  scriptLogs?(level: number, text: string): void;
  /** A command of a script has failed, and the script's reply is not that error. */
  scriptCatches?(error: ErrorReply): void;
  /** A command is rejected, or fails because its arguments are invalid (`isMisread`). */
  refuse?(command: DataCommand | LocalCommand, isMisread: boolean): void;
}

/** What a blocking command waits for when `run` returns a {@link WaitReply}. */
export interface Blocking<Request = unknown> {
  /** Only a change to a key of this type wakes it. */
  readonly type: TypeName;
  /** Whether the request may wait: `XREAD` without BLOCK does not. */
  waits(request: Request): boolean;
  readonly keys: (request: Request) => readonly string[];
  /** Milliseconds to wait; 0: forever. */
  readonly timeout: (request: Request) => number;
  /** The reply on timeout. */
  readonly timedOut: Reply;
  /** The reply inside a transaction, where nothing waits. */
  readonly empty: Reply;
  /**
   * The command that puts back what this one took, built from its arguments and reply, for a client
   * that disconnected before it got the reply. Absent: nothing needs putting back.
   */
  readonly putBack?: (args: Args, reply: Reply) => readonly string[] | null;
  /** The last arguments with which a waiting request is sent again, if it has resolved them. */
  readonly position?: (request: Request) => readonly string[];
  /** Also run again when its key is deleted, because a consumer group is deleted with it. */
  readonly noticesDeletion?: boolean;
  /** Also run again once a second: what it waits for can come by time alone. */
  readonly waitsForTime?: (request: Request) => boolean;
}

/** A write command that is being applied, as its effect sees it. */
export interface Call {
  readonly command: DataCommand;
  readonly request: unknown;
  readonly keyspace: Keyspace;
  readonly db: Database;
  readonly out: EffectWriter;
  /** Some keys or fields count as gone, but are not deleted yet: a replica still has them. */
  readonly hasLeftovers: boolean;
  /** Known after {@link run}: the reply, and the changed keys in the order of their changes. */
  readonly reply: Reply;
  readonly keys: readonly string[];
  /** Runs the command. Returns whether it has changed something that its effect must tell. */
  run(): boolean;
  /** Its arguments. A command that has waited has none. */
  words(): Args;
  /** Sends a command in the same database. */
  send(words: readonly Word[]): void;
  /** Sends the command itself. */
  repeat(): void;
  /** Sends the changed keys whole. */
  sendResults(): void;
}

/**
 * Runs a command once, and sends what brings a replica to the same data. For Redis's own types it
 * sends only commands of Redis 7.0, HPEXPIREAT and, at level 2, HPERSIST.
 */
export type Effect = (call: Call) => void;

/** A command on the dataset. `write`: runs on every node on apply. `read`: on one node, no entry. */
export interface DataCommand<Request = unknown> extends CommandFacts {
  readonly kind: 'write' | 'read';
  /**
   * Pure. Checks the syntax and reads the arguments into a typed request or an error reply; the
   * request must not refer to the buffer of `args`. `args.count` satisfies `arity`.
   */
  parse(args: Args): Request | ErrorReply;
  /**
   * Why a leader at this feature level keeps this write of a client out of the log, although it parses: older
   * entries may still have to run it, or older nodes cannot parse it. Null: it does not.
   */
  refusal?(request: Request, level: FeatureLevel): ErrorReply | null;
  /** The keyspace notification for a key that it changes. Absent: its name. Null: `run` sends its own. */
  readonly event?: string | null;
  /**
   * What a write sends to replicas. Null: nothing of its own, because it runs other commands or changes
   * no key. Expiry, eviction, libraries and slots are recorded where they change.
   */
  readonly effect?: Effect | null;
  readonly blocking?: Blocking<Request>;
  /** Whether this request is subject to `denyoom`, for commands without that flag. */
  readonly deniesOom?: (request: Request) => boolean;
  /** It runs other commands, which are refused one by one when memory is short. */
  readonly runsOthers?: boolean;
  /** It names a search index, whose prefixes `run` checks against `rights`. `contents` are in all groups. */
  readonly usesIndex?: 'definition' | 'contents';
  /** An internal command that changes users: the name of the client's command that it stands for. */
  readonly changesUsersFor?: string;
  /** Pure over the keyspace: no parsing, no encoding. */
  run(context: RunContext, request: Request): Reply;
  /** Takes the place of `run` for a read whose reply is encoded at once, so it may be a `BulkView`. */
  runAsView?(context: RunContext, request: Request): Reply;
  /** The size of its reply may differ between nodes with the same state: see `Budget.aside`. */
  readonly isScan?: boolean;
  /** For such a command: whether its elements come in pairs. Absent: they do not. */
  readonly isPaired?: (request: Request) => boolean;
  /** It tells of this node what differs on others, so a script, which runs on all, gets 0 or null. */
  readonly isOfNode?: boolean;
  /** Set by {@link dataCommand}: it may have more keys than its first argument. */
  readonly hasSeveralKeys?: boolean;
}

/** A command about this connection or this node: answered here, never logged. */
export interface LocalCommand extends CommandFacts {
  readonly kind: 'local';
  /** The database it selects for later commands in a transaction. */
  readonly selects?: (args: Args, databases: number) => number | ErrorReply;
  /** Its `run` refuses it below its feature level, so it waits while a node does not know the level. */
  readonly needsLevel?: true;
  run(context: LocalContext, args: Args): Reply | Deferred;
  /** Takes the place of `run` in a transaction, which can wait only for a `Postponed` reply. */
  readonly runQueued?: (context: LocalContext, args: Args) => Reply | Postponed;
  /** Why it may not be queued now, which aborts the transaction; null: it may. */
  readonly cannotQueue?: (context: LocalContext, args: Args) => ErrorReply | null;
}

/** A name that holds sub-commands (`client`, `cluster`, …). */
export interface ContainerCommand extends CommandFacts {
  readonly kind: 'container';
  /** What the name alone does, unless that is an error. Has the container's name. */
  readonly bare?: LocalCommand;
  readonly subcommands: readonly (DataCommand | LocalCommand)[];
}

export type Command = DataCommand | LocalCommand | ContainerCommand;

/** Whether the command's first argument is its only key, or its shard channel. */
function hasOneKey({ keys, getKeys }: CommandFacts): boolean {
  const spec = keys?.[0];
  if (spec === undefined || keys?.length !== 1 || getKeys !== undefined) return false;
  return 'first' in spec && 'last' in spec && spec.first === 1 && spec.last === 1;
}

/**
 * Prepares a command for the table by hiding its request type, which only its own `parse` and `run`
 * know. A write must declare its effect.
 */
export function dataCommand<Request>(
  command: DataCommand<Request> & ({ readonly kind: 'read' } | { readonly effect: Effect | null }),
): DataCommand {
  const needsRoom = command.flags.includes('write') || command.flags.includes('denyoom');
  assert(command.kind !== 'read' || !needsRoom, 'a read passes the gates for memory and disk');
  const hasSeveralKeys = command.keys !== undefined && !hasOneKey(command);
  return Object.assign({ ...BLANK }, command, { hasSeveralKeys }) as DataCommand;
}

/**
 * Every field of a data command. Copies of it have one shape, whichever fields are set: V8 reads a
 * field quickly only where it meets at most four.
 */
const BLANK: Readonly<Record<keyof DataCommand, unknown>> = {
  name: undefined,
  kind: undefined,
  arity: undefined,
  flags: undefined,
  keys: undefined,
  getKeys: undefined,
  channels: undefined,
  group: undefined,
  since: undefined,
  level: undefined,
  event: undefined,
  effect: undefined,
  summary: undefined,
  complexity: undefined,
  syntax: undefined,
  categories: undefined,
  tips: undefined,
  deprecated: undefined,
  refused: undefined,
  twoPhase: undefined,
  isForSubscribers: undefined,
  standsAlone: undefined,
  emptiesDatabases: undefined,
  immediate: undefined,
  parse: undefined,
  refusal: undefined,
  run: undefined,
  runAsView: undefined,
  blocking: undefined,
  deniesOom: undefined,
  runsOthers: undefined,
  usesIndex: undefined,
  changesUsersFor: undefined,
  isScan: undefined,
  isPaired: undefined,
  isOfNode: undefined,
  hasSeveralKeys: undefined,
};

/** The commands, as `CommandTable` provides them. */
export interface CommandLookup {
  /** Renamed on this node, so COMMAND omits them. No log entry may depend on this. */
  readonly hidden: ReadonlySet<string>;
  get(name: string): Command | undefined;
  list(): readonly Command[];
  lookup(args: Args, i?: number): Command | undefined;
  resolve(args: Args): DataCommand | LocalCommand | ErrorReply;
}
