/** FT.ALTER, from a client or from a followed server. */

import { type FeatureLevel, NEWEST_LEVEL } from '../base/feature-level.ts';
import { excerpt, refuse, unsupported } from './errors.ts';
import { readSchema, type Schema } from './schema.ts';
import type { Words } from './words.ts';

/** Reads all that follows the name of the index, and returns the words of the new fields. */
export function readAddedFields(words: Words, level: FeatureLevel = NEWEST_LEVEL): string[] {
  if (words.option('SKIPINITIALSCAN')) unsupported('SKIPINITIALSCAN');
  for (const word of ['SCHEMA', 'ADD']) words.choice('FT.ALTER', [word]);
  const fields = words.take('ADD', words.left);
  readSchema(['SCHEMA', ...fields], level);
  return fields;
}

/** The name of the first of these fields. */
export function firstName(fields: readonly string[]): string {
  const [first = ''] = readSchema(['SCHEMA', ...fields]).fields.keys();
  return first;
}

/** The arguments of FT.CREATE after the name, from their stored text. */
export function wordsOfDefinition(definition: string): string[] {
  return JSON.parse(definition);
}

/** A stored definition without SKIPINITIALSCAN, so that it covers all keys. */
export function withInitialScan(definition: string): string {
  if (!/skipinitialscan/i.test(definition)) return definition;
  const words = wordsOfDefinition(definition);
  const { skipsAt } = readSchema(words);
  return JSON.stringify(words.filter((_, at) => !skipsAt.includes(at)));
}

/** A stored definition with more fields. As in Redis, adding them scans all keys. */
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
  const words = [...wordsOfDefinition(withInitialScan(definition)), ...fields];
  return { text: JSON.stringify(words), schema: readSchema(words) };
}
