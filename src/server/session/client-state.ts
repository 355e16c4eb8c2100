import type { ReplyMode } from '../../commands/local.ts';
import type { ClientSubscriptions } from './client-subscriptions.ts';
import type { ClientTracking } from './client-tracking.ts';
import type { Transaction } from './transaction.ts';
import type { Watches } from './watches.ts';

/** What a client's commands have set up: its identity, modes, transaction and subscriptions. */
export class ClientState {
  name = '';
  libraryName = '';
  libraryVersion = '';
  db = 0;
  protocol: 2 | 3 = 2;
  user = 'default';
  authenticated = false;
  /** It has shown its certificate before this node knew the users. */
  isUnidentified = false;
  passwordHash = '';
  isSecure = false;
  readonly knowsCluster: boolean = false;
  readonly isStandalone: boolean = false;
  isNode = false;
  readonly readOnly: boolean = false;
  replyMode: ReplyMode = 'on';
  noEvict = false;
  noTouch = false;
  /** It has sent MONITOR. */
  isMonitor = false;
  lastCommand = 'NULL';
  commands = 0;
  /** Commands that its scripts have run. */
  scriptCommands = 0;
  /** Between MULTI and EXEC. */
  transaction: Transaction | null = null;
  watches: Watches | null = null;
  /** Null: none. */
  subscriptions: ClientSubscriptions | null = null;
  /** Null: it does not keep what it reads. */
  readonly tracking: ClientTracking | null = null;

  forgetTransaction(): void {
    this.transaction = null;
    this.watches?.clear();
  }

  /** Whether the reply to the command being read must not be sent. */
  takeSilence(): boolean {
    if (this.replyMode === 'on') return false;
    if (this.replyMode === 'skip-next') this.replyMode = 'on';
    return true;
  }

  /** RESET. `isOpen`: no password is required. */
  resetOptions(isOpen: boolean): void {
    this.name = '';
    this.db = 0;
    this.protocol = 2;
    // After CLIENT REPLY SKIP, this very command gets no reply.
    if (this.replyMode === 'off') this.replyMode = 'on';
    this.noEvict = false;
    this.noTouch = false;
    this.authenticated = isOpen;
    this.isUnidentified = false;
    this.isNode = false;
    this.passwordHash = '';
    this.user = 'default';
  }
}
