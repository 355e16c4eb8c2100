import type { Command } from '../../commands/command.ts';
import { isExec } from '../../commands/transactions/exec.ts';
import type { Config } from '../../config/config.ts';
import type { Settings } from '../../config/settings.ts';
import type { Args } from '../../resp/args.ts';
import { replyBytes } from '../../resp/encoder.ts';
import type { Reply } from '../../resp/reply.ts';
import type { World } from '../../world/world.ts';
import { NOTHING } from '../session/placeholder.ts';
import type { PendingReply, Session } from '../session/session.ts';
import { addressOf } from './address.ts';
import { decodeCommand } from './carried.ts';
import { CommandLog } from './command-log.ts';
import { excerptOf, shortened, wordsOf } from './words.ts';

/** With a threshold below this many bytes, every command keeps its arguments until it is answered. */
const RARE_REPLY_BYTES = 1048576;

/** The logs of large requests and replies. Each node logs those of its own clients. */
export class LargeCommands {
  readonly requests: CommandLog;
  readonly replies: CommandLog;
  /** Whether all commands keep their arguments. Otherwise the log may rebuild them from the request. */
  needsArguments = false;
  #requestBytes = 0;
  #replyBytes = 0;
  readonly #clock: World['clock'];
  /** The number of each session's last logged request, so that a retried command is logged once. */
  readonly #logged: WeakMap<Session, number> = new WeakMap();

  constructor(config: Config, clock: World['clock']) {
    const { settings } = config;
    this.#clock = clock;
    this.requests = new CommandLog(() => settings.commandlogLargeRequestMaxLen);
    this.replies = new CommandLog(() => settings.commandlogLargeReplyMaxLen);
    this.#configure(settings);
    config.onChange(() => this.#configure(settings));
  }

  #configure(settings: Settings): void {
    const { commandlogRequestLargerThan: request, commandlogReplyLargerThan: reply } = settings;
    this.#requestBytes = request < 0 ? Number.POSITIVE_INFINITY : request;
    this.#replyBytes = reply < 0 ? Number.POSITIVE_INFINITY : reply;
    this.needsArguments = this.#replyBytes < RARE_REPLY_BYTES;
  }

  received(session: Session, command: Command, args: Args): void {
    const bytes = args.rawStart < 0 ? args.totalSize() : args.rawEnd - args.rawStart;
    if (bytes < this.#requestBytes || !isLogged(session, command)) return;
    if (this.#logged.get(session) === session.commands) return;
    this.#logged.set(session, session.commands);
    this.#add(this.requests, session, bytes, excerptOf(args));
  }

  /** Sends the reply of a command that has run at once. Behind other replies its size is an estimate. */
  reply(session: Session, command: Command, args: Args, reply: Reply): void {
    const { length } = session.replies.out;
    session.reply(reply);
    const bytes = session.pending === 0 ? session.replies.out.length - length : replyBytes(reply);
    if (bytes >= this.#replyBytes && isLogged(session, command))
      this.#add(this.replies, session, bytes, excerptOf(args));
  }

  /** Logs a pending command whose reply has now been written, if the reply is large. */
  replied(pending: PendingReply, bytes: number): void {
    if (bytes < this.#replyBytes) return;
    const { session, command } = pending;
    if (command !== NOTHING && isLogged(session, command))
      this.#add(this.replies, session, bytes, wordsOfPending(pending));
  }

  #add(log: CommandLog, session: Session, amount: number, words: readonly string[]): void {
    log.add({
      time: Math.floor(this.#clock.wall() / 1000),
      amount,
      // A slice would keep its whole string alive.
      words: words.map((word) => Buffer.from(word, 'latin1').latin1Slice()),
      address: addressOf(session),
      clientName: session.name ?? '',
      index: 0,
    });
  }
}

function isLogged({ transport }: Session, { flags }: Command): boolean {
  return transport.kind === 'socket' && !flags.includes('skip_slowlog');
}

function wordsOfPending({ command, request, observed, sent }: PendingReply): string[] {
  if (isExec(command.name)) return ['exec'];
  const encoded = observed ?? sent;
  if (encoded !== null) return excerptOf(decodeCommand(encoded));
  // Secrets can be recognized only among arguments.
  return command.flags.includes('admin')
    ? [command.name]
    : shortened(wordsOf(command.name, request));
}
