import type { LocalContext } from '../../src/commands/command.ts';
import { arityError, CommandTable } from '../../src/commands/command-table.ts';
import { dataCommands } from '../../src/commands/data-commands.ts';
import type { LocalSubscriptions, ProbeRequest } from '../../src/commands/local.ts';
import {
  type ClientFacts,
  type ClusterFacts,
  type Copies,
  type CopiesWanted,
  DEFERRED,
  type Deferred,
  type HostPort,
  type LocalMonitors,
  type LocalNode,
  type LocalPause,
  type LocalSession,
  type LocalTracking,
  type LocalTransactions,
  type LocalUsers,
  type LoginOutcome,
  type NamedLogin,
  type Newcomer,
  type RaftAdmin,
  type ReplyMode,
  type ShutdownMode,
} from '../../src/commands/local.ts';
import { localCommands } from '../../src/commands/local-commands.ts';
import type { LocalObserver } from '../../src/commands/observer.ts';
import { Keyspace } from '../../src/keyspace/keyspace.ts';
import { Args } from '../../src/resp/args.ts';
import { ReplyWriter } from '../../src/resp/encoder.ts';
import { ErrorReply, isError, OK, type Reply } from '../../src/resp/reply.ts';
import { FakeFacilities } from './fake-facilities.ts';
import { fakeClient, fakeCluster } from './fake-facts.ts';

class FakeSession implements LocalSession {
  readonly id = 7;
  name = '';
  libraryName = '';
  libraryVersion = '';
  db = 0;
  protocol: 2 | 3 = 2;
  readonly user = 'default';
  isSecure = false;
  knowsCluster = false;
  mode = { isStandalone: false };

  get clientId(): number {
    return this.id;
  }
  authenticated = true;
  isNode = false;
  readOnly = false;
  updateMode = (changes) => Object.assign(this, changes);
  subscriptions = null;
  tracking = null;
  replyMode: ReplyMode = 'on';
  noEvict = false;
  noTouch = false;
  closing = false;
  resets = 0;

  closeAfterReply(): void {
    this.closing = true;
  }

  reset(): void {
    this.resets++;
  }
}

/** Records requests in `calls`, one text per call, and answers with the values of its fields. */
class FakeAdmin implements RaftAdmin {
  readonly calls: string[] = [];
  state: ErrorReply | null = null;
  leader: ErrorReply | null = null;
  uninitialized: ErrorReply | null = null;
  used: readonly number[] = [];
  nodes: readonly number[] = [1, 2, 3];
  /** The reply to a command run locally. */
  local: Reply = OK;

  stateError(): ErrorReply | null {
    return this.state;
  }

  levelError(tooLow: ErrorReply): ErrorReply {
    return tooLow;
  }

  leaderError(): ErrorReply | null {
    return this.leader;
  }

  uninitializedError(): ErrorReply | null {
    return this.uninitialized;
  }

  init(clusterId: string | null, done: (reply: Reply) => void): void {
    this.calls.push(`init ${clusterId}`);
    done(OK);
  }

  join(addresses: readonly HostPort[], done: (reply: Reply) => void): void {
    this.calls.push(`join ${addresses.map(({ host, port }) => `${host} ${port}`).join(', ')}`);
    done(OK);
  }

  probe({ from, confirms }: ProbeRequest): Reply {
    this.calls.push(`probe ${from}${confirms ? ' confirm' : ''}`);
    return OK;
  }

  addNode({ id, address, wantsSecret }: Newcomer, done: (reply: Reply) => void): void {
    const secret = wantsSecret ? ' secret' : '';
    this.calls.push(`add ${id} ${address.host} ${address.port}${secret}`);
    done(OK);
  }

  removeNode(id: number, isForced: boolean, done: (reply: Reply) => void): void {
    this.calls.push(`remove ${id}${isForced ? ' forced' : ''}`);
    done(OK);
  }

  transferLeader(id: number, done: (reply: Reply) => void): void {
    this.calls.push(`transfer ${id}`);
    done(OK);
  }

  timeoutNow(): Reply {
    this.calls.push('timeout');
    return OK;
  }

  nodeShutdown(id: number): ErrorReply | null {
    this.calls.push(`shutdown ${id}`);
    return id === 1 ? null : new ErrorReply('invalid node id');
  }

  acceptPeer(_session: LocalSession, words: readonly string[]): Reply | Deferred {
    this.calls.push(`peer ${words.join(' ')}`);
    return DEFERRED;
  }

  usedNodeIds(): readonly number[] {
    return this.used;
  }

  overrideNode(id: number, flags: { voting?: boolean; active?: boolean }): boolean {
    this.calls.push(`override ${id} ${JSON.stringify(flags)}`);
    return this.nodes.includes(id);
  }

  digest(): { readonly digest: string; readonly applied: number } {
    return { digest: 'd'.repeat(40), applied: 12 };
  }

  executeLocally(_session: LocalSession, args: Args): Reply {
    this.calls.push(`execute ${args.strings().join(' ')}`);
    return this.local;
  }
}

/** There is one user, with this password or none. */
function fakeUsers(password: () => string | null): LocalUsers {
  return {
    get isOpen() {
      return password() === null;
    },
    accepts: (user, given) => user === 'default' && (password() === null || given === password()),
    keyspace: new Keyspace(1),
    requirepass: '',
    has: (user) => user === 'default',
    mayKnowLater: () => false,
    refusedLogin: () => {},
    seesSecrets: () => true,
    hash: (text) => text,
    randomDigits: (count) => '0'.repeat(count),
    openChannels: false,
    denials: () => [],
    forgetDenials: () => {},
    hasFile: false,
    readFile: () => null,
    writeFile: () => null,
  };
}

class FakeNode extends FakeFacilities implements LocalNode {
  readonly mode = 'standalone';
  readonly answersStrangers = false;
  readonly admin: FakeAdmin = new FakeAdmin();
  readonly groups = { shownView: () => null, isAwaited: false, shardGroups: { asks: () => {} } };
  readonly monitors: LocalMonitors = { add: () => {}, remove: () => {} };
  readonly observer: LocalObserver = {
    large: {
      requests: { commands: [], clear: () => {} },
      replies: { commands: [], clear: () => {} },
    },
    slowLog: { commands: [], clear: () => {} },
    longTurns: { sinceReset: new Map() },
    delays: { threshold: 0, byKind: new Map(), clear: () => 0 },
    addDuration: () => {},
    times: () => new Map(),
  };
  readonly pause: LocalPause = { begin: () => {}, end: () => {} };
  readonly tracking: LocalTracking = { begin: () => null, end: () => {} };
  readonly subscriptions: LocalSubscriptions = {
    begin: (_session, kind, names) => this.calls.push(`begin ${kind} ${names.join(' ')}`),
    end: (_session, kind, names) => this.calls.push(`end ${kind} ${names.join(' ')}`),
    names: () => ['a', 'b'],
    nameCount: () => 2,
    count: () => 2,
    own: () => null,
  };
  readonly calls: string[] = [];
  readonly databases = 16;
  readonly version = '0.1.0';
  readonly redisVersion = '7.4.0';
  password: string | null = null;
  readonly users: LocalUsers = fakeUsers(() => this.password);
  clock = 1_700_000_000_123.456;
  role: 'leader' | 'follower' | 'other' = 'leader';
  facts: ClusterFacts = fakeCluster();
  lastApplied = 42;
  sourceLinkState = 'connect';
  connections: ClientFacts[] = [fakeClient({ id: 7 })];
  /** The reply to the next call that may be refused. */
  refusal: ErrorReply | null = null;

  timeOffset(): number {
    return 0;
  }

  wallClock(): number {
    return this.clock;
  }

  isNodePassword(): boolean {
    return false;
  }

  info(sections: readonly string[]): string {
    return `# Sections\r\nasked:${sections.join(',')}\r\n`;
  }

  cluster(): ClusterFacts {
    return this.facts;
  }

  followers(): readonly (readonly [string, number, number])[] {
    return [
      ['10.0.0.2', 6380, 41],
      ['10.0.0.3', 6381, 0],
    ];
  }

  clients(id?: number): readonly ClientFacts[] {
    return this.connections.filter((client) => id === undefined || client.id === id);
  }

  killClient(id: number, self: LocalSession): boolean {
    this.calls.push(`kill ${id}`);
    if (id === self.id) self.closeAfterReply();
    return true;
  }

  unblockClient(id: number): boolean {
    return id === 99;
  }

  configGet(
    _session: unknown,
    patterns: readonly string[],
  ): readonly (readonly [string, string])[] {
    return patterns.map((pattern) => [pattern, `value of ${pattern}`]);
  }

  configSet(pairs: readonly (readonly [string, string])[]): ErrorReply | null {
    this.calls.push(`set ${pairs.map(([name, value]) => `${name}=${value}`).join(' ')}`);
    return this.refusal;
  }

  configRewrite(): ErrorReply | null {
    this.calls.push('rewrite');
    return this.refusal;
  }

  resetStatistics(): void {
    this.calls.push('reset');
  }

  legacyConfigGet(_session: unknown, pattern: string): readonly (readonly [string, string])[] {
    return pattern === 'raft-*'
      ? [
          ['raft-interval', '100'],
          ['raft-log-fsync', 'yes'],
        ]
      : [];
  }

  legacyConfigSet(name: string, value: string | null): ErrorReply | null {
    this.calls.push(`legacy ${name}=${value}`);
    return value === null ? new ErrorReply(`ERR '${name}' requires a value`) : this.refusal;
  }

  legacyRaftInfo(): string {
    return '# Raft\r\nnode_id:1\r\n';
  }

  shutdown(_session: LocalSession, mode: ShutdownMode): void {
    this.calls.push(`shutdown ${JSON.stringify(mode)}`);
  }

  abortShutdown(): ErrorReply | null {
    this.calls.push('abort');
    return this.refusal;
  }
}

/** A fake connection to a fake node; commands run as in the dispatcher. */
export class FakeContext implements LocalContext {
  readonly table: CommandTable;
  readonly session: FakeSession = new FakeSession();
  readonly node: FakeNode = new FakeNode();
  /** Replies that came later. */
  readonly later: Reply[] = [];
  readonly logged: string[] = [];

  constructor(table: CommandTable = new CommandTable([...dataCommands, ...localCommands])) {
    this.table = table;
  }

  defer(): (reply: Reply) => void {
    return (reply) => this.later.push(reply);
  }

  readonly transactions: LocalTransactions = {
    begin: () => OK,
    exec: () => DEFERRED,
    discard: () => OK,
    watch: () => DEFERRED,
    unwatch: () => OK,
  };

  logInLater(_login: NamedLogin, reply: (outcome: LoginOutcome) => Reply): Reply {
    return reply('refused');
  }

  waitForCopies(_wanted: CopiesWanted, reply: (copies: Copies) => Reply): Reply {
    return reply({ leader: 1, others: 2, replicas: 0 });
  }

  internal(args: Args): Reply | Deferred {
    return this.explicit(args);
  }

  explicit(args: Args): Reply | Deferred {
    this.logged.push(args.strings().join(' '));
    return DEFERRED;
  }

  call(...words: readonly string[]): Reply | Deferred {
    const args = Args.of(words);
    const command = this.table.resolve(args);
    if (isError(command)) return command;
    const wrong = arityError(command, args);
    if (wrong !== null) return wrong;
    if (command.kind !== 'local') throw new Error(`${command.name} is not a local command`);
    return command.run(this, args);
  }

  /** The same for space-separated words; returns the bytes sent as latin1, or `(later)`. */
  wire(line: string): string {
    return this.encode(this.call(...line.split(' ')));
  }

  encode(reply: Reply | Deferred): string {
    if (reply === DEFERRED) return '(later)';
    const writer = new ReplyWriter();
    writer.write(reply as Reply, this.session.protocol);
    return writer.buffer.latin1Slice(0, writer.length);
  }
}
