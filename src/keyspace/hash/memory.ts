import { type FieldStore, MAX_FLAT_FIELDS } from './fields.ts';

/** Measured bytes besides the strings: of each form, and of each field in it. */
const PACKED_BYTES = 80;
const FLAT_BYTES = 200;
const FLAT_FIELD_BYTES = 24;
const DEADLINES_BYTES = 120;
const TABLE_BYTES = 1600;
const TABLE_FIELD_BYTES = 48;
/** With more, a hash that has shrunk is still a table, so it is counted between the two forms. */
const SURELY_FLAT_FIELDS = 56;

export function packedMemory(chars: number): number {
  return PACKED_BYTES + chars;
}

/** Goes by the form that the fields get when a snapshot is loaded, so that all nodes agree. */
export function storeMemory({ encoding, count, longNames, stringBytes }: FieldStore): number {
  const isTable = encoding === 'hashtable' && (count > MAX_FLAT_FIELDS || longNames > 0);
  if (isTable) return TABLE_BYTES + count * TABLE_FIELD_BYTES + stringBytes;
  const mayBeTable = encoding === 'hashtable' && count > SURELY_FLAT_FIELDS;
  const flatBytes = FLAT_BYTES + (encoding === 'listpackex' ? DEADLINES_BYTES : 0);
  return (mayBeTable ? TABLE_BYTES : flatBytes) + count * FLAT_FIELD_BYTES + stringBytes;
}
