import {
  FRAME_PROXY_COMMAND,
  FRAME_PROXY_EVENT,
  FRAME_PROXY_REPLY,
} from '../../../src/replica/links/frame.ts';
import { encodeCommand } from '../../../src/resp/command-encoder.ts';
import { unpackEvent } from '../../../src/server/proxy/events.ts';
import { commandNumbers } from '../../../src/server/proxy/protocol.ts';
import { ProxyServer } from '../../../src/server/proxy/server.ts';
import { REPLY_OF_WRITE } from '../../../src/server/session/reply-state.ts';
import { PendingReply, Session } from '../../../src/server/session/session.ts';
import { TABLE } from './commands.ts';
import { frameOf, textOf, Wire } from './wire.ts';

const STATUSES = ['answered', 'not leading', 'not run', 'answered late', 'handed back'];
const nothing = () => {};

/**
 * The leader's end of a proxy link, with real sessions. In place of the dispatcher, ECHO is answered at once,
 * and any other command becomes an entry, which the test answers.
 */
export class LeaderRig {
  now = 1000;
  applied = 10;
  isRemoved = false;
  /** What the dispatcher does in place of running a command. */
  gate: 'open' | 'pause' | 'lock' | 'bounce' | 'handBack' = 'open';
  readonly replica = {
    raft: { role: 'leader', term: 3, commit: 12, last: 15, progress: () => [] },
    keyspace: { level: 3 },
    settings: { raftRequestTimeout: 100 },
    roster: { isGone: () => this.isRemoved },
    turns: { noteInput: (id) => this.inputs.push(id) },
    blocked: { end: (index, why) => this.told.push(`${index} is ${why}`) > 0 },
  };
  readonly host = this.#host();
  readonly socket = new Wire();
  readonly link: ProxyServer;
  readonly sessions: Session[] = [];
  readonly entries: PendingReply[] = [];
  /** The commands that have run, the sessions that the turn has heard of, and other calls to the node. */
  readonly ran: string[] = [];
  readonly inputs: number[] = [];
  readonly told: string[] = [];
  readonly #dirty = new Set<Session>();
  #request = 0;

  constructor(from = 2, prepare = (_rig) => {}) {
    prepare(this);
    this.link = new ProxyServer(this.host, this.socket, from, () => this.told.push('link closed'));
    this.greeting = this.frames();
  }

  #host() {
    const rig = this;
    const host = {
      settings: {},
      fairTurns: { slice: Number.POSITIVE_INFINITY, now: () => 0, windowOf: () => 16 },
      facts: { replyRoom: { grants: () => true, grows: nothing } },
      node: { replica: this.replica },
      statistics: { proxiedCommands: 0 },
      get applied() {
        return rig.applied;
      },
      now: () => this.now,
      leads: (term) => term === this.replica.raft.term,
      newSession: (transport) => {
        const id = 100 + this.sessions.length;
        this.sessions.push(new Session({ id, host, transport, port: {}, authenticated: false }));
        return this.sessions.at(-1);
      },
      dispatch: (session, args) => this.#dispatch(session, args),
      waiting: {
        remove: (session) => Object.assign(session, { waiter: null }),
        count: (reason) =>
          this.sessions.filter(({ waiter }) => waiter?.wait.reason === reason).length,
      },
      dirty: (session) => this.#dirty.add(session),
      countError: nothing,
      replied: nothing,
      sessionClosed: ({ id }) => this.told.push(`${id} closed`),
      unblock: ({ blockedOn }, how) => this.told.push(`${blockedOn.index} unblocked: ${how}`),
      endBlocked: ({ id }) => this.told.push(`${id} stops waiting`),
      putBack: (_, reply) => this.told.push(`${reply} put back`),
    };
    return host;
  }

  #dispatch(session: Session, args): void {
    if (this.gate === 'bounce' || this.gate === 'handBack') session.remote[this.gate]();
    else if (this.gate !== 'open') {
      session.waiter = { wait: { reason: this.gate } };
      session.transport.hold(args);
    } else {
      this.ran.push(args.strings().join(' '));
      if (args.string(0) === 'echo') session.reply(args.string(1));
      else this.#propose(session, TABLE.resolveInternal(args));
    }
  }

  #propose(session: Session, command): void {
    const pending = new PendingReply(session, REPLY_OF_WRITE, command);
    pending.index = ++this.replica.raft.last;
    pending.isPatient = command.blocking !== undefined;
    if (pending.isPatient) session.blockedOn = pending;
    session.lastWrite = pending.index;
    session.replies.enqueue(pending);
    this.entries.push(pending);
  }

  /** The session of the first client. */
  get session(): Session {
    return this.sessions[0];
  }

  hear(type: number, header: number[] | string, body: Buffer | string = ''): this {
    this.link.data(frameOf(type, header, body));
    return this;
  }

  /** A command arrives, by default from client 7. Requests are numbered from 1. */
  send(line: string | Buffer, fields = {}): this {
    const usual = {
      session: 7,
      attempt: 1,
      term: 3,
      deadline: 2000,
      db: 0,
      protocol: 2,
      origin: null,
    };
    const head = commandNumbers({ request: ++this.#request, ...usual, ...fields });
    const body = typeof line === 'string' ? encodeCommand(line.split(' ')) : line;
    return this.hear(FRAME_PROXY_COMMAND, head, body);
  }

  /** The command arrives while the dispatcher does this. */
  meet(gate: LeaderRig['gate'], line: string, fields = {}): this {
    this.gate = gate;
    this.send(line, fields);
    this.gate = 'open';
    return this;
  }

  /** The oldest entry gets its reply. */
  answer(reply = 'OK'): this {
    const pending = this.entries.shift();
    if (pending.isPatient) {
      pending.hasWaited = true;
      pending.session.remote.hasWaited = true;
      Object.assign(pending.session, { blockedOn: null, unsent: { pending, reply } });
    }
    pending.session.finish(pending, reply);
    return this;
  }

  /** Ends the turn, and returns what was sent. */
  sent(): string[] {
    const sessions = [...this.#dirty];
    this.#dirty.clear();
    for (const session of sessions) session.transport.flush(session);
    this.link.flush();
    return this.frames();
  }

  /** The same for the replies alone. */
  replies(): string[] {
    return this.sent().filter((line) => /^\d/.test(line));
  }

  /** What was sent since the last call. A reply begins with the number of its request. */
  frames(): string[] {
    return this.socket.frames().map((frame) => {
      if (frame.type === FRAME_PROXY_EVENT) {
        const { client, event } = unpackEvent(frame);
        return `${event.kind} for ${client}: ${event.words?.[0] ?? [event.index, event.term]}`;
      }
      if (frame.type !== FRAME_PROXY_REPLY) return textOf(frame);
      const text = `${frame.body}`.replace(/^\$\d+\r\n/, '');
      return `${frame.numbers[0]} ${STATUSES[frame.numbers[1]]} ${text}`.trim();
    });
  }
}
