import type { DataCommand, LocalCommand } from '../../commands/command.ts';
import { reset } from '../../commands/connection/quit.ts';
import { exec } from '../../commands/transactions/multi.ts';
import type { Settings } from '../../config/settings.ts';
import type { Args } from '../../resp/args.ts';
import { SimpleString } from '../../resp/reply.ts';
import type { Session } from '../session/session.ts';
import { addressOf } from './address.ts';
import { quoted, shortened, withoutSecrets } from './words.ts';

/** Of one command that is shown. */
const MOST_WORDS = 1024;
const MOST_BYTES = 4096;

type MonitorSettings = Pick<Settings, 'clientOutputBufferLimit' | 'databases'>;

/** What a monitor sees of a command. */
export function monitoredWords(args: Args): string[] {
  return shortened(withoutSecrets(args), MOST_WORDS, MOST_BYTES);
}

/** The clients that watch what this node's clients send: MONITOR. */
export class Monitors {
  readonly #settings: MonitorSettings;
  readonly #wall: () => number;
  readonly #sessions: Set<Session> = new Set();
  /** A command that waits is dispatched again: the number of the last one shown of each client. */
  #shown: WeakMap<Session, number> = new WeakMap();
  readonly #ownLines: SimpleString[] = [];
  /** Whether anybody watches: without that, a command costs only this comparison. */
  isOn = false;

  constructor(settings: MonitorSettings, wall: () => number) {
    this.#settings = settings;
    this.#wall = wall;
  }

  add(session: Session): void {
    // A relayed client would need a connection of its own.
    if (session.transport.kind !== 'socket') return;
    this.#sessions.add(session);
    session.isMonitor = true;
    this.isOn = this.#sessions.size > 0;
  }

  remove(session: Session): void {
    this.#sessions.delete(session);
    session.isMonitor = false;
    this.isOn = this.#sessions.size > 0;
  }

  /** Commands of administrators are not shown, as in Redis, nor those that other nodes relay. */
  show(session: Session, command: DataCommand | LocalCommand, args: Args): void {
    if (session.transport.kind !== 'socket') return;
    const { transaction } = session;
    // Queued commands are shown when EXEC comes.
    if (transaction !== null && command.immediate !== true) return;
    if (this.#shown.get(session) === session.commands) return;
    this.#shown.set(session, session.commands);
    if (command === reset) this.remove(session);
    const queued = command === exec ? (transaction?.commands ?? []) : [];
    let { db } = session;
    for (const sent of [...queued, { command, args }]) {
      if (sent.command.flags.includes('admin')) continue;
      const selects = sent.command.kind === 'local' ? sent.command.selects : undefined;
      const selected = selects?.(sent.args, this.#settings.databases);
      if (typeof selected === 'number') db = selected;
      this.showLine(db, session, monitoredWords(sent.args));
    }
  }

  /** `origin`: a client, `lua`, or the address of the source that the cluster follows. */
  showLine(db: number, origin: Session | string, words: readonly string[]): void {
    const time = (this.#wall() / 1000).toFixed(6);
    const from = typeof origin === 'string' ? origin : addressOf(origin);
    const line = new SimpleString(`${time} [${db} ${from}] ${words.map(quoted).join(' ')}`);
    for (const monitor of this.#sessions) {
      if (monitor.gone) this.remove(monitor);
      else if (monitor === origin) this.#ownLines.push(line);
      else this.#send(monitor, line);
    }
  }

  /** A monitor sees a command of its own only after the reply, which its client expects first. */
  dispatched(session: Session): void {
    for (const line of this.#ownLines.splice(0)) if (!session.closing) this.#send(session, line);
  }

  /** As a subscriber, a monitor cannot make the others wait: so it has the limits of one. */
  #send(monitor: Session, line: SimpleString): void {
    monitor.push(line);
    const { hard } = this.#settings.clientOutputBufferLimit.pubsub;
    const unread = monitor.replies.unread + monitor.replies.out.length + monitor.replies.pushed;
    if (hard === 0 || unread <= hard) return;
    this.remove(monitor);
    monitor.host.complain(
      `client ${monitor.clientId} closed: ${unread} bytes of MONITOR output unread`,
    );
    monitor.transport.close();
  }
}
