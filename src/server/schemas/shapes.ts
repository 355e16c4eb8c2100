/** The parts of schemas. Objects and tuples stay open, because later releases add to them. */
import type { SchemaName } from '../../base/peer-json/read.ts';
import { SLOTS } from '../../slots/key-slot.ts';

export type Schema = Readonly<Record<string, unknown>>;
type Fields = Record<string, Schema>;

export const STRING: Schema = { type: 'string' };
export const FLAG: Schema = { type: 'boolean' };
export const NUMBER: Schema = { type: 'number' };
export const INTEGER: Schema = { type: 'integer' };
export const COUNT: Schema = { type: 'integer', minimum: 0, maximum: Number.MAX_SAFE_INTEGER };
export const SLOT: Schema = { type: 'integer', minimum: 0, maximum: SLOTS - 1 };

export function object(properties: Fields, optional: Fields = {}): Schema {
  return {
    type: 'object',
    required: Object.keys(properties),
    properties: { ...properties, ...optional },
  };
}

/** Fields of one type. `names` are separated by spaces. */
export function fields(schema: Schema, names: string): Fields {
  return Object.fromEntries(names.split(' ').map((name) => [name, schema]));
}

/** An object with any keys. */
export function record(values: Schema): Schema {
  return { type: 'object', additionalProperties: values };
}

export function list(items: Schema, maxItems?: number): Schema {
  return { type: 'array', items, maxItems };
}

export function tuple(...items: Schema[]): Schema {
  return { type: 'array', items, minItems: items.length };
}

export function nullable(schema: Schema): Schema {
  return { ...schema, nullable: true };
}

/** Calls another schema's validator, so that its code exists once. */
export function ref(name: SchemaName): Schema {
  return { $ref: name };
}
