import type { Logger } from '../../base/logger.ts';
import { CopyGuard } from '../node/copies/copy-guard.ts';
import { ServerEvents } from '../node/events.ts';
import type { Node } from '../node/node.ts';
import type { Shared } from '../node/shared.ts';

/** How the guard reports, and how it stops the witness. */
interface Reactions extends Pick<Logger, 'notice' | 'warning'> {
  reopen(why: string): void;
  unfit(why: string): void;
}

export interface CopyCheck {
  readonly guard: CopyGuard;
  /** Stops the guard's inquiries. */
  end(): void;
}

/** Makes the copy guard of a hosted witness. Unlike the server's own, it may end while the server goes on. */
export function copyCheckOf(server: Shared, node: Node, reactions: Reactions): CopyCheck {
  const { world, settings, runId, waiting } = server;
  const host = {
    world,
    settings,
    runId,
    waiting,
    node,
    logger: reactions,
    events: new ServerEvents(),
    isStopping: false,
    now: () => server.now(),
    touch: () => server.touch(),
    address: () => server.address(),
    reopen: reactions.reopen,
    unfit: reactions.unfit,
  };
  const end = (): void => {
    host.isStopping = true;
    host.events.closing.emit();
  };
  return { guard: new CopyGuard(host), end };
}
