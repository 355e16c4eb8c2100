import { unreachable } from '../../../base/assert.ts';
import type { KeyType } from '../../../status/api-data-types.ts';
import { randomDigits } from '../../../world/random-digits.ts';
import { checked, type DataRequest, type Dialogue, NIL, RequestError } from './dialogue.ts';
import { wordsOf } from './escapes.ts';
import type { Excerpt } from './excerpts.ts';
import { KEY_TYPES } from './key-list.ts';
import type { Words } from './user-connection.ts';

/** Transactions that are tried on a key which others keep changing. */
const MAX_ATTEMPTS = 10;
const CHANGED = 'Nothing was changed: the value is no longer the one that you saw. Reload it';
const EXISTS = 'Nothing was changed: a key with that name exists';
const GONE = 'Nothing was changed: it no longer exists';
const DUPLICATE = 'Nothing was changed: the key already has that field or member';
const PROBABLY_THERE = 'Nothing was changed: the filter probably has that item';

/** A read, the reply that it must have, and the error if it has another. */
type Condition = readonly [read: Words, expected: string, error: string];

interface Edit {
  readonly condition?: Condition;
  readonly writes: readonly Words[];
  /** The error if the first write replies with nil or 0. */
  readonly ifNoEffect?: string;
  /** It names a list's element by index, which any push or pop can shift. */
  readonly isByIndex?: boolean;
}

function seconds(request: DataRequest): string | null {
  const { ttl = '' } = request.parameters;
  if (/^([1-9]\d{0,10})?$/.test(ttl)) return ttl || null;
  throw new RequestError(
    400,
    'The TTL must be a whole number of seconds above 0, or empty for none',
  );
}

function insertion(request: DataRequest, key: string, type: KeyType): Words {
  switch (type) {
    case 'string':
      throw new RequestError(400, 'A string has no elements');
    case 'hash':
      return ['hsetnx', key, request.bytes('name'), request.bytes('value')];
    case 'list':
      return ['rpush', key, request.bytes('value')];
    case 'set':
      return ['sadd', key, request.bytes('name')];
    case 'zset':
      return ['zadd', key, 'nx', request.bytes('value'), request.bytes('name')];
    case 'ReJSON-RL':
      return ['json.set', key, '$', request.bytes('value'), 'nx'];
    case 'MBbloom--':
      return ['bf.add', key, request.bytes('name')];
    case 'stream': {
      const words = wordsOf(request.text('value')) ?? [];
      if (words.length > 0 && words.length % 2 === 0) return ['xadd', key, '*', ...words];
      throw new RequestError(
        400,
        'An entry needs pairs of field and value, quoted as in redis-cli',
      );
    }
    default:
      return unreachable(type);
  }
}

function create(request: DataRequest, key: string): Edit {
  const type = request.choice('type', KEY_TYPES);
  const ttl = seconds(request);
  if (type === 'string') {
    const write = ['set', key, request.bytes('value'), 'nx', ...(ttl ? ['ex', ttl] : [])];
    return { writes: [write], ifNoEffect: EXISTS };
  }
  const writes = [insertion(request, key, type), ...(ttl ? [['expire', key, ttl]] : [])];
  return { condition: [['type', key], 'none', EXISTS], writes };
}

/** A key that has expired meanwhile must not come back without its TTL. */
function add(request: DataRequest, key: string): Edit {
  const type = request.choice('type', KEY_TYPES);
  if (type === 'ReJSON-RL') throw new RequestError(400, 'A document is updated as a whole');
  return {
    condition: [['type', key], type, GONE],
    writes: [insertion(request, key, type)],
    ifNoEffect: type === 'MBbloom--' ? PROBABLY_THERE : DUPLICATE,
  };
}

/** `old` must be the whole present value, so neither a truncated nor an outdated one is ever saved. */
function update(request: DataRequest, key: string): Edit {
  const type = request.choice('type', ['string', 'hash', 'list', 'set', 'zset', 'ReJSON-RL']);
  const [old, value] = [request.bytes('old'), request.bytes('value')];
  if (type === 'string')
    return { writes: [['set', key, value, 'ifeq', old, 'keepttl']], ifNoEffect: CHANGED };
  if (type === 'ReJSON-RL') {
    const writes = [['json.set', key, '$', value, 'xx']];
    return { condition: [['json.get', key], old, CHANGED], writes, ifNoEffect: CHANGED };
  }
  if (type === 'set') {
    // In the other order a set of one would be deleted, and lose its TTL.
    const writes = [['sadd', key, value], ...(value === old ? [] : [['srem', key, old]])];
    return { condition: [['sismember', key, old], '1', CHANGED], writes };
  }
  const name = request.bytes('name');
  const unchanged = (read: string): Condition => [[read, key, name], old, CHANGED];
  if (type === 'zset')
    return { condition: unchanged('zscore'), writes: [['zadd', key, 'xx', value, name]] };
  if (type === 'list')
    return {
      condition: unchanged('lindex'),
      writes: [['lset', key, name, value]],
      isByIndex: true,
    };
  // HSET would drop the field's TTL.
  const write = ['hsetex', key, 'fxx', 'keepttl', 'fields', '1', name, value];
  return { condition: unchanged('hget'), writes: [write], ifNoEffect: CHANGED };
}

function remove(request: DataRequest, key: string): Edit {
  const type = request.choice('type', ['hash', 'list', 'set', 'zset', 'stream']);
  const name = request.bytes('name');
  if (type !== 'list') {
    const command = { hash: 'hdel', set: 'srem', zset: 'zrem', stream: 'xdel' }[type];
    return { writes: [[command, key, name]], ifNoEffect: GONE };
  }
  // No command removes by index, and the value may be in the list more than once.
  const marker = `removed-${randomDigits(request.server.world.random, 4)}`;
  const writes = [
    ['lset', key, name, marker],
    ['lrem', key, '1', marker],
  ];
  return {
    condition: [['lindex', key, name], request.bytes('old'), CHANGED],
    writes,
    isByIndex: true,
  };
}

function expire(request: DataRequest, key: string): Edit {
  const ttl = request.text('ttl') && seconds(request);
  if (ttl) return { writes: [['expire', key, ttl]], ifNoEffect: GONE };
  return {
    writes: [['persist', key]],
    ifNoEffect: 'Nothing was changed: the key has no TTL, or no longer exists',
  };
}

function* verify(request: DataRequest, { condition }: Edit): Dialogue<void> {
  if (condition === undefined) return;
  const [read, expected, error] = condition;
  const { kind, text, omitted } = yield* request.one(...read);
  if (kind === 'nil' || omitted > 0 || text !== expected) throw new RequestError(409, error);
}

function* write(request: DataRequest, key: string, edit: Edit): Dialogue<readonly Excerpt[]> {
  const mayWatch = [['watch', key], ['multi'], ['exec']].every((words) => request.allows(words));
  const isSimple = edit.writes.length === 1 && edit.isByIndex !== true;
  if (isSimple && (edit.condition === undefined || !mayWatch)) {
    yield* verify(request, edit);
    return yield* request.all(edit.writes);
  }
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    yield* request.one('watch', key);
    yield* verify(request, edit);
    // Not in the pipeline: after a refused MULTI the writes would run one by one.
    yield* request.one('multi');
    const result = (yield* request.all([...edit.writes, ['exec']])).at(-1) ?? NIL;
    if (result.kind !== 'nil') return result.items.map(checked);
  }
  throw new RequestError(
    409,
    'Nothing was changed: other clients keep writing to this key. Try again, or use the prompt',
  );
}

type Editor = (request: DataRequest) => Dialogue<object>;

function editor(plan: (request: DataRequest, key: string) => Edit): Editor {
  return function* (request) {
    const key = request.bytes('key');
    const edit = plan(request, key);
    const [first = NIL] = yield* write(request, key, edit);
    const hasEffect = first.kind !== 'nil' && first.text !== '0';
    if (!hasEffect && edit.ifNoEffect !== undefined) throw new RequestError(409, edit.ifNoEffect);
    return {};
  };
}

/** With the parameters that each takes besides `db` and `key`. */
export const EDITS: readonly (readonly [name: string, takes: readonly string[], Editor])[] = [
  ['create', ['type', 'name', 'value', 'ttl'], editor(create)],
  ['add', ['type', 'name', 'value'], editor(add)],
  ['update', ['type', 'name', 'old', 'value'], editor(update)],
  ['remove', ['type', 'name', 'old'], editor(remove)],
  ['expire', ['ttl'], editor(expire)],
  ['delete', [], editor((_, key) => ({ writes: [['del', key]], ifNoEffect: GONE }))],
];
