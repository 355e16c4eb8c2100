import type { NodeId } from '../../base/ids.ts';
import type { Access } from '../access/access.ts';
import type { Dispatcher } from '../dispatch/dispatch.ts';
import type { NodeFacts } from '../dispatch/facts.ts';
import type { WaitingList } from '../dispatch/waiting.ts';
import type { Bootstrap } from '../node/bootstrap/bootstrap.ts';
import type { CopyGuard } from '../node/copies/copy-guard.ts';
import type { Shared } from '../node/shared.ts';
import type { StalenessBound } from '../policy/staleness.ts';
import type { ProxyClient } from '../proxy/client.ts';
import type { Exchange } from '../pubsub/exchange.ts';

/** The parts of a server that its status is read from. */
export interface StatusSource extends Shared {
  readonly access: Access;
  readonly dispatcher: Pick<Dispatcher, 'pause'>;
  readonly admin: { readonly bootstrap: Bootstrap; isInactive(id: NodeId): boolean };
  readonly copies: CopyGuard;
  readonly staleness: StalenessBound;
  readonly waiting: WaitingList;
  readonly facts: NodeFacts;
  readonly proxy: ProxyClient;
  readonly pubsub: Exchange;
  readonly saving: {
    readonly isRunning: boolean;
    readonly lastSave: number;
    readonly backups: { readonly lastCompletedAt: number | null };
  };
  readonly status: {
    readonly startedAt: number;
    readonly timeline: { readonly elections: number; readonly leaderChanges: number };
  };
}
