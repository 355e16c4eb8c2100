import { fail } from '../../../base/assert.ts';
import { DEFAULT_USER, findUser } from '../../../commands/acl/stored-users.ts';
import type { Command, LocalCommand, LocalContext } from '../../../commands/command.ts';
import { arityError, type CommandTable } from '../../../commands/command-table.ts';
import { DEFERRED, Deferred, type LocalSession, Postponed } from '../../../commands/local.ts';
import type { Renames } from '../../../commands/policy/renames.ts';
import { IS_GATEWAY_TEXT } from '../../../commands/raft/gateway.ts';
import type { NameAndValue } from '../../../config/config.ts';
import type { Args } from '../../../resp/args.ts';
import {
  EncodedReply,
  ErrorReply,
  isError,
  NO_REPLY,
  OK,
  type Reply,
} from '../../../resp/reply.ts';
import type { Core } from '../../../server/feature.ts';
import { LocalServices, ServerContext } from '../../../server/local/context.ts';
import type { Waits } from '../../../server/local/view.ts';
import type { CommandContext, PortHandler } from '../../../server/session/port.ts';
import type { PendingReply, Session } from '../../../server/session/session.ts';
import { LeaderEffects } from '../../../server/standalone/leader-effects.ts';
import { joined, namesOwnClient, OF_GATEWAYS } from '../../../server/standalone/spread-commands.ts';
import { StandaloneView } from '../../../server/standalone/view.ts';
import type { Done } from '../../sharding/host.ts';
import { refusalFor } from '../leader/permissions.ts';
import { isRelayed } from '../protocol.ts';
import type { GatewayInfo } from './info.ts';
import { setOnGateway, withOwnParameters, withoutOwnParameters } from './parameters.ts';
import type { Relay } from './relay.ts';

/** These need a node's log, files or links. */
const OF_NODES =
  /^(raft|failover$|migrate$|replicaof$|slaveof$|p?sync$|replconf$|acl\|(load|save)$)/;
/** These run on the gateway as well as in the cluster. */
const ALSO_HERE: ReadonlySet<string> = new Set([
  ...OF_GATEWAYS,
  'config|resetstat',
  'slowlog|reset',
  'commandlog|reset',
]);
const SUBSCRIBES = /^[ps]?(un)?subscribe$/;
const NOT_ASKED = new ErrorReply('ERR a gateway does not run that command for a node');

interface Parts {
  readonly relay: Relay;
  readonly info: GatewayInfo;
  readonly waits: Waits;
  /** Returns the error of commands that need memory, if no group has any left. */
  memoryRefusal(): ErrorReply | null;
  /** Calls back once the leaders know what this gateway's clients have subscribed to. */
  confirmSubscriptions(done: () => void): void;
}

/** A gateway's port. It is like the standalone port, and has a leader run what concerns the cluster. */
export class GatewayPort implements PortHandler {
  readonly role = 'client';
  readonly isStandalone = true;
  readonly answersStrangers = false;
  readonly table: CommandTable;
  readonly #host: Core;
  readonly #parts: Parts;
  readonly #effects: LeaderEffects;
  readonly #services: LocalServices;
  /** After CLIENT CAPA balsa, CONFIG concerns the gateway itself, as it then concerns only one node. */
  readonly #operators: WeakSet<LocalSession> = new WeakSet();
  /** The places of the subscription commands that the leaders have yet to confirm. */
  readonly #placeholders: WeakSet<PendingReply> = new WeakSet();
  /** Stands for the clients of other servers. */
  #absent: Session | null = null;

  constructor(host: Core, parts: Parts) {
    this.#host = host;
    this.#parts = parts;
    this.table = host.table;
    this.#effects = new LeaderEffects(host, host.standalone.nodes);
    const configSet = { run: (pairs: readonly NameAndValue[]) => setOnGateway(host.config, pairs) };
    const view = new StandaloneView(host, configSet, this.#effects, parts.waits);
    this.#services = new LocalServices(host, host.table, view, (command, context, args) =>
      this.#run(command, context, args),
    );
  }

  get renames(): Renames | null {
    const { renames } = this.#host.config;
    return renames.isEmpty ? null : renames;
  }

  refusal({ name, kind, flags }: Command, _args: Args, session: LocalSession): ErrorReply | null {
    // A queued command reaches no leader before EXEC, and Redis refuses it at once.
    if (flags.includes('denyoom') && (session as Session).transaction !== null)
      return this.#parts.memoryRefusal();
    if (kind !== 'local' || !OF_NODES.test(name)) return null;
    return new ErrorReply(`${IS_GATEWAY_TEXT}, which cannot run '${name}'. Send it to a node`);
  }

  #run(command: LocalCommand, context: LocalContext, args: Args): Reply | Deferred {
    const { name } = command;
    const session = context.session as Session;
    if (SUBSCRIBES.test(name)) return this.#subscribe(command, context, args);
    if (name === 'client|capa') return this.#noteCapabilities(session, args);
    if (name === 'reset') this.#operators.delete(session);
    if (!isRelayed(name)) return command.run(context, args);
    const runHere = (given: Args): Reply | Deferred =>
      this.#effects.around(command, given, () => command.run(context, given));
    const isOwn =
      session === this.#absent ||
      (name === 'debug' && !context.node.allowsDebug(session)) ||
      (name.startsWith('config|') && this.#operators.has(session)) ||
      (OF_GATEWAYS.has(name) && namesOwnClient(this.#host, command, args));
    if (isOwn) return runHere(args);
    const kept = args.copy();
    const { relay, info } = this.#parts;
    if (name === 'info')
      return new Postponed((done) => info.run(session, command, kept.strings(), done));
    const words =
      name === 'config|set'
        ? withoutOwnParameters(context, this.#host.config, kept.strings())
        : kept.strings();
    if (isError(words)) return words;
    const ask = (done: Done): void => relay.forClient(session, command, words, done);
    if (name === 'config|set' && words.length === 2) return OK;
    if (ALSO_HERE.has(name))
      return (
        this.#leadersRefusal(context, command, kept) ??
        joined(runHere(kept), name, (done) => ask((reply) => done([reply])))
      );
    if (name !== 'config|get') return new Postponed(ask);
    return new Postponed((done) => ask((reply) => done(withOwnParameters(context, reply))));
  }

  /** A command that the leader is going to refuse must have no effect here either. */
  #leadersRefusal({ node }: LocalContext, command: LocalCommand, args: Args): ErrorReply | null {
    const name = this.#host.settings.masteruser || DEFAULT_USER;
    const user = findUser(node.users.keyspace, name, this.table);
    return refusalFor(this.table, { name, user }, command, args);
  }

  /** The confirmations stay behind a placeholder until no message can be missed any more. */
  #subscribe(command: LocalCommand, context: LocalContext, args: Args): Reply | Deferred {
    const { replies } = context.session as Session;
    const { confirmations } = replies;
    // In a transaction they are collected for the reply of EXEC, which then waits.
    if (confirmations !== null) {
      const reply = command.run(context, args);
      const whole = reply instanceof Deferred ? new EncodedReply(confirmations.view()) : reply;
      return new Postponed((done) => this.#parts.confirmSubscriptions(() => done(whole)));
    }
    const release = context.defer();
    this.#placeholders.add(replies.lastUnfinished() ?? fail('a deferred reply is queued'));
    const reply = command.run(context, args);
    this.#parts.confirmSubscriptions(() => release(reply instanceof Deferred ? NO_REPLY : reply));
    return DEFERRED;
  }

  /**
   * A subscription begins at once, even while earlier ones wait for a group. Clients such as Celery do not
   * await the confirmation, and the other groups go on publishing. Only placeholders can be unfinished before
   * a placeholder, so it is enough to look at the last one.
   */
  passesEarlier(session: LocalSession, { name }: LocalCommand): boolean {
    if (!SUBSCRIBES.test(name)) return false;
    const last = (session as Session).replies.lastUnfinished();
    return last !== undefined && this.#placeholders.has(last);
  }

  #noteCapabilities(session: Session, args: Args): Reply {
    if (!args.strings().some((word) => word.toLowerCase() === 'balsa')) return OK;
    this.#operators.add(session);
    session.updateMode({ wantsErrors: true });
    return OK;
  }

  /** Runs a command about clients that a client of another server has sent. */
  answer(args: Args, done: Done): void {
    const command = this.table.resolve(args);
    if (isError(command) || !OF_GATEWAYS.has(command.name)) {
      done(NOT_ASKED);
      return;
    }
    this.#absent ??= this.#host.own.borrow().session;
    const reply =
      arityError(command, args) ?? this.#services.runQueued(this.#absent, { command, args });
    if (reply instanceof Postponed) reply.start(done);
    else done(reply);
  }

  isPublic(): boolean {
    return false;
  }

  localContext(session: Session): CommandContext {
    return new ServerContext(this.#services, session, false);
  }

  subscribersElsewhere(): null {
    return null;
  }

  unsubscribe(session: Session): void {
    this.#host.pubsub.subscriptions.forget(session);
  }
}
