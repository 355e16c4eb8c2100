import { excerpt, refuse } from '../errors.ts';
import { type Field, readPath, type Schema, type Source } from '../schema.ts';
import type { Scope } from './expression/evaluator.ts';

export const KEY = '__key';
export const SCORE = '__score';

/** Where the value of a slot comes from when a step first asks a document's row for it. */
export type Input =
  | { readonly kind: 'key' | 'score' | 'matched-terms' | 'whole' }
  | { readonly kind: 'distance'; readonly name: string }
  | { readonly kind: 'loaded'; readonly source: Source; readonly isNumeric: boolean }
  /** The value by which a SORTABLE field sorts, which steps can use without LOAD. */
  | { readonly kind: 'sortable'; readonly field: Field };

/**
 * The names that the rows have at one point of a plan, and their slots. LOAD only binds a name to a new
 * slot. So a document is read only for the rows that get as far as a step that needs the value.
 */
export class Properties implements Scope {
  /** The slot of each name, in the order of the reply. */
  readonly slots: Map<string, number> = new Map();
  /** For each slot its input, or null if a step computes it. */
  readonly inputs: (Input | null)[] = [];
  /** After `LOAD *` on hashes, the slot with all their fields and values. */
  wholeSlot: number | null = null;
  /** Null after GROUPBY, when the rows are no longer documents. */
  readonly #schema: Schema | null;

  constructor(schema: Schema | null) {
    this.#schema = schema;
  }

  /** Adds a slot that has no name. */
  hidden(input: Input | null): number {
    return this.inputs.push(input) - 1;
  }

  /** Gives a name a new slot. A name that exists keeps its place in the reply. */
  bind(name: string, input: Input | null = null): number {
    const slot = this.hidden(input);
    this.slots.set(name, slot);
    return slot;
  }

  /** The same for a name that must be new. */
  define(name: string, input: Input | null = null): number {
    if (this.slots.has(name)) refuse(`Property \`${excerpt(name)}\` specified more than once`);
    return this.bind(name, input);
  }

  load(source: string, name: string): void {
    const schema = this.#documents();
    const slot = this.slots.get(name);
    if (slot !== undefined && this.inputs[slot]?.kind !== 'sortable') return;
    const field = schema.fields.get(source);
    if (source === KEY && field === undefined) {
      this.bind(name, { kind: 'key' });
      return;
    }
    const path =
      schema.on === 'JSON' && source[0] === '$' && !field ? readPath(source, schema.level) : null;
    const isNumeric = field?.type === 'NUMERIC';
    this.bind(name, { kind: 'loaded', source: field ?? { identifier: source, path }, isNumeric });
  }

  loadAll(): void {
    if (this.#documents().on === 'JSON') {
      this.load('$', '$');
      return;
    }
    this.wholeSlot ??= this.hidden({ kind: 'whole' });
    for (const [name, slot] of this.slots) {
      const input = this.inputs[slot];
      if (input?.kind === 'sortable') this.#loadText(name, input.field);
      else if (input?.kind === 'loaded' && input.source.identifier === name)
        this.#loadText(name, input.source);
    }
  }

  /** GROUPBY, REDUCE and SORTBY load any field of the schema themselves. Undefined: it is not there. */
  find(name: string): number | undefined {
    return this.#find(name, true);
  }

  slotOf(name: string): number {
    return (
      this.#find(name, false) ?? refuse(`Property \`${excerpt(name)}\` not loaded nor in pipeline`)
    );
  }

  matchedTermsSlot(): number {
    return this.hidden(this.#schema && { kind: 'matched-terms' });
  }

  #find(name: string, mayLoad: boolean): number | undefined {
    const field = this.slots.has(name) ? undefined : this.#schema?.fields.get(name);
    if (field !== undefined) {
      if (this.wholeSlot !== null) this.#loadText(name, field);
      else if (field.flags.has('SORTABLE')) this.bind(name, { kind: 'sortable', field });
      else if (mayLoad) this.load(name, name);
    }
    return this.slots.get(name);
  }

  /** As in Redis, `LOAD *` gives every field of a hash as a string, also a NUMERIC one. */
  #loadText(name: string, source: Source): void {
    this.bind(name, { kind: 'loaded', source, isNumeric: false });
  }

  #documents(): Schema {
    return this.#schema ?? refuse('LOAD cannot be applied after projectors or reducers');
  }
}
