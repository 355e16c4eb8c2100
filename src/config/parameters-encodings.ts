import {
  type DataLimits,
  DEFAULT_LIMITS,
  HIGHEST_LIMITS,
  type IdempotenceLimits,
  type ModuleLimits,
  type SearchLimits,
} from '../keyspace/limits.ts';
import {
  INT32_MAX,
  INT64_MAX,
  type IntParameter,
  type MemoryParameter,
  type ParameterOf,
} from './parameter.ts';

type EncodingSetting = Exclude<
  keyof DataLimits,
  'protoMaxBulkLen' | keyof ModuleLimits | keyof SearchLimits | keyof IdempotenceLimits
>;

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
  listMaxListpackSize: {
    name: 'list-max-listpack-size',
    alias: 'list-max-ziplist-size',
    type: 'int',
    default: DEFAULT_LIMITS.listMaxListpackSize,
    min: -INT32_MAX - 1,
    max: INT32_MAX,
    change: 'any-time',
    text: 'Largest list for which `OBJECT ENCODING` answers `listpack`: a number of elements, or -1 to -5 for 4 to 64 KB. The value of the leader applies.',
  },
  hllSparseMaxBytes: threshold('hllSparseMaxBytes', {
    name: 'hll-sparse-max-bytes',
    type: 'memory',
    text: 'Size at which a HyperLogLog turns dense',
  }),
};

/** Named as in the modules that have these types. */
export const MODULE_PARAMETERS: Readonly<Record<keyof ModuleLimits, ParameterOf<number>>> = {
  bfErrorRate: {
    name: 'bf-error-rate',
    type: 'fraction',
    default: DEFAULT_LIMITS.bfErrorRate,
    change: 'any-time',
    text: 'Rate of false positives of a Bloom filter that is created without one; more than 0.25 acts like 0.25. The value of the leader applies.',
  },
  bfInitialSize: {
    name: 'bf-initial-size',
    type: 'int',
    default: DEFAULT_LIMITS.bfInitialSize,
    min: 1,
    max: HIGHEST_LIMITS.bfInitialSize,
    change: 'any-time',
    text: 'Capacity of a Bloom filter that is created without one. The value of the leader applies.',
  },
  bfExpansionFactor: {
    name: 'bf-expansion-factor',
    type: 'int',
    default: DEFAULT_LIMITS.bfExpansionFactor,
    min: 0,
    max: HIGHEST_LIMITS.bfExpansionFactor,
    change: 'any-time',
    text: 'Expansion of a Bloom filter that is created without one; 0: it does not grow. The value of the leader applies.',
  },
  jsonMaxPathLimit: {
    name: 'json.max-path-limit',
    type: 'int',
    default: DEFAULT_LIMITS.jsonMaxPathLimit,
    min: 1,
    max: HIGHEST_LIMITS.jsonMaxPathLimit,
    change: 'any-time',
    text: 'Deepest nesting of a JSON document. The value of the leader applies.',
  },
  jsonMaxDocumentSize: {
    name: 'json.max-document-size',
    type: 'memory',
    default: DEFAULT_LIMITS.jsonMaxDocumentSize,
    min: 0,
    max: HIGHEST_LIMITS.jsonMaxDocumentSize,
    change: 'any-time',
    text: 'Size of the largest JSON document; 0: 256 MB. The value of the leader applies.',
  },
};

export const IDEMPOTENCE_PARAMETERS: Readonly<
  Record<keyof IdempotenceLimits, ParameterOf<number>>
> = {
  streamIdmpDuration: {
    name: 'stream-idmp-duration',
    type: 'int',
    default: DEFAULT_LIMITS.streamIdmpDuration,
    min: 1,
    max: HIGHEST_LIMITS.streamIdmpDuration,
    change: 'any-time',
    text: 'Seconds for which `XADD IDMP` remembers an id. A stream keeps the value of its first use, until `XCFGSET`. The value of the leader applies.',
  },
  streamIdmpMaxsize: {
    name: 'stream-idmp-maxsize',
    type: 'int',
    default: DEFAULT_LIMITS.streamIdmpMaxsize,
    min: 1,
    max: HIGHEST_LIMITS.streamIdmpMaxsize,
    change: 'any-time',
    text: 'Ids that `XADD IDMP` remembers of each producer. A stream keeps the value of its first use, until `XCFGSET`. The value of the leader applies.',
  },
};

function threshold(
  setting: EncodingSetting,
  facts: Pick<IntParameter | MemoryParameter, 'name' | 'alias' | 'type' | 'text'>,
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
