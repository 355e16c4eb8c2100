import type { Collection, DigestSink } from '../collection.ts';
import { flat } from '../flat.ts';
import { trackByCopy, type UndoLog } from '../undo/undoable.ts';
import { type Meter, UNMETERED } from './meter.ts';
import { MAX_PAGE_CHARS, PagedText } from './paged-text.ts';
import type { JsonPath } from './path.ts';
import type { PathRules } from './path-rules.ts';
import { JsonReader } from './reader.ts';
import { Selector } from './select.ts';
import { LISTED_BYTES } from './values.ts';

/** Replaces the chars of a document from `start` up to `end`. */
export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export interface EditListener {
  edited(edit: Edit): void;
}

/** Besides the text: of a document in its key's cell, and of one in pages, with a sixteenth for those. */
const SMALL_BYTES = 16;
const LARGE_BYTES = 600;

/**
 * A JSON value, kept as its compact text. That preserves the order of members and the digits of numbers,
 * and makes every change a splice, which is all that undo, snapshots and slot moves have to know.
 */
export class JsonDocument implements Collection {
  readonly type = 'ReJSON-RL';
  readonly size = 1;
  readonly body: PagedText;
  /** Set while the document is copied to another group. */
  listener: EditListener | undefined = undefined;
  #undo: UndoLog | undefined = undefined;

  constructor(body: PagedText) {
    this.body = body;
  }

  /** `text` comes from `parseJson`. */
  static of(text: string): JsonDocument {
    return new JsonDocument(PagedText.of(text));
  }

  get length(): number {
    return this.body.length;
  }

  text(): string {
    return this.body.slice(0, this.length);
  }

  reader(meter: Meter): JsonReader {
    return new JsonReader(this.body, meter);
  }

  /**
   * The compact text of each match. Matches can overlap, so `memory` is charged for all but the first.
   * Throws `JsonError` for an unsupported regular expression. `pathRulesAt` gives a level's `rules`.
   */
  select(
    path: JsonPath,
    meter: Meter = UNMETERED,
    memory: Meter = UNMETERED,
    rules: PathRules = 'level-3',
  ): string[] {
    const reader = this.reader(meter);
    return new Selector(reader, rules).select(path.steps).map((node, i) => {
      const text = reader.text(node);
      if (i > 0) memory.spendBytes(LISTED_BYTES + text.length);
      return text;
    });
  }

  /** Returns the edit that takes this one back. */
  apply(edit: Edit): Edit {
    const { start, end, text } = edit;
    const inverse = { start, end: start + text.length, text: this.body.slice(start, end) };
    if (this.#undo !== undefined) {
      inverse.text = flat(inverse.text);
      this.#undo.record(end - start, () => void this.apply(inverse));
    }
    this.body.splice(start, end, text);
    this.listener?.edited(edit);
    return inverse;
  }

  encoding(): string {
    return 'raw';
  }

  memory(): number {
    return memoryFor(this.length);
  }

  copy(): JsonDocument {
    return new JsonDocument(new PagedText([...this.body.pages]));
  }

  /** Not page by page, because equal documents may be cut differently. */
  feed(sink: DigestSink): void {
    for (let at = 0; at < this.length; at += MAX_PAGE_CHARS) {
      sink.text(this.body.slice(at, at + MAX_PAGE_CHARS));
    }
  }

  track(log: UndoLog): () => JsonDocument {
    if (this.length <= MAX_PAGE_CHARS) return trackByCopy(log, this.copy(), this.length);
    this.#undo = log;
    return () => this;
  }

  untrack(): void {
    this.#undo = undefined;
  }
}

/** Approximate bytes of a document whose text has this length. */
export function memoryFor(length: number): number {
  return length + (length <= MAX_PAGE_CHARS ? SMALL_BYTES : LARGE_BYTES + (length >> 4));
}
