import { clusterInfoText } from '../commands/cluster/cluster-info.ts';
import type { CommandTable } from '../commands/command-table.ts';
import type { Renames } from '../commands/policy/renames.ts';
import type { ErrorReply } from '../resp/reply.ts';
import { type LocalServices, ServerContext } from './local/context.ts';
import type { Shared } from './node/shared.ts';
import type { Exchange } from './pubsub/exchange.ts';
import type { PortHandler } from './session/port.ts';
import type { Session } from './session/session.ts';
import { witnessCommands } from './witness/commands.ts';

interface Parts extends Pick<Shared, 'config' | 'node'> {
  readonly pubsub: Exchange;
}

/** `port`, `tls-port` and the Unix socket; also serves proxied clients and the node's own commands. */
export class DataPort implements PortHandler {
  readonly role = 'client';
  readonly answersStrangers = false;
  readonly table: CommandTable;
  readonly #host: Parts;
  readonly services: LocalServices;

  constructor(host: Parts, services: LocalServices) {
    this.#host = host;
    this.services = services;
    const isWitness = host.config.settings.raftWitness;
    this.table = isWitness ? witnessCommands(services.table, host.node) : services.table;
  }

  get renames(): Renames | null {
    const { renames } = this.#host.config;
    return renames.isEmpty ? null : renames;
  }

  isPublic(): boolean {
    return false;
  }

  /** The lines of these sections of INFO, and those of CLUSTER INFO. A witness has none of the latter. */
  infoFields(sections: readonly string[]): string {
    const { node } = this.services;
    return (
      node.info(sections) + (this.#host.config.settings.raftWitness ? '' : clusterInfoText(node))
    );
  }

  localContext(session: Session): ServerContext {
    return new ServerContext(this.services, session, false);
  }

  subscribersElsewhere(isSecure: boolean): ErrorReply | null {
    return this.#host.pubsub.elsewhereFor(isSecure);
  }

  unsubscribe(session: Session): void {
    this.#host.pubsub.subscriptions.forget(session);
  }
}
