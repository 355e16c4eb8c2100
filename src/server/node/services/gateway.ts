import type { DataCommand } from '../../../commands/command.ts';
import type { LocalNode } from '../../../commands/local.ts';
import type { Args } from '../../../resp/args.ts';
import type { Reply } from '../../../resp/reply.ts';
import type { GatewayStatus } from '../../../status/types.ts';
import type { PortHandler } from '../../session/port.ts';
import type { Session } from '../../session/session.ts';

/** What a server that is a gateway asks of that feature. */
export interface GatewayService {
  /** Serves all its clients, in place of the main port. */
  readonly port: PortHandler;
  /** Returns the slot of the command's keys, `SEVERAL_SLOTS`, or `NO_SLOT` if the cluster is not sharded. */
  slotOf(session: Session, command: DataCommand, args: Args, db: number): number;
  /** All its links are idle, so it has no deadline that needs every tick. */
  readonly isIdle: boolean;
  /** Its links to the leaders. A link that is down has the reason as `failure`. */
  links(): readonly { readonly group: string; readonly failure: string | null }[];
  /** Returns why it should get no traffic, or null if it is ready. */
  whyNotReady(): string | null;
}

/** On a node: the gateways that are connected to it, which they are only while it leads. */
export interface LinkedGateways extends Pick<LocalNode['gateways'], 'request'> {
  /** Those whose home is this group. So each gateway of a cluster is listed by one leader. */
  list(): GatewayStatus[];
  /** Runs a command about clients on those, except on the one of `asker`. A silent gateway is left out. */
  ask(words: readonly string[], asker: Session | null, done: (replies: Reply[]) => void): void;
}
