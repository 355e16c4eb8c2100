import type { BufferLimits, SettingValue } from './settings.ts';

/**
 * When a parameter may be given a new value.
 * - `any-time`: at launch and by CONFIG SET.
 * - `before-cluster`: at launch, and by CONFIG SET until RAFT.CLUSTER INIT or JOIN.
 * - `launch`: only at launch.
 * - `protected`: only at launch, because over the network it could be used to overwrite files.
 */
export type Change = 'any-time' | 'before-cluster' | 'launch' | 'protected';

/** The form that a string must have. */
export type StringFormat =
  | 'address'
  | 'addresses'
  | 'secret'
  | 'slot-config'
  | 'path'
  | 'some-path'
  | 'file-name'
  | 'entries'
  | 'event-classes'
  | 'ldap-servers'
  | 'ldap-filter'
  | 'ldap-attribute'
  | 'ldap-group-roles'
  | 'host'
  | 'permissions'
  | 'save-rules'
  | 'oom-scores'
  | 'shutdown-flags'
  | 'source';

interface ParameterFacts {
  /** As in redis.conf: lower case, with the prefix `raft.` for those of Raft. */
  readonly name: string;
  /** An older name that Redis still accepts and shows. */
  readonly alias?: string;
  readonly change: Change;
  /** One sentence for --help and the documentation. */
  readonly text: string;
  /** CONFIG GET finds it only by its exact name, not by a pattern; --help omits it. */
  readonly hidden?: boolean;
  /** The value is a secret and never logged. */
  readonly sensitive?: boolean;
  /** Names in the first two generations of RedisRaft, without `raft.`. */
  readonly legacy?: readonly string[];
  /** The only value accepted, and why all others are refused. */
  readonly only?: {
    readonly value: SettingValue;
    readonly reason: string;
    /** Further values that describe what balsa does. */
    readonly also?: readonly SettingValue[];
    /** So do all higher numbers. */
    readonly orHigher?: boolean;
    /** A release has accepted the others: see `redis/refusals.ts`. */
    readonly wasAccepted?: boolean;
  };
  /** Why it has no effect: the value is kept only to be shown. */
  readonly ignored?: string;
  /** balsa lacks what it promises: a value other than the default logs a warning with this alternative. */
  readonly unsupported?: string;
}

export interface IntParameter extends ParameterFacts {
  readonly type: 'int';
  readonly default: number;
  readonly min: number;
  readonly max: number;
  readonly unit?: 'ms' | 's' | 'µs';
}

/** Bytes; also written with k, m, g (powers of 1000) or kb, mb, gb (powers of 1024). */
export interface MemoryParameter extends ParameterFacts {
  readonly type: 'memory';
  /** It may be written as a percentage, whose value is negative: `10%` is -10. */
  readonly percent?: boolean;
  readonly default: number;
  readonly min: number;
  readonly max: number;
}

/** Between 0 and 1, and neither of them. */
export interface FractionParameter extends ParameterFacts {
  readonly type: 'fraction';
  readonly default: number;
}

export interface BoolParameter extends ParameterFacts {
  readonly type: 'bool';
  readonly default: boolean;
}

export interface EnumParameter<Word extends string = string> extends ParameterFacts {
  readonly type: 'enum';
  readonly default: Word;
  /** All known words; with `only`, not all of them can be set. */
  readonly values: readonly string[];
}

export interface StringParameter extends ParameterFacts {
  readonly type: 'string';
  readonly default: string;
  readonly format?: StringFormat;
  /** Several words of a directive are joined with blanks instead of being refused. */
  readonly words?: boolean;
}

export interface ListParameter extends ParameterFacts {
  readonly type: 'list';
  readonly default: readonly string[];
  readonly separator: ' ' | ',';
  /** There must be at least one. */
  readonly needed?: boolean;
}

/** `off`, `all`, or flags to toggle. */
export interface FlagsParameter<Flag extends string = string> extends ParameterFacts {
  readonly type: 'flags';
  readonly default: readonly Flag[];
  readonly values: readonly Flag[];
}

/** `class hard soft seconds`, for one or more classes; other classes keep their limits. */
export interface BufferLimitsParameter extends ParameterFacts {
  readonly type: 'buffer-limits';
  readonly default: BufferLimits;
}

export type Parameter =
  | IntParameter
  | MemoryParameter
  | FractionParameter
  | BoolParameter
  | EnumParameter
  | StringParameter
  | ListParameter
  | FlagsParameter
  | BufferLimitsParameter;

/** The kind of parameter that yields values of type `Value`. */
export type ParameterOf<Value> = [Value] extends [boolean]
  ? BoolParameter
  : [Value] extends [number]
    ? IntParameter | MemoryParameter | FractionParameter
    : [Value] extends [BufferLimits]
      ? BufferLimitsParameter
      : [Value] extends [readonly (infer Item extends string)[]]
        ? string extends Item
          ? ListParameter
          : FlagsParameter<Item>
        : [Value] extends [string]
          ? string extends Value
            ? StringParameter
            : EnumParameter<Value>
          : never;

export const INT32_MAX = 2147483647;
export const UINT32_MAX = 4294967295;
/** 2^63 - 1, which as a number is 2^63. {@link showLimit} prints it exactly. */
export const INT64_MAX: number = 2 ** 63;

export function showLimit(limit: number): string {
  return limit === INT64_MAX ? '9223372036854775807' : String(limit);
}
