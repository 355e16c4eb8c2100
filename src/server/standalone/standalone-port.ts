import type { CommandTable } from '../../commands/command-table.ts';
import type { Renames } from '../../commands/policy/renames.ts';
import type { ErrorReply } from '../../resp/reply.ts';
import { type ContextHost, LocalServices, ServerContext } from '../local/context.ts';
import type { ViewHost } from '../local/view.ts';
import type { CommandContext, PortHandler } from '../session/port.ts';
import type { Session } from '../session/session.ts';
import { StandaloneView } from './view.ts';

/**
 * `raft.standalone-port`: the commands, users and limits of the main port, with local commands that describe
 * one standalone master. A connection that has sent `CLIENT CAPA balsa` is served as on the main port.
 */
export class StandalonePort implements PortHandler {
  readonly role = 'client';
  readonly isStandalone = true;
  readonly answersStrangers = false;
  readonly table: CommandTable;
  readonly #main: PortHandler;
  readonly #services: LocalServices;

  constructor(host: ViewHost & ContextHost, main: PortHandler) {
    this.table = main.table;
    this.#main = main;
    this.#services = new LocalServices(host, main.table, new StandaloneView(host));
  }

  get renames(): Renames | null {
    return this.#main.renames;
  }

  isPublic(): boolean {
    return false;
  }

  localContext(session: Session): CommandContext {
    if (!session.isStandalone) return this.#main.localContext(session);
    return new ServerContext(this.#services, session, false);
  }

  subscribersElsewhere(isSecure: boolean): ErrorReply | null {
    return this.#main.subscribersElsewhere(isSecure);
  }

  unsubscribe(session: Session): void {
    this.#main.unsubscribe(session);
  }
}
