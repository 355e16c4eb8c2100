import { FIFTH_LEVEL, NEWEST_LEVEL } from '../../base/feature-level.ts';
import { buildStream, extendStream } from '../rdb/build-stream.ts';
import {
  type BuildContext,
  type Decoder,
  type RdbCodec,
  SLICE_BYTES,
  type Slices,
} from '../rdb/codec.ts';
import { decodeStream, type StreamForm } from '../rdb/decode-stream.ts';
import { encodeStream, encodeStreamEnd, encodeStreamNode } from '../rdb/encode-stream.ts';
import { demand, Malformed } from '../rdb/malformed.ts';
import {
  RDB_STREAM,
  RDB_STREAM_2,
  RDB_STREAM_3,
  RDB_STREAM_4,
  RDB_STREAM_5,
  RDB_VERSION_7_0,
  RDB_VERSION_7_2,
  RDB_VERSION_7_4,
  RDB_VERSION_8_8,
  RDB_VERSION_VALKEY_9,
} from '../rdb/rdb-type.ts';
import type { RdbStream } from '../rdb/rdb-value.ts';
import type { Writer } from '../rdb/writer.ts';
import { RESTORED_ELEMENT_BYTES } from '../types/costs.ts';
import { compareIds } from './id.ts';
import { type Producers, UNUSED_FACTS } from './producers.ts';
import { buildProducers } from './producers-rdb.ts';
import type { Stream } from './stream.ts';

const CONSUMER_STEPS = 8000;
const PENDING_STEPS = 8000;

export const streamRdb: RdbCodec<Stream, RdbStream> = {
  decoders: {
    [RDB_STREAM]: decoderOf(RDB_STREAM),
    [RDB_STREAM_2]: decoderOf(RDB_STREAM_2),
    [RDB_STREAM_3]: decoderOf(RDB_STREAM_3),
    [RDB_STREAM_4]: decoderOf(RDB_STREAM_4),
    [RDB_STREAM_5]: decoderOf(RDB_STREAM_5),
  },
  spendBuilding(costs, { groups }) {
    for (const { consumers } of groups) {
      costs.spendSteps(consumers.length * CONSUMER_STEPS);
      for (const { pending } of consumers) {
        costs.put(pending.length, RESTORED_ELEMENT_BYTES);
        costs.spendSteps(pending.length * PENDING_STEPS);
      }
    }
  },
  build(decoded, context) {
    const producers = producersOf(decoded, context);
    if (producers instanceof Malformed) return { kind: 'malformed', problem: producers.message };
    const value = buildStream(decoded, context.level);
    value.producers = producers;
    return { kind: 'value', value };
  },
  extend(value, part, context) {
    const producers = producersOf(part, context);
    if (!follows(value, part) || producers instanceof Malformed) return false;
    extendStream(value, part, context.level);
    if (producers !== undefined) {
      // A snapshot may hold the earlier parts already, and must hear of each receipt.
      const own = value.useProducers(producers.facts);
      for (const receipt of producers.from(0)) own.put(receipt);
    }
    return true;
  },
  dump(value, writer, form) {
    const hasReleased = value.groups.some(({ releasedCount }) => releasedCount > 0);
    if (form !== 'portable' && (hasReleased || value.producers !== undefined)) {
      writer.byte(RDB_STREAM_5);
      encodeStream(value, 5, writer);
      return RDB_VERSION_8_8;
    }
    writer.byte(form === 'newest' ? RDB_STREAM_3 : RDB_STREAM_2);
    encodeStream(value, form === 'newest' ? 3 : 2, writer);
    return form === 'newest' ? RDB_VERSION_7_2 : RDB_VERSION_7_0;
  },
  recordType({ producers }, version) {
    if (version === RDB_VERSION_8_8 && producers !== undefined) return RDB_STREAM_5;
    return version === RDB_VERSION_7_0 ? RDB_STREAM_2 : RDB_STREAM_3;
  },
  record,
};

/** Undefined: the type is not that of a stream. */
export function streamForm(type: number, version: number): StreamForm | undefined {
  if (type === RDB_STREAM) return 1;
  if (type === RDB_STREAM_2) return 2;
  if (type === RDB_STREAM_3) return 3;
  if (version <= RDB_VERSION_7_4 || version === RDB_VERSION_VALKEY_9) return undefined;
  if (type === RDB_STREAM_4) return 4;
  return type === RDB_STREAM_5 ? 5 : undefined;
}

function decoderOf(type: number): Decoder<RdbStream> {
  return (reader, version, isOfFile) => {
    const form = streamForm(type, version);
    demand(form !== undefined, 'a value of an unknown type');
    return decodeStream(reader, form, isOfFile);
  };
}

/** Undefined: the level drops them, or the stream behaves the same without. */
function producersOf(
  decoded: RdbStream,
  { level = NEWEST_LEVEL, limits, costs }: BuildContext,
): Producers | undefined | Malformed {
  if (decoded.producers === undefined || level < FIFTH_LEVEL) return undefined;
  try {
    const producers = buildProducers(decoded.producers, costs);
    const isDefault =
      limits === undefined ||
      (limits.streamIdmpDuration === UNUSED_FACTS.duration &&
        limits.streamIdmpMaxsize === UNUSED_FACTS.maxSize);
    return producers.isBlank && isDefault ? undefined : producers;
  } catch (error) {
    if (error instanceof Malformed) return error;
    throw error;
  }
}

function follows(stream: Stream, { nodes: [next] }: RdbStream): boolean {
  if (stream.groups.length > 0 || next === undefined) return false;
  return compareIds(stream.entries.last, next.first) < 0;
}

function* record(value: Stream, writer: Writer, type: number): Slices {
  const { nodes, nodeCount } = value.entries;
  writer.length(nodeCount);
  for (let i = nodes.start; i < nodes.end; i++) {
    encodeStreamNode(nodes.at(i).save(), writer);
    if (writer.size >= SLICE_BYTES) yield;
  }
  if (type === RDB_STREAM_5) encodeStreamEnd(value, 5, writer);
  else encodeStreamEnd(value, type === RDB_STREAM_3 ? 3 : 2, writer);
}
