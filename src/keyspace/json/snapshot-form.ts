import { type ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import type { Changes } from '../snapshot/changes.ts';
import { NumberedParts } from '../snapshot/numbered-parts.ts';
import type { ValueForm, ValueLoader } from '../snapshot/value-form.ts';
import { JsonDocument } from './document.ts';
import { PagedText, type PageListener } from './paged-text.ts';

/** This number is on disk forever. */
const KIND_JSON = 9;
/** A shorter document is one record: tracking its pages would cost more than rewriting it. */
const PAGED_CHARS: number = 32 * 1024;
const NO_PAGE = 0;

interface SavedPage {
  part: number;
  text: string;
  /** The part of the following page. */
  next: number;
}

/**
 * A large document in snapshots: a linked list with a part for each page, so that an edit rewrites only its
 * own pages. The header is the part of the first page, and the length of the text.
 */
class DocumentParts extends NumberedParts<SavedPage> implements PageListener {
  readonly kind: number = KIND_JSON;
  /** In the order of the text. */
  #pages: SavedPage[] = [];

  /** Adds a whole text to the snapshot being written, the first that holds it. */
  enlist(body: PagedText): this {
    this.#pages = body.pages.map((text) => ({ part: NO_PAGE, text, next: NO_PAGE }));
    for (const page of this.#pages) this.adopt(page);
    link(this.#pages, NO_PAGE);
    this.freezeAll(this.end);
    this.changes.enlist(this);
    body.listener = this;
    return this;
  }

  loaded(pages: SavedPage[]): PagedText {
    this.#pages = pages;
    for (const page of pages) this.restore(page.part, page);
    this.restored();
    const body = new PagedText(pages.map(({ text }) => text));
    body.listener = this;
    return body;
  }

  /** The first page keeps its part, so the link to it holds. */
  beforeReplace(first: number, removed: number, added: readonly string[]): void {
    const kept = this.#pages[first] as SavedPage;
    this.before(kept.part);
    kept.text = added[0] as string;
    if (removed === 1 && added.length === 1) return;
    for (const page of this.#pages.slice(first + 1, first + removed)) this.remove(page);
    const fresh = added.slice(1).map((text) => ({ part: NO_PAGE, text, next: NO_PAGE }));
    for (const page of fresh) this.add(page);
    const rest = this.#pages.slice(first + removed);
    link([kept, ...fresh], rest[0]?.part ?? NO_PAGE);
    this.#pages = this.#pages.slice(0, first + 1).concat(fresh, rest);
  }

  header(into: ByteWriter): void {
    into.varint((this.#pages[0] as SavedPage).part);
    into.varint(this.#pages.reduce((length, { text }) => length + text.length, 0));
  }

  encode(part: number, into: ByteWriter): boolean {
    const page = this.item(part);
    if (page === undefined) return false;
    into.varint(page.next);
    into.text(page.text);
    return true;
  }
}

function link(pages: readonly SavedPage[], following: number): void {
  pages.forEach((page, i) => {
    page.next = pages[i + 1]?.part ?? following;
  });
}

class DocumentLoader implements ValueLoader {
  readonly parts: DocumentParts;
  readonly #first: number;
  readonly #length: number;
  readonly #pages: Map<number, SavedPage> = new Map();

  constructor(id: number, header: ByteReader, changes: Changes) {
    this.parts = new DocumentParts(changes, id);
    this.#first = header.varint();
    this.#length = header.varint();
  }

  part(part: number, from: ByteReader): boolean {
    const next = from.varint();
    this.#pages.set(part, { part, text: from.text(), next });
    from.end();
    return true;
  }

  finish(): JsonDocument {
    const { id } = this.parts;
    const ordered: SavedPage[] = [];
    let part = this.#first;
    do {
      const page = this.#pages.get(part);
      if (page === undefined) throw new Malformed(`value ${id} has no page ${part}`);
      this.#pages.delete(part);
      ordered.push(page);
      part = page.next;
    } while (part !== NO_PAGE);
    const body = this.parts.loaded(ordered);
    if (this.#pages.size > 0 || body.length !== this.#length) {
      throw new Malformed(`the pages of value ${id} do not add up to its text`);
    }
    return new JsonDocument(body);
  }
}

function attached({ body }: JsonDocument): DocumentParts | undefined {
  return body.listener instanceof DocumentParts ? body.listener : undefined;
}

export const documentForm: ValueForm<JsonDocument> = {
  kind: KIND_JSON,
  parts: (document, changes) =>
    attached(document) ??
    (document.length < PAGED_CHARS ? undefined : new DocumentParts(changes).enlist(document.body)),
  attached,
  encode: (document, into) => into.text(document.text()),
  decode: (from) => JsonDocument.of(from.text()),
  load: (id, header, { changes }) => new DocumentLoader(id, header, changes),
};
