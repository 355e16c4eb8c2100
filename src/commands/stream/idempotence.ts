import { xxh3Wide } from '../../base/xxh3.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import {
  MAX_PRODUCERS,
  type ProducerFacts,
  type Receipt,
  receiptBytes,
} from '../../keyspace/stream/producers.ts';
import { RECEIPT_STEPS } from '../../keyspace/stream/producers-rdb.ts';
import type { Stream } from '../../keyspace/stream/stream.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { RunContext } from '../command.ts';
import { limitsOf } from '../limits/stored.ts';
import { readReferences } from './references.ts';

/** Whose message an XADD carries. Without `message`, its fields identify it. */
export interface Idempotence {
  readonly producer: string;
  readonly message?: string;
}

export const TOO_MANY_PRODUCERS: ErrorReply = new ErrorReply(
  `ERR the stream remembers ${MAX_PRODUCERS} producers, which is the limit. Reuse producer ids, or lower IDMP-DURATION`,
);

/** Expired receipts that one command removes. It adds at most one. */
const EXPIRED_AT_ONCE = 64;

/** Number of words of the option IDMP or IDMPAUTO at `i`; 0 if there is none. */
export function idempotenceWords(args: Args, i: number): number {
  if (i + 2 < args.count && args.is(i, 'IDMP')) return 3;
  return i + 1 < args.count && args.is(i, 'IDMPAUTO') ? 2 : 0;
}

/** Where an XADD has such an option; -1 if it has none. */
export function idempotenceAt(args: Args): number {
  for (let i = 2; i + 1 < args.count; i++) {
    if (idempotenceWords(args, i) > 0) return i;
    if (args.is(i, 'MAXLEN') || args.is(i, 'MINID'))
      i += args.is(i + 1, '~') || args.is(i + 1, '=') ? 2 : 1;
    else if (args.is(i, 'LIMIT')) i++;
    else if (!args.is(i, 'NOMKSTREAM') && readReferences(args, i) === undefined) break;
  }
  return -1;
}

export function readIdempotence(args: Args, i: number): Idempotence | ErrorReply {
  const option = args.is(i, 'IDMP') ? 'IDMP' : 'IDMPAUTO';
  const lacks = (what: string) =>
    new ErrorReply(`ERR syntax error, ${option} requires a non-empty ${what} ID`);
  if (args.size(i + 1) === 0) return lacks('producer');
  const producer = args.string(i + 1);
  if (option === 'IDMPAUTO') return { producer };
  return args.size(i + 2) === 0 ? lacks('idempotent') : { producer, message: args.string(i + 2) };
}

/**
 * The idempotent id of the fields from `first` on, whatever their order. It is the one that Redis
 * computes, so that a message is still recognized after a migration.
 */
export function messageOfFields(args: Args, first: number): string {
  const sum = new BigUint64Array(2);
  const xor = new BigUint64Array(2);
  const nameSize = Buffer.alloc(8);
  const view = (i: number): Buffer => args.buffer.subarray(args.start(i), args.end(i));
  for (let i = first; i < args.count; i += 2) {
    nameSize.writeUInt32LE(args.size(i));
    for (const [half, word] of xxh3Wide([view(i), nameSize, view(i + 1)]).entries()) {
      sum[half] = (sum[half] as bigint) + word;
      xor[half] = (xor[half] as bigint) ^ word;
    }
  }
  const message = Buffer.alloc(16);
  for (const half of [0, 1]) {
    const other = xor[1 - half] as bigint;
    const rotated = BigInt.asUintN(64, other << 1n) | (other >> 63n);
    message.writeBigUInt64LE((sum[half] as bigint) ^ rotated, 8 * half);
  }
  return message.latin1Slice();
}

/** A stream has the configured limits until it first uses them. */
export function producerFactsOf(keyspace: Keyspace, { producers }: Stream): ProducerFacts {
  if (producers !== undefined) return producers.facts;
  const { streamIdmpDuration: duration, streamIdmpMaxsize: maxSize } = limitsOf(keyspace);
  return { duration, maxSize, added: 0, duplicates: 0 };
}

/** Makes a stream remember a receipt. Its arguments bound the cost, so no budget refuses it. */
export function remember({ keyspace, budget }: RunContext, stream: Stream, receipt: Receipt): void {
  stream.useProducers(producerFactsOf(keyspace, stream)).remember(receipt);
  budget.oweSteps(RECEIPT_STEPS);
  budget.owe(receiptBytes(receipt));
}

/** Removes some receipts that have expired by `time`, and by the log's clock. */
export function expireReceipts(context: RunContext, { producers }: Stream, time: number): void {
  const removed = producers?.expire(Math.min(time, context.keyspace.clock), EXPIRED_AT_ONCE) ?? 0;
  context.budget.oweSteps(removed * RECEIPT_STEPS);
}
