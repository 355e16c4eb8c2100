import { moduleCodec } from '../rdb/module.ts';
import type { ValueType } from '../types/value-type.ts';
import { JsonDocument } from './document.ts';
import { levelOfEncoding, loadDocument, TEXT_VERSION } from './encodings/load.ts';
import { MAX_PAGE_CHARS } from './paged-text.ts';
import { documentForm } from './snapshot-form.ts';
import { DocumentSender, patchDocument } from './transfer.ts';

const LOAD_STEPS = 40;

export const jsonType: ValueType<JsonDocument> = {
  level: 3,
  mayBeEmpty: true,
  tag: 9,
  snapshot: documentForm,
  packing: {
    maxChars: MAX_PAGE_CHARS,
    // Listeners know a document by its identity, which packing loses.
    text: ({ body, listener }) =>
      body.pages.length === 1 && (listener ?? body.listener) === undefined
        ? body.pages[0]
        : undefined,
    unpack: (_hash, text) => JsonDocument.of(text),
  },
  rdb: moduleCodec({
    name: 'ReJSON-RL',
    version: TEXT_VERSION,
    save: ({ body }, into) => into.string(body.length, body.pages),
    load: loadDocument,
    levelOfEncoding,
    spendLoad(costs, bytes) {
      costs.spendSteps(bytes * LOAD_STEPS);
      costs.spendBytes(bytes);
    },
  }),
  transfer: {
    patchType: 8,
    sender: (document) => new DocumentSender(document),
    patch: patchDocument,
  },
  spendCopy(costs, { length }) {
    costs.text(length);
    costs.spendBytes(length);
  },
};
