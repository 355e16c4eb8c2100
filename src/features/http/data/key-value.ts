import type { ElementView, KeyType, ValuePage } from '../../../status/api-data-types.ts';
import {
  type DataRequest,
  type Dialogue,
  NIL,
  numberIn,
  pairsIn,
  RequestError,
} from './dialogue.ts';
import { escaped } from './escapes.ts';
import { type Excerpt, excerpt, MAX_STRING_BYTES } from './excerpts.ts';
import { describe } from './key-list.ts';

/** A page has so many elements, or fewer that take about so many bytes. */
const PAGE_ELEMENTS = 100;
const PAGE_BYTES: number = 512 * 1024;

interface Range {
  readonly key: string;
  readonly cursor: string;
  readonly count: number;
}

type Page = Pick<ValuePage, 'items' | 'cursor'>;
type Reader = (request: DataRequest, range: Range) => Dialogue<Page>;

function element(name: Excerpt | number, value: Excerpt): ElementView {
  const { text, omitted } = typeof name === 'number' ? { text: `${name}`, omitted: 0 } : name;
  return {
    name: escaped(text),
    value: escaped(value.text),
    nameOmitted: omitted,
    valueOmitted: value.omitted,
  };
}

/** Returns the names and values of a flat array. */
export function fieldsIn(reply: Excerpt): ElementView[] {
  return pairsIn(reply).map(([name, value]) => element(name, value));
}

function entry({ items: [id = NIL, fields = NIL] }: Excerpt): ElementView {
  const word = ({ text, omitted }: Excerpt): string =>
    `"${escaped(text).replaceAll('"', '\\"')}"${omitted > 0 ? '…' : ''}`;
  const value = pairsIn(fields)
    .map((pair) => pair.map(word).join(' '))
    .join('\n');
  const valueOmitted = fields.items.reduce((sum, { omitted }) => sum + omitted, fields.omitted);
  const view = { name: id.text, value, nameOmitted: 0, valueOmitted };
  return fields.omitted > 0 ? view : { ...view, fields: fieldsIn(fields) };
}

/** `found` has one element too many if another page follows. */
function pageByIndex(found: readonly ElementView[], { cursor, count }: Range): Page {
  return {
    items: found.slice(0, count),
    cursor: found.length > count ? `${Number(cursor) + count}` : null,
  };
}

const READERS: Readonly<Record<KeyType, Reader>> = {
  *string(request, { key, cursor }) {
    const next = `${Number(cursor) + MAX_STRING_BYTES}`;
    // The range includes its end. That byte is not kept, and shows that more follows.
    const { text, omitted } = yield* request.one('getrange', key, cursor, next);
    return {
      items: [element(Number(cursor), excerpt('bulk', text))],
      cursor: omitted > 0 ? next : null,
    };
  },
  *hash(request, { key, cursor, count }) {
    const [next = NIL, found = NIL] = (yield* request.one(
      'hscan',
      key,
      cursor,
      'count',
      `${count}`,
    )).items;
    const pairs = pairsIn(found);
    const ask = ['hpttl', key, 'fields', `${pairs.length}`, ...pairs.map(([{ text }]) => text)];
    const [ttls = NIL] = yield* request.optional([pairs.length > 0 ? ask : null]);
    const items = pairs.map(([field, value], i) => {
      const ttl = numberIn(ttls.items[i]) ?? -1;
      return ttl < 0 ? element(field, value) : { ...element(field, value), ttl };
    });
    return { items, cursor: next.text === '0' ? null : next.text };
  },
  *list(request, range) {
    const first = Number(range.cursor);
    const { items } = yield* request.one(
      'lrange',
      range.key,
      range.cursor,
      `${first + range.count}`,
    );
    return pageByIndex(
      items.map((value, i) => element(first + i, value)),
      range,
    );
  },
  *set(request, { key, cursor, count }) {
    const [next = NIL, found = NIL] = (yield* request.one(
      'sscan',
      key,
      cursor,
      'count',
      `${count}`,
    )).items;
    return {
      items: found.items.map((member) => element(member, NIL)),
      cursor: next.text === '0' ? null : next.text,
    };
  },
  *zset(request, range) {
    const last = `${Number(range.cursor) + range.count}`;
    const found = yield* request.one('zrange', range.key, range.cursor, last, 'withscores');
    return pageByIndex(
      pairsIn(found).map(([member, score]) => element(member, score)),
      range,
    );
  },
  /** The newest entry first. */
  *stream(request, { key, cursor, count }) {
    const from = cursor === '0' ? '+' : cursor;
    const found = yield* request.one('xrevrange', key, from, '-', 'count', `${count + 1}`);
    const items = found.items
      .filter((one) => one.items.length > 0)
      .slice(0, count)
      .map(entry);
    const hasMore = found.items.length + found.omitted > items.length;
    return { items, cursor: hasMore ? `(${items.at(-1)?.name}` : null };
  },
  *'ReJSON-RL'(request, { key }) {
    return {
      items: [element(excerpt('bulk', '$'), yield* request.one('json.get', key))],
      cursor: null,
    };
  },
  *'MBbloom--'(request, { key }) {
    const pairs = pairsIn(yield* request.one('bf.info', key));
    const items = pairs.map(([name, value]) =>
      element(name, value.kind === 'nil' ? excerpt('bulk', 'none') : value),
    );
    return { items, cursor: null };
  },
};

/** One page of a key's value. */
export function* readKey(request: DataRequest): Dialogue<ValuePage> {
  const key = request.bytes('key');
  // `describe` would pass over a missing permission in silence.
  if (!request.allows(['type', key])) yield* request.one('type', key);
  const [view] = yield* describe(request, [excerpt('bulk', key)]);
  if (!view?.type) throw new RequestError(404, 'The key does not exist. It may have expired');
  const { type, bytes, length } = view;
  const { cursor = '0' } = request.parameters;
  if (!(type === 'stream' ? /^\(?\d+(-\d+)?$/ : /^(0|[1-9]\d{0,15})$/).test(cursor)) {
    throw new RequestError(400, `'${cursor}' is no position in a ${type}`);
  }
  const fitting = bytes && length ? Math.ceil((PAGE_BYTES * length) / bytes) : PAGE_ELEMENTS;
  const page = yield* READERS[type](request, {
    key,
    cursor,
    count: Math.min(PAGE_ELEMENTS, fitting),
  });
  return { ...view, type, ...page };
}
