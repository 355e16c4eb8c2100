import { hashOfValue } from '../keyspace/change-checksum.ts';
import { flat } from '../keyspace/flat.ts';
import { MAX_CELL_CHARS, MAX_LONG_CHARS } from '../keyspace/tables/key-entries.ts';
import type { Reply } from '../resp/reply.ts';

/** Copies of this many bytes are kept as they are: looking for equal ones takes time. */
const UNSHARED_BYTES = 1024 * 1024;
/** A `Map` ends at twice as many. */
const MAX_SHARED_TEXTS = 2 ** 23;
const STRING_BYTES = 16;

/**
 * For whoever keeps much of what was read. Each read of a name or text in a cell makes a copy, so a small
 * request that names one key very often could fill the heap. Equal copies become one string here; different
 * ones have room, since cells count against the heap's limit. No result depends on this.
 */
export class SharedTexts {
  #bytes = 0;
  #texts: Map<string, string> | null = null;
  /** The first long text with each sample of chars: hashing all of them would take longer than the read. */
  #samples: Map<number, string> | null = null;

  /** An equal reply, to keep in its place. The first is never searched, however large. */
  keep<R extends Reply>(reply: R): R {
    if (this.#bytes > UNSHARED_BYTES) return this.#shared(reply) as R;
    this.#bytes += copiedBytes(reply);
    return reply;
  }

  #shared(reply: Reply): Reply {
    if (Array.isArray(reply)) return reply.map((item) => this.#shared(item));
    if (typeof reply !== 'string' || reply.length > MAX_LONG_CHARS) return reply;
    if (reply.length > MAX_CELL_CHARS) {
      this.#samples ??= new Map();
      const sample = hashOfValue(reply);
      const first = this.#samples.get(sample);
      if (first === reply) return first;
      if (first === undefined && this.#samples.size < MAX_SHARED_TEXTS) {
        this.#samples.set(sample, reply);
        return reply;
      }
    }
    this.#texts ??= new Map();
    const known = this.#texts.get(reply);
    if (known !== undefined) return known;
    // It may be a view that keeps an old version of a whole packed collection alive.
    const text = flat(reply);
    if (this.#texts.size < MAX_SHARED_TEXTS) this.#texts.set(text, text);
    return text;
  }
}

/**
 * For a command that reads many collections. Each read of a packed one makes a new object. A key named
 * again gets the same object here, so that copies do not pile up and identity tells a repeated key.
 */
export class SharedValues<V> {
  readonly #values: Map<string, V> = new Map();

  keep(key: string, value: V): V {
    const known = this.#values.get(key);
    if (known !== undefined) return known;
    if (value !== undefined && this.#values.size < MAX_SHARED_TEXTS) this.#values.set(key, value);
    return value;
  }
}

/**
 * What a reply of `bytes` encoded bytes is charged for being kept: in a large list, equal short strings
 * count once. A rule of the feature level.
 */
export function keptBytes(reply: Reply, bytes: number): number {
  if (bytes <= UNSHARED_BYTES || !Array.isArray(reply) || reply.length > MAX_SHARED_TEXTS)
    return bytes;
  const seen = new Set<string>();
  let repeated = 0;
  for (const item of reply) {
    if (typeof item !== 'string' || item.length > MAX_CELL_CHARS) continue;
    if (seen.has(item)) repeated += item.length;
    else seen.add(item);
  }
  return Math.max(0, bytes - repeated);
}

function copiedBytes(reply: Reply): number {
  if (typeof reply === 'string')
    return reply.length > MAX_LONG_CHARS ? 0 : STRING_BYTES + reply.length;
  let bytes = 0;
  if (Array.isArray(reply)) for (const item of reply) bytes += copiedBytes(item);
  return bytes;
}
