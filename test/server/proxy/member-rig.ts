import { FRAME_PROXY_CLOCK } from '../../../src/replica/links/frame.ts';
import { proofOfCalled } from '../../../src/replica/links/handshake.ts';
import { decodeCommand } from '../../../src/server/observe/carried.ts';
import { MemberLink } from '../../../src/server/proxy/member-link.ts';
import { CallerRig } from './caller-rig.ts';

/** A follower in term 3, with its link to the leader, node 2. That one's clock is 4000 ms ahead. */
export class MemberRig extends CallerRig {
  declare link: MemberLink;
  /** The term of the last applied entry. */
  appliedTerm = 3;
  /** Election timeouts for which the leader has not answered, and whether its other links are dead. */
  silence = 0;
  isSuspect = false;
  turns = 0;
  /** What the observation of clients is told. */
  readonly observed: string[] = [];
  #sequence = 0;
  readonly replica = {
    isLeader: false,
    servesReads: false,
    leader: 2,
    applied: 10,
    raft: { term: 3, termAt: () => this.appliedTerm },
    snapshots: { isLoading: false },
    levels: { required: 2 },
    outcomes: { incarnation: 5, nextSequence: () => ++this.#sequence },
    turns: { request: () => this.turns++ },
    liveness: { isSuspect: () => this.isSuspect, isSilent: (_, most = 1) => this.silence > most },
    member: (id) => (id > 3 ? undefined : { host: `node${id}`, port: 1 }),
    peers: { link: () => undefined },
    hello: () => ({}),
    keys: () => ({ secret: 'secret', password: '' }),
  };
  readonly #events = { leadershipChanged: new Set(), memberTick: new Set(), turnEnded: new Set() };

  constructor() {
    super();
    const { world, settings, replica } = this;
    const logger = { verbose: (text) => this.observed.push(text.split(': ').at(-1)) };
    const host = {
      world,
      settings,
      logger,
      node: { replica },
      events: this.#events,
      now: () => this.now,
    };
    const calls = ['announce', 'probe', 'lost', 'received'];
    const observation = Object.fromEntries(
      calls.map((name) => [name, () => this.observed.push(name)]),
    );
    this.link = new MemberLink(host, observation, this.proxy);
    this.emit('leadershipChanged').accept().taken();
  }

  /** The leader accepts the newest connection, and unless `isQuiet` tells its clock. */
  accept(isQuiet = false): this {
    const { wire } = this;
    wire.events.connected();
    const text = decodeCommand(wire.bytes()).string(1);
    const proof = proofOfCalled('secret', { text, challenge: 'c', binding: '' });
    wire.events.data(Buffer.from(`+CHALLENGE c ${proof}\r\n+OK\r\n`));
    wire.bytes();
    if (!isQuiet) wire.hear(FRAME_PROXY_CLOCK, [this.now + 4000]);
    return this;
  }

  /** The newest connection breaks. */
  cut(): this {
    this.wire.events.closed(null);
    return this;
  }

  /** This node, which is node 1, learns of a term and its leader, or with 0 of none. */
  learn(term: number, leader: number): this {
    this.replica.raft.term = term;
    Object.assign(this.replica, { leader, isLeader: leader === 1 });
    return this.emit('leadershipChanged');
  }

  emit(name: string): this {
    for (const listener of this.#events[name]) listener(this.replica);
    return this;
  }

  tick(time = 0): this {
    return this.pass(time).emit('memberTick');
  }

  flushed(): string[] {
    this.link.connections.flush();
    return this.sent();
  }

  takes(line = 'get a', session = this.session): boolean {
    return this.link.accepts(this.command(line, {}, session));
  }
}
