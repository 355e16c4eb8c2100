import { INT32_MAX, INT64_MAX, type ParameterOf } from '../parameter.ts';
import type { SlowLogSettings } from '../settings.ts';

export const SLOW_LOG_PARAMETERS: {
  readonly [K in keyof SlowLogSettings]: ParameterOf<SlowLogSettings[K]>;
} = {
  slowlogEntryMaxArgc: {
    name: 'slowlog-entry-max-argc',
    type: 'int',
    default: 32,
    min: 2,
    max: INT32_MAX,
    change: 'any-time',
    text: 'Number of words that the slow log keeps of a command.',
  },
  slowlogEntryMaxStringLen: {
    name: 'slowlog-entry-max-string-len',
    type: 'int',
    default: 128,
    min: 1,
    max: INT64_MAX,
    change: 'any-time',
    text: 'Number of bytes that the slow log keeps of each word.',
  },
};
