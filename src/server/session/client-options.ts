import type { ReplyMode } from '../../commands/local.ts';

/** What a client has told about itself, and the modes that it has chosen. */
export class ClientOptions {
  name = '';
  libraryName = '';
  libraryVersion = '';
  db = 0;
  protocol: 2 | 3 = 2;
  user = 'default';
  authenticated = false;
  isSecure = false;
  /** It has asked for the nodes of the cluster, so it understands MOVED. */
  knowsCluster = false;
  isNode = false;
  readOnly = false;
  replyMode: ReplyMode = 'on';
  noEvict = false;
  noTouch = false;
  /** It has sent MONITOR. */
  isMonitor = false;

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
    this.readOnly = false;
    // After CLIENT REPLY SKIP, this very command gets no reply.
    if (this.replyMode === 'off') this.replyMode = 'on';
    this.noEvict = false;
    this.noTouch = false;
    this.authenticated = isOpen;
    this.isNode = false;
    this.user = 'default';
  }
}
