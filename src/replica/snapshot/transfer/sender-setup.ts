import type { LogIndex, Term } from '../../../base/ids.ts';
import type { Member } from '../../../raft/configuration.ts';
import type { World } from '../../../world/world.ts';
import type { LinkEvents, PeerLink } from '../../links/peer-link.ts';
import type { SnapshotSource } from './outgoing.ts';

/** Milliseconds without an expected answer until the link is replaced. */
export const SILENCE_MS = 10_000;
/** Milliseconds without any progress until the transfer is given up. */
export const GIVE_UP_MS = 60_000;
/** Milliseconds until a busy node is asked again. */
export const BUSY_RETRY_MS = 1000;

export interface SenderSettings {
  /** Maximum bytes in one chunk, unless a single piece is larger. */
  readonly raftSnapshotReqMaxSize: number;
  /** Maximum number of chunks sent and not known to be durable at the other side. */
  readonly raftSnapshotReqMaxCount: number;
}

export interface SenderSetup {
  readonly world: World;
  readonly settings: SenderSettings;
  readonly links: (node: Member, events: LinkEvents) => PeerLink;
  /** The snapshot that counts now, and the open store that holds it; null: there is none. */
  readonly source: () => SnapshotSource | null;
  readonly term: () => Term;
  readonly log: (text: string) => void;
}

/** A snapshot under way: its entry, and about how many of its bytes are durable at the other side. */
export interface TransferProgress {
  readonly index: LogIndex;
  readonly bytes: number;
  readonly total: number;
}

/** Since the process started. */
export interface SenderStats {
  chunks: number;
  bytes: number;
}
