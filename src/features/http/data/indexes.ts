import type { IndexFieldView, IndexView } from '../../../status/api-data-types.ts';
import type { Listing } from '../../../status/api-types.ts';
import { type DataRequest, type Dialogue, lookupIn } from './dialogue.ts';
import { escaped } from './escapes.ts';
import type { Excerpt } from './excerpts.ts';

/** A field's description begins with three pairs: its identifier, its name and its type. */
const NAMING_WORDS = 6;
/** `Index Errors` has this in place of a reason until a document fails. */
const NO_ERROR = 'N/A';

/** FT.INFO gives a figure as an integer or as a string. */
function figureIn({ text }: Excerpt): number | null {
  return text === '' || !Number.isFinite(Number(text)) ? null : Number(text);
}

function fieldOf(reply: Excerpt): IndexFieldView {
  const words = reply.items.map(({ text }) => escaped(text));
  const [, identifier = '', , name = '', , type = ''] = words;
  const options = words
    .slice(NAMING_WORDS)
    .map((word) => (/^\S+$/.test(word) ? word : `"${word}"`));
  return { name, identifier, type, options: options.join(' ') };
}

/** Reads the reply of FT.INFO. */
export function indexOf(reply: Excerpt): IndexView {
  const info = lookupIn(reply);
  const definition = lookupIn(info('index_definition'));
  const errors = lookupIn(info('Index Errors'));
  const megabytes = figureIn(info('total_index_memory_sz_mb'));
  const reason = escaped(errors('last indexing error').text);
  const key = escaped(errors('last indexing error key').text);
  return {
    name: escaped(info('index_name').text),
    keyType: definition('key_type').text,
    prefixes: definition('prefixes').items.map(({ text }) => escaped(text)),
    filter: escaped(definition('filter').text) || null,
    fields: info('attributes').items.map(fieldOf),
    documents: figureIn(info('num_docs')),
    bytes: megabytes === null ? null : Math.round(megabytes * 1024 ** 2),
    failures: figureIn(errors('indexing failures')) ?? figureIn(info('hash_indexing_failures')),
    lastFailure: reason === '' || reason === NO_ERROR ? null : { key, reason },
  };
}

/** Lists only the names, because FT.INFO may wait for a build or be refused for a single index. */
export function* listIndexes(request: DataRequest): Dialogue<Listing<string>> {
  const { items, omitted } = yield* request.one('ft._list');
  return { total: items.length + omitted, items: items.map(({ text }) => escaped(text)).sort() };
}

export function* readIndex(request: DataRequest): Dialogue<IndexView> {
  return indexOf(yield* request.one('ft.info', request.bytes('index')));
}
