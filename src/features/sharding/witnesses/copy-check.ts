import type { Logger } from '../../../base/logger.ts';
import { CopyGuard } from '../../../server/node/copies/copy-guard.ts';
import { ServerEvents } from '../../../server/node/events.ts';
import type { Node } from '../../../server/node/node.ts';
import type { Shared } from '../../../server/node/shared.ts';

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
  const lifecycle = { isStopping: false, reopen: reactions.reopen, unfit: reactions.unfit };
  const events = new ServerEvents();
  const end = (): void => {
    lifecycle.isStopping = true;
    events.closing.emit();
  };
  const { world, settings, runId, waiting, now, touch, address } = server;
  const shared = { world, settings, runId, waiting, now, touch, address };
  return { guard: new CopyGuard({ ...shared, node, logger: reactions, events, lifecycle }), end };
}
