/** FT.ALTER, from a client or from a followed server. */

import { excerpt, refuse, unsupported } from './errors.ts';
import { readSchema, type Schema } from './schema.ts';
import type { Words } from './words.ts';

/** Reads all that follows the name of the index, and returns the words of the new fields. */
export function readAddedFields(words: Words): string[] {
  if (words.option('SKIPINITIALSCAN')) unsupported('SKIPINITIALSCAN');
  for (const word of ['SCHEMA', 'ADD']) words.choice('FT.ALTER', [word]);
  const fields = words.take('ADD', words.left);
  readSchema(['SCHEMA', ...fields]);
  return fields;
}

/** The name of the first of these fields. */
export function firstName(fields: readonly string[]): string {
  const [first = ''] = readSchema(['SCHEMA', ...fields]).fields.keys();
  return first;
}

/** A stored definition with more fields. */
export function withFields(
  definition: string,
  fields: readonly string[],
): { text: string; schema: Schema } {
  const [first = ''] = fields;
  // In the joined definition, it would be an option of the last field.
  if (
    /^(SORTABLE|UNF|NO(INDEX|STEM)|INDEX(MISSING|EMPTY)|CASESENSITIVE|WITHSUFFIXTRIE|SEPARATOR|WEIGHT|PHONETIC)$/i.test(
      first,
    )
  )
    refuse(
      `ERR a field cannot be added as \`${excerpt(first)}\`, which is an option. Add it after another`,
    );
  const words = [...JSON.parse(definition), ...fields];
  return { text: JSON.stringify(words), schema: readSchema(words) };
}
