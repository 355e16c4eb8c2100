import { Prng } from '../../../src/base/prng.ts';
import { FRAME_PROXY_COMMAND } from '../../../src/replica/links/frame.ts';
import { decodeCommand } from '../../../src/server/observe/carried.ts';
import type { ProxiedCommand } from '../../../src/server/proxy/client-queue.ts';
import type { Link } from '../../../src/server/proxy/link.ts';
import { unpackCommandHead } from '../../../src/server/proxy/protocol.ts';
import { proxied } from './commands.ts';
import { textOf, Wire } from './wire.ts';

/** What a link to a leader has around it: a clock, a network, clients, and the proxy that it reports to. */
export class CallerRig {
  now = 1000;
  link: Link;
  readonly settings = {
    raftElectionTimeout: 100,
    raftElectionHold: 0,
    raftProxyResponseTimeout: 1000,
    raftReconnectInterval: 10,
    raftConnectionTimeout: 10_000,
    raftTlsEnabled: false,
    tlsCluster: false,
    tlsReplication: false,
    raftClusterPassword: '',
    masterauth: '',
    requirepass: '',
    raftStandalonePort: 0,
  };
  /** The connections that the link has opened. */
  readonly wires: Wire[] = [];
  /** The heads of the commands that {@link sent} has seen. */
  readonly heads = [];
  readonly #timers = new Set<{ at: number; call(): void }>();
  readonly #log: string[] = [];
  readonly session = this.newSession(7);
  readonly world = {
    clock: { monotonic: () => this.now },
    random: new Prng(1, 2),
    network: {
      connect: ({ host }, events) => this.wires.at(this.wires.push(new Wire(host, events)) - 1),
    },
    timers: {
      after: (delay, call) => {
        const timer = { at: this.now + delay, call };
        this.#timers.add(timer);
        return { cancel: () => this.#timers.delete(timer) };
      },
    },
  };
  readonly proxy = {
    replied: (_, command, { status }) => this.#settle(command, `reply ${status}`),
    decided: (_, command, verdict, error) =>
      this.#settle(command, verdict === 'unknown' && error === null ? 'dropped' : verdict),
    advance: ({ session }) => this.note(`advance ${session.id}`),
    advanceAll: () => this.note('advance all'),
  };

  newSession(id: number) {
    return {
      id,
      proxied: null,
      tracking: null,
      outcomeHold: 0,
      seen: 0,
      mode: { proxies: 'none' },
      host: { dirty: () => this.note(`dirty ${id}`) },
      transport: { close: () => this.note(`close ${id}`) },
      hasSeen(seen) {
        this.seen = seen;
      },
    };
  }

  #settle(command: ProxiedCommand, how: string): void {
    command.queue.settle(command);
    this.note(`${command.pending.line}: ${how}`);
  }

  get wire(): Wire {
    return this.wires.at(-1);
  }

  /** `fields` change its pending reply. */
  command(line: string, fields = {}, session = this.session): ProxiedCommand {
    const command = proxied(session, line, { sentAt: this.now });
    Object.assign(command.pending, { user: '', protocol: 2, waitedUntil: () => 0 }, fields);
    return command;
  }

  send(line: string | ProxiedCommand, fields = {}, session = this.session): ProxiedCommand {
    const command = typeof line === 'string' ? this.command(line, fields, session) : line;
    command.queue.noteSent(command, this.link);
    this.link.send(command);
    return command;
  }

  /** What was written to a connection since the last call. */
  sent(wire = this.wire): string[] {
    return wire.frames().map((frame) => {
      if (frame.type !== FRAME_PROXY_COMMAND) return textOf(frame);
      this.heads.push(unpackCommandHead(frame.header));
      return decodeCommand(frame.body).strings().join(' ');
    });
  }

  /** Time passes, and the timers that are due fire. */
  pass(time: number): this {
    this.now += time;
    for (const timer of [...this.#timers])
      if (timer.at <= this.now && this.#timers.delete(timer)) timer.call();
    return this;
  }

  note(text: string): void {
    this.#log.push(text);
  }

  /** What the link has reported since the last call. */
  taken(): string[] {
    return this.#log.splice(0);
  }
}
