/** The documents that an index keeps out, for FT.INFO. */

import { type Budget, MIN_ENTRY_BYTES } from '../budget/budget.ts';
import { placeOf } from '../keyspace/tables/write-order.ts';
import { documentAllowance, scalarAt } from './contents/extract.ts';
import type { SearchIndex } from './contents/search-index.ts';
import { excerpt } from './errors.ts';
import type { Field } from './schema.ts';
import { blobBytes } from './vectors.ts';

/** The documents that fail at one field, and the one of them that was written last. */
export interface FieldFailures {
  /** The place of the field in the schema. */
  readonly place: number;
  readonly count: number;
  readonly key: string;
  readonly version: number;
  /** Absent: it was the first write of that entry. */
  readonly placeInEntry?: number;
  readonly reason: string;
}

type Written = Pick<FieldFailures, 'key' | 'version' | 'placeInEntry'>;

function isLater(a: Written, b: Written): boolean {
  const lead = a.version - b.version || (a.placeInEntry ?? 0) - (b.placeInEntry ?? 0);
  return lead === 0 ? a.key > b.key : lead > 0;
}

export function failuresOf(index: SearchIndex, budget: Budget): FieldFailures[] {
  if (index.count().failures === 0) return [];
  budget.look(index.keys.size);
  const last = new Map<number, Written & { count: number; isTooLarge: boolean }>();
  for (const { document, place, isTooLarge } of index.failures()) {
    const stamp = index.versions.get(document);
    const one = {
      key: index.keys.text(document),
      version: Math.floor(stamp),
      placeInEntry: placeOf(stamp),
      isTooLarge,
    };
    const known = last.get(place);
    budget.find(1);
    last.set(place, {
      ...(known && isLater(known, one) ? known : one),
      count: (known?.count ?? 0) + 1,
    });
  }
  const fields = [...index.schema.fields.values()];
  return [...last]
    .sort(([a], [b]) => a - b)
    .map(([place, { key, version, placeInEntry, count, isTooLarge }]) => {
      const field = fields[place] as Field;
      const reason = isTooLarge
        ? `The document is too large to index, at field \`${excerpt(field.name)}\``
        : misfit(index, field, key, budget);
      return { place, count, key, version, reason, ...(placeInEntry ? { placeInEntry } : {}) };
    });
}

function misfit(index: SearchIndex, field: Field, key: string, budget: Budget): string {
  const document = index.document(key);
  const allowance = documentAllowance(MIN_ENTRY_BYTES);
  const value = scalarAt(document, field, allowance) ?? '';
  budget.spendSteps(allowance.budget.spentSteps);
  const { type, vector, path } = field;
  if (type === 'NUMERIC') return `Invalid numeric value: '${excerpt(value)}'`;
  if (type === 'GEO') return 'Invalid geo string';
  if (vector === null) return `Invalid JSON type for a ${type} field: ${excerpt(value)}`;
  if (path === null && value.length !== blobBytes(vector))
    return `Could not add vector with blob size ${value.length} (expected size ${blobBytes(vector)})`;
  return `Invalid vector: expected ${vector.dimensions} finite numbers`;
}

/** Those of several groups or fields as one. Undefined: there are none. */
export function sumOfFailures(all: readonly FieldFailures[]): FieldFailures | undefined {
  const count = all.reduce((sum, one) => sum + one.count, 0);
  const last = all.reduce((best, one) => (best && isLater(best, one) ? best : one), all[0]);
  return last && { ...last, count };
}
