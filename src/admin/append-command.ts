import { type Log, RECORD_HEADER_BYTES, sealRecord } from '../../raftlog/index.ts';
import { ENTRY_COMMAND } from '../replica/entry.ts';
import { EntryHeader } from '../replica/entry-header.ts';
import type { Args } from '../resp/args.ts';
import { encodeArgs } from '../resp/command-encoder.ts';
import { finished } from './waiting.ts';

/** Adds an entry to the log of a new cluster, whose first leader applies it before it serves. */
export async function appendCommand(log: Log, args: Args, time: number): Promise<void> {
  const header = new EntryHeader();
  const { hardState } = log;
  const command = encodeArgs(args);
  const start = RECORD_HEADER_BYTES + header.bytes;
  const record = Buffer.concat([Buffer.alloc(start), command]);
  record.writeDoubleLE(time, RECORD_HEADER_BYTES);
  header.write(record, RECORD_HEADER_BYTES);
  const first = log.lastIndex + 1;
  const bytes = record.length;
  sealRecord(
    record,
    0,
    first,
    hardState.term,
    ENTRY_COMMAND,
    bytes - RECORD_HEADER_BYTES,
    log.chain,
  );
  const batch = { hardState, first, count: 1, truncateFrom: 0, pieces: [record], bytes };
  await finished((done) => log.append(batch, done));
}
