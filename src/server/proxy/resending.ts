import { payloadStart } from '../../../raftlog/index.ts';
import { assert } from '../../base/assert.ts';
import { unwrapped, unwrappedCommand } from '../../commands/transactions/wrappers.ts';
import { EntryHeader } from '../../replica/entry-header.ts';
import { interruption } from '../../replica/outcomes/interruption.ts';
import { encodeArgs, encodeCommand } from '../../resp/command-encoder.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import { decodeCommand } from '../observe/carried.ts';
import type { PendingReply } from '../session/session.ts';
import type { UnblockWhy } from './protocol.ts';

const UNBLOCKED = new ErrorReply('UNBLOCKED client unblocked via CLIENT UNBLOCK');

/** Turns a proposal of this node back into its client's command, which it returns in RESP. */
export function reclaim(pending: PendingReply): Buffer {
  const { record, recordStart, bytes, command, request, sent } = pending;
  assert(
    record !== null && command.kind !== 'local',
    'a node keeps the entries of its own clients',
  );
  // The next leader adds its own answers and limits.
  pending.command = unwrappedCommand(command, request);
  pending.header = null;
  pending.record = null;
  if (sent !== null) return sent;
  const start = new EntryHeader().read(record, payloadStart(recordStart));
  return encodeArgs(unwrapped(decodeCommand(record.subarray(start, recordStart + bytes))));
}

/** A blocking command that goes on at `position`, as XREAD does after the ids that `$` has meant. */
export function resumedAt(body: Buffer, position: readonly string[]): Buffer {
  if (position.length === 0) return body;
  return encodeCommand([...decodeCommand(body).strings().slice(0, -position.length), ...position]);
}

/** The reply to a blocking command that is ended while no leader has it. */
export function unblockedReply({ command }: PendingReply, why: UnblockWhy): Reply {
  if (why === 'error') return UNBLOCKED;
  if (why === 'hung-up' || command.kind === 'local') return interruption();
  return command.blocking?.timedOut ?? null;
}
