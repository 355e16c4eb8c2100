import { Prng } from '../../../src/base/prng.ts';
import { slotOfCommand } from '../../../src/commands/slots/slot-of.ts';
import { runReadsOf, SlotReads } from '../../../src/features/sharding/routing/slot-reads.ts';
import { Args } from '../../../src/resp/args.ts';
import { encodeArgs } from '../../../src/resp/command-encoder.ts';
import { isError } from '../../../src/resp/reply.ts';
import { Reads } from '../../../src/server/dispatch/reads.ts';
import { NOT_RUN_HERE } from '../../../src/server/errors.ts';
import { REPLY_FROM_ELSEWHERE, REPLY_OF_READ } from '../../../src/server/session/reply-state.ts';
import { PendingReply, Session } from '../../../src/server/session/session.ts';
import { Harness, plain } from '../../commands/harness.ts';
import { held, stateWith } from '../../slots/fixture.ts';
import { TABLE } from '../proxy/commands.ts';

const EVENTS = ['tick', 'turnEnded', 'readsConfirmed', 'leadershipChanged', 'memberTick'];
const nothing = () => {};
/** Slot maps of group b. In the second, the key `a` has left for group a, and `b` and `c` have not. */
export const ALL_HERE = { ranges: [held('b', 0, 16383)] };
export const SPLIT = { ranges: [held('b', 0, 9999), held('a', 10000, 16383)] };

/**
 * The reads of a leader that has applied entry 10, with a real dataset and real sessions. The keys `a`, `b`
 * and `c` have their names in capitals as values. The test moves the replica's positions.
 */
export class ReadsRig {
  now = 1000;
  readonly data = new Harness();
  readonly keyspace = this.data.keyspace;
  readonly settings = {
    raftElectionHold: 500,
    raftProxyResponseTimeout: 1000,
    raftStandalonePort: 0,
  };
  /** What the replica and the sessions' host are asked for. */
  readonly asked: string[] = [];
  readonly raft = {
    term: 3,
    commit: 10,
    last: 10,
    barriers: 0,
    readConfirmed: 0,
    acceptsProposals: true,
    configuration: { members: [1, 2, 3] },
    configurationIndex: 1,
    termAt: () => 3,
    readIndex: () => ++this.raft.barriers,
  };
  readonly replica = {
    raft: this.raft,
    keyspace: this.keyspace,
    applied: 10,
    leader: 1,
    isLeader: true,
    servesReads: true,
    clock: { read: () => this.data.now, ageOf: (time) => this.data.now - time },
    liveness: { lease: { isHeld: false } },
    snapshots: { isLoading: false },
    space: { isStuck: false },
    appender: { announceLimits: () => 0 },
    readIndexes: {
      isStalled: false,
      allowed: 0,
      request: () => 1,
      allows: (n) => n <= this.replica.readIndexes.allowed,
    },
    turns: {
      request: () => this.asked.push('turn'),
      requestForCore: () => this.asked.push('turn'),
    },
    touch: () => this.asked.push('turn'),
    awaitCommits: () => this.asked.push('commits'),
    proposeTime: () => ++this.raft.last,
    member: (id) => ({ host: `node${id}` }),
    roster: { portOf: () => 1 },
  };
  readonly access = { restricts: () => false, refuseLate: () => null };
  readonly #log: string[] = [];
  readonly #events = Object.fromEntries(EVENTS.map((name) => [name, new Set()]));
  readonly host = this.#host();
  readonly reads = this.#reads();
  readonly session = this.newSession();

  constructor(isAttached = true) {
    this.data.call('MSET', 'a', 'A', 'b', 'B', 'c', 'C');
    if (isAttached) this.reads.attach(this.replica);
    this.asked.length = 0;
  }

  #host() {
    const forward = (pending) => {
      pending.state = REPLY_FROM_ELSEWHERE;
      this.#log.push('forwarded');
    };
    return {
      settings: this.settings,
      events: this.#events,
      access: this.access,
      table: TABLE,
      world: {
        clock: { monotonic: () => this.now },
        random: new Prng(1, 2),
        process: { limits: { heap: 2 ** 30 } },
      },
      config: { isChosen: () => false },
      clients: new Map(),
      proxy: { forward },
      services: {},
      pubsub: { attach: () => this.asked.push('attach') },
      statistics: { observer: { start: nothing, stop: nothing } },
      facts: {
        evictor: { lastEntry: () => 14 },
        replyRoom: { grants: () => true, grows: nothing },
      },
      fairTurns: { slice: Number.POSITIVE_INFINITY },
      readIsReady: (pending) => this.reads.isReady(pending),
      runRead: (pending) => this.reads.run(pending),
      onBug: (_, error) => {
        throw error;
      },
      dirty: () => this.asked.push('flush'),
      countError: nothing,
      replied: nothing,
    };
  }

  /** As in a server, sharding hears of an event before the reads do. */
  #reads(): Reads {
    const { host } = this;
    host.services.slotReads = new SlotReads(host, { isPlain: ({ name }) => name === 'plain' });
    host.reads = new Reads(host);
    return host.reads;
  }

  /** The slots for which `isWanted` holds are about to leave. */
  release(isWanted: (slot: number) => boolean): void {
    runReadsOf(this.host, this.replica, isWanted);
  }

  newSession(fields = {}): Session {
    const setup = {
      id: 1,
      host: this.host,
      transport: { kind: 'socket' },
      port: {},
      authenticated: true,
    };
    return Object.assign(new Session(setup), fields);
  }

  /** A read arrives. `how` is the value of `raft.quorum-reads`, or the way in which a follower serves it. */
  read(line: string, how = 'yes', session = this.session): PendingReply {
    const args = Args.of(line.split(' '));
    const command = TABLE.resolveInternal(args);
    const pending = new PendingReply(session, REPLY_OF_READ, command, command.parse(args));
    const { slots } = this.keyspace;
    if (slots === null) pending.predatesSlots = true;
    else pending.slot = slotOfCommand(TABLE, command, args, slots, session.db);
    pending.sent = encodeArgs(args);
    pending.receiver = { receive: (reply) => this.#received(reply) };
    if (how === 'stale') this.reads.prepareStale(pending, command, args);
    else if (how !== 'follower') this.reads.prepare(pending, command, args, how);
    else {
      this.reads.needsTime(command, args, session.db);
      this.reads.prepareOnFollower(pending);
    }
    session.replies.enqueue(pending);
    this.reads.wait(session);
    return pending;
  }

  #received(reply) {
    if (reply === NOT_RUN_HERE) this.#log.push('not run');
    else if (isError(reply)) this.#log.push(/^MOVED.*|^\w+/.exec(reply.text)[0]);
    else this.#log.push(`${plain(reply)}`);
    return reply;
  }

  /** What has become of reads since the last call. */
  taken(): string[] {
    return this.#log.splice(0);
  }

  /** The same after an event. */
  after(name: string): string[] {
    for (const listener of this.#events[name]) listener(this.replica);
    return this.taken();
  }

  /** The same after a turn, with these changes to the replica. */
  turn(changes = {}): string[] {
    Object.assign(this.replica, changes);
    this.reads.endTurn();
    return this.after('turnEnded');
  }

  /** A majority answers all barriers so far. */
  confirm(): string[] {
    this.raft.readConfirmed = this.raft.barriers;
    return this.after('readsConfirmed');
  }

  /** This node, which is node 1, learns of a leader, or with 0 of none. */
  follow(leader: number): string[] {
    Object.assign(this.replica, { leader, isLeader: leader === 1, servesReads: leader === 1 });
    return this.after('leadershipChanged');
  }

  shard(fields): this {
    const groups = [{ id: 'a', nodes: [{ host: 'a', port: 1 }] }];
    this.keyspace.setSlots(stateWith({ groups, ...fields }));
    return this;
  }

  /** A transaction locks the slot of `b`, by default with entry 10. */
  lock(fields = {}): this {
    const usual = { id: 't', home: 'a', slots: [3300], isShared: false, index: 10, timeout: 100 };
    this.keyspace.crossGroup.ledger.lock({ ...usual, time: this.data.now, ...fields });
    return this;
  }
}
