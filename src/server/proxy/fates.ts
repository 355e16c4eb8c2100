import type { UnixMs } from '../../base/ids.ts';
import type { SequenceMap } from '../../base/sequence-map.ts';
import type { OutcomeListener } from '../../replica/outcomes/outcomes.ts';
import type { Reply } from '../../resp/reply.ts';
import type { PendingReply } from '../session/session.ts';
import type { ProxiedCommand } from './client-queue.ts';
import type { ProxyObservation } from './observation.ts';

/** Runs a read on this node's data as it is now, at this time of the log. Undefined: its keys have left. */
type ReadHere = (pending: PendingReply, body: Buffer, time: UnixMs) => Reply | undefined;

/** Notes what this node's own log says about its unanswered commands, in case no leader answers them. */
export class Fates implements OutcomeListener {
  /** By sequence number, in the order in which they were sent. */
  readonly #unanswered: SequenceMap<ProxiedCommand>;
  readonly #readHere: ReadHere;
  readonly #observation: Pick<ProxyObservation, 'applying'>;

  constructor(
    unanswered: SequenceMap<ProxiedCommand>,
    readHere: ReadHere,
    observation: Pick<ProxyObservation, 'applying'>,
  ) {
    this.#observation = observation;
    this.#unanswered = unanswered;
    this.#readHere = readHere;
  }

  /** Reads that precede the write in its pipeline must not see it, so this is their last chance. */
  applying(sequence: number, time: UnixMs): void {
    const write = this.#unanswered.get(sequence);
    if (write === undefined) return;
    this.#observation.applying(write);
    const { reads } = write.queue;
    for (; reads.first !== undefined; reads.shift()) {
      const read = reads.first;
      if (read.pending.order > write.pending.order) return;
      if (!read.isSent) continue;
      const reply = this.#readHere(read.pending, read.body, time);
      if (reply === undefined) continue;
      read.reply = reply;
      read.fate = 'ended';
    }
  }

  parked(sequence: number): void {
    const command = this.#unanswered.get(sequence);
    if (command !== undefined) noteFate(command, 'parked');
  }

  ended(sequence: number, reply: Reply | undefined): void {
    const command = this.#unanswered.get(sequence);
    if (command === undefined) return;
    noteFate(command, reply === undefined ? 'unknown' : 'ended');
    command.reply = reply ?? null;
  }

  skipped(isComplete: boolean): void {
    if (isComplete) return;
    for (const command of this.#unanswered.inOrder().values()) {
      const isFinal = command.fate === 'ended' && !command.pending.isPatient;
      if (command.isTraced && !isFinal) noteFate(command, 'unknown');
    }
  }
}

/** A snapshot may have brought this write. The reads before it would see it now, so they cannot run here. */
function noteFate(write: ProxiedCommand, fate: ProxiedCommand['fate']): void {
  write.fate = fate;
  write.queue.forgetReadsBefore(write);
}
