import { BloomFilter } from '../../keyspace/bloom/filter.ts';
import { decodeHeader, encodeHeader } from '../../keyspace/bloom/header.ts';
import type { Layout } from '../../keyspace/bloom/layout.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { verbatim } from '../feed/key-effects.ts';
import { findAs } from '../lookup.ts';
import { NOT_FOUND, READS, readFilter, WRITES } from './common.ts';
import { allocate } from './sizing.ts';

/** The iterator of the header. That of any other chunk is this plus the offset of its end in the bits. */
const HEADER = 1;
const CHUNK_BYTES: number = 16 * 1024 * 1024;
const BAD_DATA: ErrorReply = new ErrorReply('ERR received bad data');

interface ScanRequest {
  readonly key: string;
  /** An error is reported only if the filter exists. */
  readonly iterator: number | ErrorReply;
}

interface LoadRequest {
  readonly key: string;
  readonly iterator: number;
  readonly chunk: Buffer;
}

/** Bytes from an offset to the end of its sub-filter, which no chunk crosses; 0 if it is in none. */
function bytesFrom({ subFilters }: Layout, offset: number): number {
  if (offset < 0) return 0;
  let end = 0;
  for (const { bytes } of subFilters) {
    end += bytes;
    if (end > offset) return end - offset;
  }
  return 0;
}

function runScan(context: RunContext, { key, iterator }: ScanRequest): Reply {
  const filter = readFilter(context, key);
  if (isError(filter)) return filter;
  if (isError(iterator)) return new ErrorReply('Second argument must be numeric');
  if (iterator === 0) {
    context.budget.put(filter.size);
    return [HEADER, encodeHeader(filter.layout)];
  }
  const start = iterator - HEADER;
  const length = Math.min(CHUNK_BYTES, bytesFrom(filter.layout, start));
  if (length === 0) return [0, ''];
  context.budget.spendSteps(length);
  context.budget.spendBytes(length);
  return [iterator + length, Buffer.from(filter.bits.view().subarray(start, start + length))];
}

function parseLoad(args: Args): LoadRequest | ErrorReply {
  const iterator = readNumber(args, 2);
  if (isError(iterator)) return new ErrorReply('ERR Second argument must be numeric');
  return { key: args.string(1), iterator, chunk: args.shared(3) ?? args.bytes(3) };
}

function runLoad({ db, budget }: RunContext, { key, iterator, chunk }: LoadRequest): Reply {
  const filter = findAs(db, key, BloomFilter);
  if (isError(filter)) return filter;
  budget.text(chunk.length);
  if (filter === undefined) {
    if (iterator !== HEADER) return NOT_FOUND;
    const layout = decodeHeader(chunk);
    if (layout === undefined) return BAD_DATA;
    db.set(key, allocate(budget, layout));
    return OK;
  }
  if (iterator < Math.max(HEADER, chunk.length)) return BAD_DATA;
  const start = iterator - HEADER - chunk.length;
  const room = bytesFrom(filter.layout, start);
  if (room === 0) return new ErrorReply('ERR invalid offset - no link found');
  if (chunk.length > room) return new ErrorReply('ERR invalid chunk - Too big for current filter');
  filter.write(start, chunk);
  db.touch(key);
  return OK;
}

export const bfScandump: DataCommand = dataCommand<ScanRequest>({
  ...READS,
  name: 'bf.scandump',
  kind: 'read',
  arity: 3,
  summary: 'Returns the next chunk of a Bloom filter, for BF.LOADCHUNK.',
  complexity: 'O(N) with N bytes of the chunk',
  syntax: 'key iterator',
  parse: (args) => ({ key: args.string(1), iterator: readNumber(args, 2) }),
  run: runScan,
});

export const bfLoadchunk: DataCommand = dataCommand<LoadRequest>({
  ...WRITES,
  name: 'bf.loadchunk',
  kind: 'write',
  arity: 4,
  summary: 'Restores a chunk that BF.SCANDUMP of balsa or Redis has returned.',
  complexity: 'O(N) with N bytes of the chunk',
  syntax: 'key iterator data',
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['update'] }],
  effect: verbatim,
  parse: parseLoad,
  run: runLoad,
});
