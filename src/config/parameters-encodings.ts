import { type DataLimits, DEFAULT_LIMITS, HIGHEST_LIMITS } from '../keyspace/limits.ts';
import { INT64_MAX, type ParameterOf } from './parameter.ts';

type EncodingSetting = Exclude<keyof DataLimits, 'protoMaxBulkLen'>;

/** The thresholds at which values leave their compact encodings. */
export const ENCODING_PARAMETERS: Readonly<Record<EncodingSetting, ParameterOf<number>>> = {
  hashMaxListpackEntries: threshold('hashMaxListpackEntries', {
    name: 'hash-max-listpack-entries',
    alias: 'hash-max-ziplist-entries',
    type: 'int',
    text: 'Maximum number of fields of a hash in the `listpack` encoding',
  }),
  hashMaxListpackValue: threshold('hashMaxListpackValue', {
    name: 'hash-max-listpack-value',
    alias: 'hash-max-ziplist-value',
    type: 'memory',
    text: 'Longest field or value of such a hash',
  }),
  setMaxIntsetEntries: threshold('setMaxIntsetEntries', {
    name: 'set-max-intset-entries',
    type: 'int',
    text: 'Maximum number of members of a set in the `intset` encoding',
  }),
  setMaxListpackEntries: threshold('setMaxListpackEntries', {
    name: 'set-max-listpack-entries',
    type: 'int',
    text: 'Maximum number of members of a set in the `listpack` encoding',
  }),
  setMaxListpackValue: threshold('setMaxListpackValue', {
    name: 'set-max-listpack-value',
    type: 'memory',
    text: 'Longest member of such a set',
  }),
  zsetMaxListpackEntries: threshold('zsetMaxListpackEntries', {
    name: 'zset-max-listpack-entries',
    alias: 'zset-max-ziplist-entries',
    type: 'int',
    text: 'Maximum number of members of a sorted set in the `listpack` encoding',
  }),
  zsetMaxListpackValue: threshold('zsetMaxListpackValue', {
    name: 'zset-max-listpack-value',
    alias: 'zset-max-ziplist-value',
    type: 'memory',
    text: 'Longest member of such a sorted set',
  }),
  hllSparseMaxBytes: threshold('hllSparseMaxBytes', {
    name: 'hll-sparse-max-bytes',
    type: 'memory',
    text: 'Size at which a HyperLogLog turns dense',
  }),
};

function threshold(
  setting: EncodingSetting,
  facts: Pick<ParameterOf<number>, 'name' | 'alias' | 'type' | 'text'>,
): ParameterOf<number> {
  return {
    ...facts,
    default: DEFAULT_LIMITS[setting],
    min: 0,
    max: INT64_MAX,
    change: 'any-time',
    text: `${facts.text}. The value of the leader applies, up to ${HIGHEST_LIMITS[setting]}.`,
  };
}
