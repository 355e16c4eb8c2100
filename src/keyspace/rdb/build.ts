import type { FeatureLevel } from '../../base/feature-level.ts';
import { type AnyType, TYPES, typeOf, typeOfModule } from '../types/registry.ts';
import type { Value } from '../value.ts';
import type { BuildContext, Built } from './codec.ts';
import { demand, Malformed } from './malformed.ts';
import type { RdbValue } from './rdb-value.ts';

/** Undefined: it is of a module that balsa lacks. */
export function typeOfDecoded(value: RdbValue): AnyType | undefined {
  return value.type === 'module' ? typeOfModule(value.name) : TYPES[value.type];
}

/** Throws `Malformed` unless the value's type exists at this feature level. */
export function demandLevel(value: RdbValue, level: FeatureLevel): void {
  const type = typeOfDecoded(value);
  demand(type !== undefined && type.level <= level, 'a value of an unknown type');
}

/** Builds the value for a keyspace. It takes over what `value` holds. */
export function buildValue(value: RdbValue, context: BuildContext): Built {
  return (
    typeOfDecoded(value)?.rdb.build(value, context) ?? {
      kind: 'malformed',
      problem: 'a value of an unknown type',
    }
  );
}

/**
 * Adds the next part of a large value to what was built of the earlier ones. Returns false, with
 * nothing changed, if it does not continue that value.
 */
export function extendValue(value: Value, part: RdbValue, context: BuildContext): boolean {
  const type = typeOf(value);
  return type === typeOfDecoded(part) && type.rdb.extend?.(value, part, context) === true;
}

/** Throws `Malformed`. Undefined: all its fields have expired. */
export function builtValue(built: Built): Value | undefined {
  if (built.kind === 'malformed') throw new Malformed(built.problem);
  return built.kind === 'value' ? built.value : undefined;
}
