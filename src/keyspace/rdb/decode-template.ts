/**
 * From Redis 8.10 on, hashes can share a list of field names, a template. The value then has only the
 * values of the fields, in the template's order: as strings, or as a listpack that begins with the
 * template's id. A payload of DUMP has its template in front, and a file has them ahead of the keys.
 */
import { demand } from './malformed.ts';
import { RDB_TEMPLATE_LISTPACK, RDB_TEMPLATE_STRINGS } from './rdb-type.ts';
import type { RdbHash } from './rdb-value.ts';
import type { Reader } from './reader.ts';
import { listpackTexts, plainTexts } from './texts.ts';

/** The two forms of a template that precedes its values. */
const FIELDS_AS_LISTPACK = 0;
export const FIELDS_AS_STRINGS = 1;

/** Whether a value with this first byte brings its own template. */
export function hasOwnTemplate(type: number): boolean {
  return type === RDB_TEMPLATE_LISTPACK || type === RDB_TEMPLATE_STRINGS;
}

export function decodeTemplate(reader: Reader): string[] {
  const form = reader.length();
  demand(form <= FIELDS_AS_STRINGS, 'field names in an unknown form');
  return form === FIELDS_AS_LISTPACK ? listpackTexts(reader) : plainTexts(reader, 1);
}

/** Reads a hash that {@link hasOwnTemplate}. */
export function decodeTemplateHash(type: number, reader: Reader): RdbHash {
  const fields = decodeTemplate(reader);
  const values =
    type === RDB_TEMPLATE_LISTPACK
      ? listpackTexts(reader).slice(1)
      : fields.map(() => reader.text());
  demandValues(fields, values.length);
  const pairs = fields.flatMap((field, i) => [field, values[i] as string]);
  return { type: 'hash', pairs, deadlines: undefined };
}

export function demandValues(fields: readonly string[], count: number): void {
  demand(fields.length > 0, 'an empty hash');
  demand(count === fields.length, 'a hash with more or fewer values than field names');
}
