import type { LocalCommand } from '../../commands/command.ts';
import { arityError, type CommandTable } from '../../commands/command-table.ts';
import type { Postponed } from '../../commands/local.ts';
import type { Renames } from '../../commands/policy/renames.ts';
import type { Args } from '../../resp/args.ts';
import { type ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { LocalServices, ServerContext } from '../local/context.ts';
import type { ViewHost } from '../local/view.ts';
import type { SharedSettings } from '../policy/shared-settings.ts';
import type { CommandContext, PortHandler } from '../session/port.ts';
import type { Session } from '../session/session.ts';
import { AllNodes } from './all-nodes.ts';
import { ConfigSet } from './config-set.ts';
import { LeaderEffects } from './leader-effects.ts';
import { oneGroupRefusal } from './one-group.ts';
import { Promotion } from './promotion.ts';
import { Redirects } from './redirects.ts';
import { SpreadCommands } from './spread-commands.ts';
import { StandaloneView } from './view.ts';

/**
 * `raft.standalone-port`: the commands, users and limits of the main port, with local commands that treat the
 * cluster as one master. A connection that has sent `CLIENT CAPA balsa` is served as on the main port.
 * A node without this port still answers for the clients of those that have it.
 */
export class StandalonePort implements PortHandler {
  readonly role = 'client';
  readonly isStandalone = true;
  readonly answersStrangers = false;
  readonly table: CommandTable;
  readonly nodes: AllNodes;
  readonly #host: ViewHost;
  readonly #main: PortHandler;
  readonly #services: LocalServices;
  readonly #spread: SpreadCommands;
  /** Stands for the clients of other nodes. */
  #absent: Session | null = null;

  constructor(host: ViewHost, main: PortHandler, settings: SharedSettings) {
    const nodes = new AllNodes(host);
    const spread = new SpreadCommands(host, nodes, (args, names) => this.#runHere(args, names));
    const promotion = new Promotion(host, nodes);
    const { tracking } = host.pubsub;
    tracking.redirects = new Redirects(host, nodes, tracking);
    this.nodes = nodes;
    this.#host = host;
    this.#main = main;
    this.#spread = spread;
    const effects = new LeaderEffects(host, nodes);
    const view = new StandaloneView(host, new ConfigSet(host, nodes, settings), effects);
    this.table = main.table;
    this.#services = new LocalServices(host, main.table, view, (command, context, args) => {
      if (context.session === this.#absent)
        return effects.around(command, args, () => command.run(context, args));
      const refusal = oneGroupRefusal(host, command, context.session);
      if (refusal !== null) return refusal;
      const run = spread.variantOf(command) ?? promotion.variantOf(command) ?? command.run;
      // The arguments may be needed after their buffer is reused.
      const kept = command.name === 'info' ? args.copy() : args;
      return effects.around(command, kept, () => run(context, kept));
    });
  }

  #runHere(args: Args, names: Pick<ReadonlySet<string>, 'has'>): Reply | Postponed | undefined {
    const command = this.#host.table.resolve(args);
    if (isError(command) || !names.has(command.name)) return undefined;
    this.#absent ??= this.#host.own.borrow().session;
    return arityError(command, args) ?? this.#services.runQueued(this.#absent, { command, args });
  }

  get renames(): Renames | null {
    return this.#main.renames;
  }

  isPublic(): boolean {
    return false;
  }

  localContext(session: Session): CommandContext {
    return session.mode.isStandalone ? this.contextFor(session) : this.#main.localContext(session);
  }

  /** The context of this port for any session, such as that of a gateway's client. */
  contextFor(session: Session): CommandContext {
    return new ServerContext(this.#services, session, false);
  }

  outageFor(command: LocalCommand, args: Args): ErrorReply | null {
    return this.#spread.outageFor(command, args);
  }

  subscribersElsewhere(isSecure: boolean): ErrorReply | null {
    return this.#main.subscribersElsewhere(isSecure);
  }

  unsubscribe(session: Session): void {
    this.#main.unsubscribe(session);
  }
}
