import { HIGHEST_LIMITS } from '../limits.ts';
import { demand, Malformed } from '../rdb/malformed.ts';
import { type ModuleReader, moduleCodec } from '../rdb/module.ts';
import type { ValueType } from '../types/value-type.ts';
import { JsonDocument } from './document.ts';
import { JsonError } from './error.ts';
import { UNMETERED } from './meter.ts';
import { MAX_PAGE_CHARS } from './paged-text.ts';
import { parseJson } from './parse.ts';
import { documentForm } from './snapshot-form.ts';
import { DocumentSender, patchDocument } from './transfer.ts';

/** Redis and Valkey both save a document as its text under this encoding version. */
const RDB_VERSION = 3;
const LOAD_STEPS = 40;

/** A document that another server has stored is only held to the highest limits. */
function load(from: ModuleReader, version: number): JsonDocument {
  demand(version === RDB_VERSION, `a JSON document of encoding version ${version}`);
  const { jsonMaxDocumentSize, jsonMaxPathLimit } = HIGHEST_LIMITS;
  const text = from.text();
  demand(text.length <= jsonMaxDocumentSize, `a JSON document of ${text.length} bytes`);
  try {
    return JsonDocument.of(parseJson(text, jsonMaxPathLimit, UNMETERED).text);
  } catch (error) {
    if (error instanceof JsonError) throw new Malformed(`a bad JSON document (${error.message})`);
    throw error;
  }
}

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
    version: RDB_VERSION,
    save: ({ body }, into) => into.string(body.length, body.pages),
    load,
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
