/** What differs for the steps of pipelines: see "Pipelines" in slots/commit/SPEC.md. */
import { FOURTH_LEVEL } from '../../base/feature-level.ts';
import { Overspent } from '../../budget/budget.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { replyBytes } from '../../resp/encoder.ts';
import type { Reply } from '../../resp/reply.ts';
import type { PartHead, PartStep } from './format.ts';

/** A write's answer of this size is always sent. That of a read may be refused, which does no harm. */
const MAX_ENTRY_REPLY_BYTES = 1_000_000;
const MAX_READ_REPLY_BYTES = 16_000_000;

/** Refuses a batch before its replies grow so large that they could be lost after it has run. */
export class ReplyLimit {
  #left: number;

  constructor({ call }: PartHead) {
    this.#left = call === 'read' ? MAX_READ_REPLY_BYTES : MAX_ENTRY_REPLY_BYTES;
  }

  spend(reply: Reply): void {
    this.#left -= replyBytes(reply);
    if (this.#left < 0)
      throw new Overspent('the replies of the pipelined commands are too large for one batch');
  }
}

export function isBatch({ level }: Keyspace, head: PartHead): boolean {
  return head.isBatch === true && level >= FOURTH_LEVEL;
}

/** Whether the step answers OK whatever its key holds, so that it needs no rehearsal. */
export function isPlainSet({ command, words }: PartStep): boolean {
  return command.name === 'mset' || (command.name === 'set' && words === 3);
}
