import { JsonDocument } from '../../keyspace/json/document.ts';
import { UNMETERED } from '../../keyspace/json/meter.ts';
import { isStatic, type JsonPath } from '../../keyspace/json/path.ts';
import type { Field, Schema } from '../schema.ts';
import type { Meter } from '../tables/column.ts';
import {
  type Allowance,
  type Document,
  extract,
  extractAll,
  type FieldValues,
  textsAt,
} from './extract.ts';

/** Above any usual vector, whose text would double the memory. */
const LARGE_CHARS: number = 64 * 1024;

/** The text that a field's values came from, and what reading them was charged. */
interface Reading {
  readonly text: string;
  readonly steps: number;
  readonly bytes: number;
  readonly weight: number;
}

/** Remembers the text of large fields, so that an edit elsewhere in their document only compares it. */
export class LargeFields {
  readonly #meter: Meter;
  readonly #byDocument: Map<number, ReadonlyMap<Field, Reading>> = new Map();

  constructor(meter: Meter) {
    this.#meter = meter;
  }

  forget(id: number): void {
    for (const { text } of this.#byDocument.get(id)?.values() ?? [])
      this.#meter.bytes -= text.length;
    this.#byDocument.delete(id);
  }

  /** Like {@link extractAll}, for the document that now has this id. */
  extract(
    schema: Schema,
    id: number,
    document: Document,
    allowance: Allowance,
  ): FieldValues[] | null {
    const { budget } = allowance;
    const old = this.#byDocument.get(id);
    this.forget(id);
    if (document.memory() < LARGE_CHARS) return extractAll(schema, document, allowance);
    const readings = new Map<Field, Reading>();
    const values = extractAll(schema, document, allowance, (_schema, field) => {
      const text = textAround(document, field, allowance);
      const known = old?.get(field);
      if (known?.text === text) {
        // A document must exceed its budget on all nodes or on none, whatever they remember.
        budget.spendSteps(known.steps);
        budget.spendBytes(known.bytes);
        readings.set(field, known);
        return { isUnchanged: true, weight: known.weight };
      }
      if (text.length < LARGE_CHARS) return extract(schema, field, document, allowance);
      const { spentSteps, commandBytes } = budget;
      const { path } = field;
      allowance.memory.spendBytes(text.length);
      // From that text alone, so that the charge does not depend on the rest either.
      const rest = path && { ...path, steps: path.steps.slice(stemOf(path).steps.length) };
      const found = extract(
        schema,
        { ...field, path: rest },
        rest ? JsonDocument.of(text) : document,
        allowance,
      );
      readings.set(field, {
        text,
        steps: budget.spentSteps - spentSteps,
        bytes: budget.commandBytes - commandBytes,
        weight: found?.weight ?? 0,
      });
      return found;
    });
    if (values === null || readings.size === 0) return values;
    this.#byDocument.set(id, readings);
    for (const { text } of readings.values()) this.#meter.bytes += text.length;
    return values;
  }
}

/** All that the field's values depend on. Empty if that is the whole document, which every edit changes. */
function textAround(document: Document, field: Field, allowance: Allowance): string {
  if (!(document instanceof JsonDocument) || field.path === null)
    return textsAt(document, field, allowance)[0] ?? '';
  const stem = stemOf(field.path);
  return stem.steps.length === 0
    ? ''
    : (document.select(stem, allowance.budget, UNMETERED, field.rules)[0] ?? '');
}

/** The path up to its first step that can match several values. A filter with `$` may look anywhere. */
function stemOf(path: JsonPath): JsonPath {
  const end = path.text.includes('$', 1)
    ? 0
    : path.steps.findIndex((step) => !isStatic({ ...path, steps: [step] }));
  return end === -1 ? path : { ...path, steps: path.steps.slice(0, end) };
}
