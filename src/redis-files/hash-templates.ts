import { PART_FIRST, PART_LAST, PART_MIDDLE, WHOLE } from '../commands/load/piece.ts';
import {
  decodeTemplate,
  demandValues,
  FIELDS_AS_STRINGS,
  hasOwnTemplate,
} from '../keyspace/rdb/decode-template.ts';
import { Allowance, demand } from '../keyspace/rdb/malformed.ts';
import * as rdb from '../keyspace/rdb/rdb-type.ts';
import { Reader } from '../keyspace/rdb/reader.ts';
import { listpackTexts, plainTexts } from '../keyspace/rdb/texts.ts';
import { Writer } from '../keyspace/rdb/writer.ts';
import { readLength, skipString } from './framing.ts';
import { ELEMENT_BYTES, PART_BYTES, type Parts } from './parts.ts';
import { MAX_HELD_BYTES, type Window } from './window.ts';

export function isTemplateHash(type: number): boolean {
  return type >= rdb.RDB_TEMPLATE_LISTPACK && type <= rdb.RDB_TEMPLATE_STRINGS_BY_ID;
}

/**
 * Turns the hashes of a file that share their field names (see `keyspace/rdb/decode-template.ts`) into
 * plain ones, so that each record can go to another group, and every feature level reads it.
 */
export class HashTemplates {
  readonly #window: Window;
  readonly #byId: Map<number, readonly string[]> = new Map();
  /** It bounds the memory of all templates together. */
  readonly #allowance: Allowance = new Allowance();

  constructor(window: Window) {
    this.#window = window;
  }

  /** Reads the record that defines a template. */
  define(): void {
    const id = readLength(this.#window);
    demand(!this.#byId.has(id), `the hash template ${id} twice`);
    const reader = this.#take(skipStrings, this.#allowance);
    this.#allowance.takeBytes(reader.remaining);
    this.#byId.set(id, plainTexts(reader, 1));
  }

  /** Reads the value behind `head`, which has its type and key. */
  hash(head: Buffer): Parts {
    const type = head[0] as number;
    head[0] = rdb.RDB_HASH;
    const own = hasOwnTemplate(type) ? decodeTemplate(this.#take(skipTemplate)) : undefined;
    if (type === rdb.RDB_TEMPLATE_STRINGS || type === rdb.RDB_TEMPLATE_STRINGS_BY_ID) {
      const fields = own ?? this.#fields(readLength(this.#window));
      demandValues(fields, fields.length);
      return hashParts(head, fields, () => this.#take(skipString).text());
    }
    const [id, ...values] = listpackTexts(this.#take(skipString));
    const fields = own ?? this.#fields(Number(id));
    demandValues(fields, values.length);
    return hashParts(head, fields, (i) => values[i] as string);
  }

  #fields(id: number): readonly string[] {
    const fields = this.#byId.get(id);
    demand(fields !== undefined, `a hash of the template ${id}, which the file does not define`);
    return fields;
  }

  /** Returns a reader of the bytes that `skip` passes over. */
  #take(skip: (window: Window) => unknown, allowance: Allowance = new Allowance()): Reader {
    const window = this.#window;
    window.mark = window.at;
    skip(window);
    return new Reader(window.buffer, window.mark, window.at, allowance);
  }
}

function skipStrings(window: Window): void {
  for (let left = readLength(window); left > 0; left--) skipString(window);
}

function skipTemplate(window: Window): void {
  if (readLength(window) === FIELDS_AS_STRINGS) skipStrings(window);
  else skipString(window);
}

/** A plain hash, whole or in parts. `valueAt` is called once for each field, in order. */
function* hashParts(
  head: Buffer,
  fields: readonly string[],
  valueAt: (index: number) => string,
): Parts {
  for (let next = 0; ; ) {
    const isFirst = next === 0;
    const pairs: string[] = [];
    let weight = 0;
    for (; next < fields.length && weight < PART_BYTES; next++) {
      const [field, value] = [fields[next] as string, valueAt(next)];
      pairs.push(field, value);
      weight += ELEMENT_BYTES + field.length + value.length;
    }
    const writer = new Writer(2 * MAX_HELD_BYTES);
    writer.rawBytes(head);
    writer.length(pairs.length / 2);
    for (const text of pairs) writer.text(text);
    const bytes = writer.written();
    if (next === fields.length) return { part: isFirst ? WHOLE : PART_LAST, bytes, weight };
    yield { part: isFirst ? PART_FIRST : PART_MIDDLE, bytes, weight };
  }
}
