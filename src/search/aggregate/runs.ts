/** Where the rows of an aggregation come from: the documents of this group, or the answers of all groups. */

import { unreachable } from '../../base/assert.ts';
import { Prng } from '../../base/prng.ts';
import { Budget, readBytesFor, refusalOf } from '../../budget/budget.ts';
import { checkSyntax } from '../../keyspace/json/path-rules.ts';
import type { Reply } from '../../resp/reply.ts';
import type { Document } from '../contents/extract.ts';
import type { SearchContext } from '../context.ts';
import type { Matches } from '../query/matches.ts';
import { allFields, loadedValue, sortableValue } from './document-values.ts';
import { matchedTerms } from './matched-terms.ts';
import type { Input } from './properties.ts';
import type { Row, Run } from './row.ts';
import { RowMeter } from './row-meter.ts';
import type { Cell } from './values.ts';

const ROW_STEPS = 400;
/** Finding a document by its key. */
const DOCUMENT_STEPS = 1000;
const CELL_STEPS = 10;

/**
 * Runs a merge, whose rows have all their values. It may take the memory that a read has on the smallest
 * heap. No command is running then, so nobody else turns an overspent budget into a reply.
 */
export function merging(seed: number, merge: (run: Run) => Reply): Reply {
  const meter = new RowMeter(new Budget(readBytesFor(0)));
  try {
    return merge({ meter, random: new Prng(seed, 0), cell: (row, slot) => row.cells[slot] });
  } catch (error) {
    return refusalOf(error);
  }
}

/** A run on some matches of a query. It reads a value when a step first asks for it. */
export class DocumentRun implements Run {
  readonly meter: RowMeter;
  readonly random: Prng;
  readonly #matches: Matches;
  readonly #documents: Int32Array;
  readonly #inputs: readonly (Input | null)[];
  readonly #dialect: number;
  readonly recorder: Run['recorder'];
  /** The scores or distances of all documents, by their input. */
  readonly #numbers: Map<Input, Float64Array> = new Map();
  #terms: Map<number, string[]> | null = null;
  /** The document that was read last. */
  #open: { readonly place: number; readonly document: Document } | null = null;

  /** The order of `documents` must be the same on all nodes. */
  constructor(
    source: { readonly matches: Matches; readonly documents: Int32Array; readonly dialect: number },
    inputs: readonly (Input | null)[],
    context: SearchContext,
  ) {
    for (const input of inputs) {
      const path = input?.kind === 'loaded' && !('type' in input.source) ? input.source.path : null;
      if (path !== null) checkSyntax(path, context.keyspace.level);
    }
    this.meter = new RowMeter(context.budget);
    this.random = context.random();
    this.#matches = source.matches;
    this.#documents = source.documents;
    this.#dialect = source.dialect;
    this.recorder = context.recorder;
    this.#inputs = inputs;
  }

  *rows(): Iterable<Row> {
    const matches = this.#matches;
    const slots = this.#inputs.length;
    for (let place = 0; place < this.#documents.length; place++) {
      const document = this.#documents[place] as number;
      const key = matches.key(document);
      this.meter.nextRow();
      this.meter.spendSteps(ROW_STEPS + key.length + slots * CELL_STEPS);
      yield { version: matches.version(document), key, place, cells: new Array<Cell>(slots) };
    }
  }

  cell(row: Row, slot: number): Cell {
    const known = row.cells[slot];
    const input = this.#inputs[slot];
    if (known !== undefined || row.place === -1 || !input) return known;
    const value = this.#read(row, input);
    row.cells[slot] = value;
    return value;
  }

  #read(row: Row, input: Input): Cell {
    switch (input.kind) {
      case 'key':
        return row.key;
      case 'loaded':
        return loadedValue(this.#document(row), input, this.#dialect, this.meter);
      case 'sortable': {
        const { level } = this.#matches.index.schema;
        return sortableValue(this.#document(row), input.field, this.#dialect, this.meter, level);
      }
      case 'whole':
        return allFields(this.#document(row), this.#matches.index.schema, this.meter);
      case 'score':
      case 'distance': {
        const number = this.#numbersOf(input)[row.place];
        return Number.isNaN(number) ? undefined : number;
      }
      case 'matched-terms': {
        this.#terms ??= matchedTerms(this.#matches, this.#documents, this.meter.budget);
        const terms = this.#terms.get(this.#documents[row.place] as number) ?? [];
        this.meter.weigh(terms);
        return [...new Set(terms)];
      }
      default:
        return unreachable(input);
    }
  }

  #numbersOf(input: Input): Float64Array {
    let numbers = this.#numbers.get(input);
    if (numbers !== undefined) return numbers;
    const matches = this.#matches;
    const name = input.kind === 'distance' ? input.name : null;
    const distance = matches.query.distances.find((one) => one.name === name);
    this.meter.budget.answer(this.#documents.length, Float64Array.BYTES_PER_ELEMENT);
    numbers = distance
      ? matches.distances(distance, this.#documents)
      : matches.scores(this.#documents);
    this.#numbers.set(input, numbers);
    return numbers;
  }

  #document({ place, key }: Row): Document {
    if (this.#open?.place !== place) {
      this.meter.spendSteps(DOCUMENT_STEPS + 3 * key.length);
      this.#open = { place, document: this.#matches.index.document(key) };
    }
    return this.#open.document;
  }
}
