import type { Reply } from '../../resp/reply.ts';

/** Turns a command's reply into what its client gets. */
export interface Receiver {
  /** Called once, when the reply has arrived. */
  receive(reply: Reply): Reply;
  /**
   * If this is set, the command is not given up in an outage, because an element of a queue depends on its
   * outcome. It is called instead, possibly more than once.
   */
  readonly onOverdue?: (() => void) | undefined;
}
