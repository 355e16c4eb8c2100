import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import type { Budget } from '../../budget/budget.ts';
import { type Edit, JsonDocument } from '../../keyspace/json/document.ts';
import { coalesce, outermost } from '../../keyspace/json/edits.ts';
import { JsonError } from '../../keyspace/json/error.ts';
import { MAX_PAGE_CHARS } from '../../keyspace/json/paged-text.ts';
import { type Parsed, parseJson, tooDeep } from '../../keyspace/json/parse.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { type DataLimits, HIGHEST_LIMITS } from '../../keyspace/limits.ts';
import type { RunContext } from '../command.ts';
import { limitsOf } from '../limits/stored.ts';
import { asDocument } from './matches.ts';

const SPLICE_STEPS = 1000;
/** A splice updates the offsets of all later pages: a step for this many chars of the document. */
const SHIFTED_CHARS = 512;
const EDIT_BYTES = 128;

interface Change {
  /** Undefined: the key is deleted. */
  readonly document: JsonDocument | undefined;
  /** The key does not have this object yet. */
  readonly isNew: boolean;
}

/**
 * The changes of one command, which take effect together or not at all. Documents are edited in place, so
 * that a later step sees an earlier one, and the edits are taken back if the command fails.
 */
export class Draft {
  readonly budget: Budget;
  readonly keyspace: Keyspace;
  readonly #context: RunContext;
  readonly #limits: DataLimits;
  readonly #changes: Map<string, Change> = new Map();
  readonly #undo: [JsonDocument, Edit][] = [];
  /** The size of the arguments, whose memory the entry has paid for. */
  #prepaid = 0;

  constructor(context: RunContext) {
    this.#context = context;
    this.budget = context.budget;
    this.keyspace = context.keyspace;
    this.#limits = limitsOf(context.keyspace);
  }

  find(key: string): JsonDocument | undefined {
    const change = this.#changes.get(key);
    return change === undefined ? asDocument(this.#context.db.lookupWrite(key)) : change.document;
  }

  /** Reads an argument. That is charged, so it belongs to a command's `run` and not to its `parse`. */
  parse(text: string): Parsed {
    this.#prepaid += text.length;
    return parseJson(text, this.#limits.jsonMaxPathLimit, this.budget);
  }

  checkDepth(depth: number): void {
    if (depth > this.#limits.jsonMaxPathLimit) throw tooDeep(this.#limits.jsonMaxPathLimit);
  }

  /** Gives the key a new document. It keeps its deadline. */
  put(key: string, { text }: Parsed): void {
    this.checkLength(text.length);
    this.#note(key, { document: JsonDocument.of(text), isNew: true });
  }

  delete(key: string): void {
    this.#changes.set(key, { document: undefined, isNew: false });
  }

  /** Applies edits in any order to the key's document. Nodes found before may be invalid afterwards. */
  edit(key: string, document: JsonDocument, edits: readonly Edit[]): void {
    if (edits.length === 0) return;
    const { budget } = this;
    budget.sort(edits.length);
    const ordered = outermost(edits);
    let growth = 0;
    for (const { start, end, text } of ordered) growth += text.length - (end - start);
    if (growth > 0) this.checkLength(document.length + growth);
    budget.spendBytes(ordered.length * EDIT_BYTES);
    for (const edit of coalesce(document.body, ordered).reverse()) {
      const prepaid = Math.min(this.#prepaid, edit.text.length);
      this.#prepaid -= prepaid;
      budget.spendBytes(edit.text.length - prepaid);
      budget.text(edit.text.length + Math.min(document.length, MAX_PAGE_CHARS));
      budget.spendSteps(SPLICE_STEPS + Math.floor(document.length / SHIFTED_CHARS));
      this.#undo.push([document, document.apply(edit)]);
    }
    this.#note(key, this.#changes.get(key) ?? { document, isNew: false });
  }

  /** From feature level 5 on, keys are committed in the order of their last changes, which searches show. */
  #note(key: string, change: Change): void {
    if (this.keyspace.level >= FIFTH_LEVEL) this.#changes.delete(key);
    this.#changes.set(key, change);
  }

  commit(): void {
    const { db } = this.#context;
    for (const [key, { document, isNew }] of this.#changes) {
      if (document === undefined) {
        db.tell(key, 'json.del');
        db.delete(key);
      } else if (isNew) db.update(key, document);
      else db.touch(key);
    }
  }

  discard(): void {
    for (const [document, inverse] of this.#undo.reverse()) document.apply(inverse);
  }

  checkLength(length: number): void {
    const limit = this.#limits.jsonMaxDocumentSize || HIGHEST_LIMITS.jsonMaxDocumentSize;
    if (length < limit) return;
    throw new JsonError(
      `LIMIT the document would have ${length} bytes, and must stay below ${limit}. See json.max-document-size`,
    );
  }
}
