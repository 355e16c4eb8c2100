import { EncodedReply } from '../../../src/resp/reply.ts';
import { ProxyClient } from '../../../src/server/proxy/client.ts';
import { ANSWERED } from '../../../src/server/proxy/protocol.ts';
import { decoded } from '../../../src/server/session/decoded.ts';
import { pendingOf } from './commands.ts';

const EVENTS = ['leadershipChanged', 'turnEnded', 'tick', 'memberTick', 'sessionClosed', 'closing'];
const nothing = () => {};

/** The proxy of a follower with one client, whose links, routes and clock are driven by the test. */
export class ProxyRig {
  now = 1000;
  readonly settings = { raftElectionHold: 500, raftProxyResponseTimeout: 1000, raftReader: false };
  readonly node = { replica: { servesReads: false, raft: { acceptsProposals: false } } };
  /** The link to this group's leader, and one to another group. */
  readonly leader;
  readonly other = this.#link('other', false);
  /** What the slot map says of each command. */
  route = this.other;
  /** What is done with the first commands of a pipeline that is offered for a batch. */
  takeBatch = (_queue) => false;
  wantsSlots = false;
  holdHasEnded = false;
  /** The client has commands that run on this node. */
  runsHere = false;
  readonly session = this.#session();
  readonly proxy: ProxyClient;
  readonly timers: { delay: number; call(): void }[] = [];
  /** What the observation and the session are told of replies. */
  readonly counted: string[] = [];
  /** Other calls to the node and the links. */
  readonly steps: string[] = [];
  readonly #log: string[] = [];
  readonly #events = Object.fromEntries(EVENTS.map((name) => [name, new Set()]));

  constructor() {
    const step = (name) => () => this.steps.push(name);
    const policy = {
      wants: () => this.wantsSlots,
      destinationOf: () => this.route,
      timeoutOf: () => null,
    };
    const batches = { take: (queue) => this.takeBatch(queue), flush: step('flush batches') };
    const host = {
      settings: this.settings,
      node: this.node,
      events: this.#events,
      now: () => this.now,
      touch: step('touch'),
      logger: { warning: () => this.#log.push('warning') },
      world: { timers: { after: (delay, call) => this.timers.push({ delay, call }) } },
      own: { run: (words) => this.#log.push(`own: ${words.join(' ')}`) },
      dispatcher: { runHere: ({ line }) => this.#log.push(`here: ${line}`) },
    };
    const count = (_, hasFailed) => this.counted.push(hasFailed ? 'failed call' : 'call');
    this.proxy = new ProxyClient(host, { answered: step('answered'), count });
    const links = { flush: step('flush groups'), close: step('close groups') };
    this.proxy.routing = { policy, links, batches };
    this.leader = Object.assign(this.proxy.member, this.#link('leader', true), {
      connections: {
        current: {},
        flush: step('flush leader'),
        close: step('close leader'),
        follow: nothing,
      },
      holdHasEnded: () => this.holdHasEnded,
    });
  }

  #link(name: string, isToOwnGroup: boolean) {
    const commands = [];
    return {
      isToOwnGroup,
      applied: 0,
      isOpen: true,
      /** Those that are sent and not settled. */
      commands,
      accepts() {
        return this.isOpen;
      },
      send: (command) => {
        commands.push(command);
        this.#log.push(`${name}: ${command.pending.line}`);
      },
      settled: (command) => commands.splice(commands.indexOf(command), 1),
      unblock: (_, why) => this.#log.push(`${name} unblocks: ${why}`),
      forget: () => this.#log.push(`${name} forgets`),
    };
  }

  #session() {
    const textOf = (reply) =>
      reply instanceof EncodedReply ? textOf(decoded(reply)) : (reply?.text ?? reply);
    const codeOf = (reply) =>
      typeof textOf(reply) === 'object' ? 'nil' : `${textOf(reply)}`.split(' ')[0];
    return {
      proxied: null,
      blockedOn: null,
      outageHold: 0,
      seen: 0,
      transport: { hasMoreInput: false },
      host: {
        dirty: (session) => Object.assign(session, { isDirty: true }),
        countError: () => this.counted.push('error'),
      },
      replies: {
        runsBefore: () => this.runsHere,
        drop: ({ line }) => this.#log.push(`${line} is dropped`),
      },
      hasSeen: (seen) => Object.assign(this.session, { seen }),
      giveUp: () => this.#log.push('gives up'),
      finish: ({ line }, reply) => this.#log.push(`${line} = ${codeOf(reply)}`),
    };
  }

  /** The client sends a command for this group's leader, or with `isBySlot` for {@link route}. */
  send(line: string, address = undefined, fields = {}): this {
    const { pending, body } = pendingOf(this.session, line, { waitedUntil: () => 0, ...fields });
    if (pending.isPatient) this.session.blockedOn = pending;
    this.proxy.forward(pending, body, address);
    return this;
  }

  /** The oldest command on a link gets its reply, or a status in its place. */
  reply(link, status = ANSWERED, text = '+OK\r\n', applied = 0): this {
    this.proxy.replied(link, link.commands[0], { status, applied }, Buffer.from(text));
    return this;
  }

  /** The reply to the oldest command on a link is lost, and a log has given this verdict. */
  decide(link, verdict, error = null, fields = {}): this {
    this.proxy.decided(link, Object.assign(link.commands[0], fields), verdict, error);
    this.proxy.advanceAll();
    return this;
  }

  emit(name: string, argument = this.node.replica): this {
    for (const listener of this.#events[name]) listener(argument);
    return this;
  }

  /** Time passes, and the timers fire. */
  pass(time: number): this {
    this.now += time;
    for (const { call } of this.timers.splice(0)) call();
    return this.emit('tick');
  }

  /** What was sent and answered since the last call. */
  taken(): string[] {
    return this.#log.splice(0);
  }
}
