import type { HostPort, RaftAdmin } from '../../commands/local.ts';
import type { ErrorReply, Reply } from '../../resp/reply.ts';
import type { Access } from '../access/access.ts';
import type { FoundingGuard } from '../node/bootstrap/founding-guard.ts';
import type { CopyGuard } from '../node/copies/copy-guard.ts';
import type { Node } from '../node/node.ts';
import type { Shared } from '../node/shared.ts';
import type { ProxyClient } from '../proxy/client.ts';
import type { ProxyLinks } from '../proxy/links.ts';
import type { Exchange } from '../pubsub/exchange.ts';
import type { WaitsHost } from '../session/end-waits.ts';

export type Done = (reply: Reply) => void;

/** What the parts that deal with other groups need of their server. */
export interface GroupsHost extends Shared, WaitsHost {
  readonly copies: CopyGuard;
  readonly facts: {
    readonly growthRefusal: ErrorReply | null;
    readonly evictor: { readonly limit: number; readonly used: number };
  };
  readonly admin: Pick<RaftAdmin, 'removeNode'> & {
    readonly bootstrap: { readonly guard: FoundingGuard };
    init(clusterId: string, done: Done, nodeId: number): void;
    join(addresses: readonly HostPort[], done: Done, clusterId?: string): void;
  };
  readonly witnesses: {
    readonly hosted: { all(): readonly { readonly node: Node | undefined }[] };
  };
  readonly pubsub: Exchange;
  readonly status: { read(): object };
  readonly access: Pick<Access, 'acknowledge' | 'refresh' | 'isForAll'>;
  readonly dispatcher: { readonly pause: { drain(milliseconds: number): void } };
  readonly reads: { runWaiting(isWanted: (slot: number) => boolean): void };
  readonly proxy: ProxyClient;
  readonly proxyLinks: ProxyLinks;
}
