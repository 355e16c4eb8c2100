import type { MonotonicMs } from '../../base/ids.ts';
import type { Settings } from '../../config/settings.ts';
import type { Args } from '../../resp/args.ts';
import type { World } from '../../world/world.ts';
import type { PortHandler } from './port.ts';
import type { Session, Transport } from './session.ts';

type ConnectionSettings = Pick<
  Settings,
  'protoMaxBulkLen' | 'clientQueryBufferLimit' | 'clientOutputBufferLimit'
>;

/** What a connection needs of its server. */
export interface HostOf<Connection> {
  readonly settings: ConnectionSettings;
  readonly world: World;
  now(): MonotonicMs;
  newSession(transport: Transport, port: PortHandler): Session;
  /** A valid certificate with this common name belongs to the client. */
  identify(session: Session, name: string): void;
  /** Calls back in the next turn. */
  later(callback: () => void): void;
  /** Answers the command, at once or later. */
  dispatch(session: Session, args: Args): void;
  /** Ends the session's blocking command: its reply follows. */
  endBlocked(session: Session): void;
  closed(connection: Connection): void;
  readonly clients: {
    readonly count: number;
    loggedOut(connection: Connection): void;
    activate(connection: Connection): void;
  };
  /** The client has sent something. Returns the turns if it is the only active one. */
  noteInput(session: Session): { beginUrgent(): void; endUrgent(): void } | null;
  readonly statistics: { netInput: number; netOutput: number };
  readonly facts: { readonly memory: { readonly clientBytes: number } };
  complain(text: string): void;
}
