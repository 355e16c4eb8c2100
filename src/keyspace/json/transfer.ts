import { flat } from '../flat.ts';
import type { ByteReader } from '../snapshot/byte-reader.ts';
import { demand, MAX_CHANGE_BYTES, type PatchWriter, type Sender } from '../transfer/patch.ts';
import type { Value } from '../value.ts';
import { type Edit, type EditListener, JsonDocument } from './document.ts';
import { MAX_PAGE_CHARS } from './paged-text.ts';

/** The only operation: an offset, the number of chars to remove, and a text. It is in logs forever. */
const SPLICE = 1;
/** Cost of an operation besides its text: the target copies a page. */
const OPERATION_COST = 256;

/** Once the queued edits have arrived, the target has the text before `#sent`. */
export class DocumentSender implements Sender, EditListener {
  readonly #document: JsonDocument;
  #sent = 0;
  readonly #queue: Edit[] = [];
  #queuedCost = 0;

  constructor(document: JsonDocument) {
    this.#document = document;
    document.listener = this;
  }

  get isValid(): boolean {
    return this.#document.listener === this;
  }

  get backlog(): number {
    return this.#queuedCost + this.#document.length - this.#sent;
  }

  edited({ start, end, text }: Edit): void {
    if (start >= this.#sent) return;
    if (end >= this.#sent) {
      this.#enqueue({ start, end: this.#sent, text: '' });
      this.#sent = start;
      return;
    }
    this.#sent += text.length - (end - start);
    // In pieces, so that no patch is long.
    for (let at = 0; this.isValid && (at === 0 || at < text.length); at += MAX_PAGE_CHARS) {
      const piece = flat(text.slice(at, at + MAX_PAGE_CHARS));
      this.#enqueue({ start: start + at, end: at === 0 ? end : start + at, text: piece });
    }
  }

  #enqueue(edit: Edit): void {
    this.#queue.push(edit);
    this.#queuedCost += costOf(edit);
    if (this.#queuedCost > MAX_CHANGE_BYTES) this.close();
  }

  write(patch: PatchWriter): void {
    let written = 0;
    for (const edit of this.#queue) {
      if (!writeEdit(patch, edit)) break;
      this.#queuedCost -= costOf(edit);
      written++;
    }
    this.#queue.splice(0, written);
    const start = this.#sent;
    const most = Math.max(OPERATION_COST, Math.floor(patch.room) - OPERATION_COST);
    const text = this.#document.body.slice(start, start + most);
    if (text !== '' && writeEdit(patch, { start, end: start, text })) this.#sent += text.length;
  }

  close(): void {
    if (this.isValid) this.#document.listener = undefined;
  }
}

function costOf({ text }: Edit): number {
  return OPERATION_COST + text.length;
}

function writeEdit(patch: PatchWriter, edit: Edit): boolean {
  if (!patch.begin(SPLICE, costOf(edit))) return false;
  patch.into.varint(edit.start);
  patch.into.varint(edit.end - edit.start);
  patch.into.text(edit.text);
  return true;
}

/** Until the last patch the text is no valid JSON. No client can read it, as its slot is not served. */
export function patchDocument(old: Value | undefined, from: ByteReader): Value {
  const document = old ?? JsonDocument.of('');
  demand(document instanceof JsonDocument, 'the key has no JSON document');
  while (from.remaining > 0) {
    demand(from.byte() === SPLICE, 'an unknown operation');
    const start = from.varint();
    const end = start + from.varint();
    demand(end <= document.length, 'an edit outside the document');
    document.apply({ start, end, text: from.text() });
  }
  return document;
}
