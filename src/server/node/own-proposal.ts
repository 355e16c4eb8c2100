import { type LogIndex, NO_INDEX, NO_TERM, type Term } from '../../base/ids.ts';
import type { DataCommand } from '../../commands/command.ts';
import type { Proposal } from '../../replica/proposals.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';

export const LEADER_CHANGED: ErrorReply = new ErrorReply(
  'TRYAGAIN the leader of the group has changed',
);

/** An entry that a leader appends for itself. Unlike a client's, it never goes on to the next leader. */
export class OwnProposal implements Proposal {
  index: LogIndex = NO_INDEX;
  term: Term = NO_TERM;
  bytes = 0;
  readonly command: DataCommand;
  readonly request: unknown;
  readonly db = 0;
  readonly header = null;
  record: Buffer | null = null;
  recordStart = 0;
  readonly isGone = false;
  readonly isPatient = false;
  hasWaited = false;
  readonly beforeApply: () => void;
  readonly #done: (reply: Reply) => void;

  /** `done` runs while the entry is applied, so it must not append anything. */
  constructor(
    command: DataCommand,
    request: unknown,
    done: (reply: Reply) => void,
    beforeApply: () => void = () => {},
  ) {
    this.command = command;
    this.request = request;
    this.#done = done;
    this.beforeApply = beforeApply;
  }

  applied(reply: Reply): void {
    this.#done(reply);
  }

  afterApply(): void {}

  outcomeUnknown(): void {
    this.#done(LEADER_CHANGED);
  }
}
