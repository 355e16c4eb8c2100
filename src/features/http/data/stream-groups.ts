import type {
  ConsumerGroupView,
  ConsumerView,
  PendingPage,
} from '../../../status/api-data-types.ts';
import type { Listing } from '../../../status/api-types.ts';
import {
  type DataRequest,
  type Dialogue,
  lookupIn,
  NIL,
  numberIn,
  RequestError,
} from './dialogue.ts';
import { escaped } from './escapes.ts';
import type { Excerpt } from './excerpts.ts';

/** XINFO has no paging, so further groups or consumers are only counted. */
const MAX_LISTED = 500;
const PAGE_ENTRIES = 100;

function listing<T>(reply: Excerpt, view: (field: (name: string) => Excerpt) => T): Listing<T> {
  return {
    total: reply.items.length + reply.omitted,
    items: reply.items.slice(0, MAX_LISTED).map((item) => view(lookupIn(item))),
  };
}

export function* listConsumerGroups(request: DataRequest): Dialogue<Listing<ConsumerGroupView>> {
  const reply = yield* request.one('xinfo', 'groups', request.bytes('key'));
  return listing(reply, (field) => ({
    name: escaped(field('name').text),
    consumers: numberIn(field('consumers')) ?? 0,
    pending: numberIn(field('pending')) ?? 0,
    lastDeliveredId: field('last-delivered-id').text,
    lag: numberIn(field('lag')),
  }));
}

export function* listConsumers(request: DataRequest): Dialogue<Listing<ConsumerView>> {
  const reply = yield* request.one(
    'xinfo',
    'consumers',
    request.bytes('key'),
    request.bytes('name'),
  );
  return listing(reply, (field) => ({
    name: escaped(field('name').text),
    pending: numberIn(field('pending')) ?? 0,
    idle: numberIn(field('idle')) ?? 0,
  }));
}

/** Returns a page of the pending entries of a consumer group or of one consumer, oldest first. */
export function* listPending(request: DataRequest): Dialogue<PendingPage> {
  const { cursor = '0', consumer } = request.parameters;
  if (!/^\(?\d+(-\d+)?$/.test(cursor))
    throw new RequestError(400, `'${cursor}' is no position in a stream`);
  const range = [cursor, '+', `${PAGE_ENTRIES + 1}`];
  const owner = consumer === undefined ? [] : [request.bytes('consumer')];
  const reply = yield* request.one(
    'xpending',
    request.bytes('key'),
    request.bytes('name'),
    ...range,
    ...owner,
  );
  const items = reply.items
    .slice(0, PAGE_ENTRIES)
    .map(({ items: [id = NIL, name = NIL, idle, deliveries] }) => ({
      id: id.text,
      consumer: escaped(name.text),
      idle: numberIn(idle) ?? 0,
      deliveries: numberIn(deliveries) ?? 0,
    }));
  return { items, cursor: reply.items.length > PAGE_ENTRIES ? `(${items.at(-1)?.id}` : null };
}
