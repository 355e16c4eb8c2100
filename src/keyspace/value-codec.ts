import { parseInteger } from './integer-text.ts';
import { ByteReader, Malformed } from './snapshot/byte-reader.ts';
import { ByteWriter } from './snapshot/byte-writer.ts';
import type { Changes } from './snapshot/changes.ts';
import type { Parts } from './snapshot/parts.ts';
import type { LoadContext, ValueForm, ValueLoader } from './snapshot/value-form.ts';
import { KIND_WHOLE, type ValueParts } from './snapshot/value-parts.ts';
import { WholeParts } from './snapshot/whole-parts.ts';
import { BY_TAG, typeOf } from './types/registry.ts';
import type { Value } from './value.ts';

/** A value stored as an object. */
export type ObjectValue = Exclude<Value, number | bigint | string>;

/** The first byte of a value. These numbers are on disk forever. */
const TAG_INTEGER = 1;
export const TAG_TEXT = 2;
// Each type has its own, and 14 is in snapshot/text-reference.ts.
/** A value stored in parts. Their id, kind, the tag of the type, and the parts' header follow. */
const TAG_PARTS = 15;

/** A larger value is not stored among the keys, so that its neighbours can change without it. */
const INLINE_BYTES = 2048;

const scratch = new ByteWriter();

/** Writes a value, or a reference to its parts, into the record of its key. */
export function encodeValue(
  value: Value,
  into: ByteWriter,
  at: { readonly changes: Changes; readonly home: Parts },
): void {
  switch (typeof value) {
    case 'number':
    case 'bigint':
      into.byte(TAG_INTEGER);
      into.text(String(value));
      return;
    case 'string':
      into.byte(TAG_TEXT);
      into.text(value);
      return;
    default:
      encodeObject(value, into, at);
  }
}

function encodeObject(
  value: ObjectValue,
  into: ByteWriter,
  { changes, home }: { readonly changes: Changes; readonly home: Parts },
): void {
  const { tag, snapshot: form } = typeOf(value);
  const byParts = form.parts(value, changes);
  if (byParts !== undefined) changes.noLongerWhole(value);
  let held = byParts ?? changes.whole(value);
  if (held === undefined) {
    const start = into.length;
    into.byte(tag);
    form.encode(value, into);
    if (into.length - start <= INLINE_BYTES) return;
    into.rewind(start);
    held = wholeOf(value, changes).enlist();
  }
  changes.met(held, home);
  into.byte(TAG_PARTS);
  into.varint(held.id);
  into.byte(held.kind);
  into.byte(tag);
  scratch.clear();
  held.header(scratch);
  into.varint(scratch.length);
  into.raw(scratch.view());
}

/** Writes a small value into the record of its key, however many bytes that takes. */
export function encodeInline(value: ObjectValue, into: ByteWriter): void {
  const { tag, snapshot } = typeOf(value);
  into.byte(tag);
  snapshot.encode(value, into);
}

function wholeOf(value: ObjectValue, changes: Changes, id?: number): WholeParts {
  const form = typeOf(value).snapshot;
  return new WholeParts(changes, { value, encode: (into) => form.encode(value, into) }, id);
}

/** A value whose parts are loaded later. */
export class Reference {
  readonly id: number;
  readonly #kind: number;
  readonly #tag: number;
  readonly #header: Buffer;

  constructor(from: ByteReader) {
    this.id = from.varint();
    this.#kind = from.byte();
    this.#tag = from.byte();
    // Copied, because it outlives the record it came in.
    this.#header = Buffer.from(from.raw(from.varint()));
  }

  loader(context: LoadContext): ValueLoader {
    const form = formOf(this.#tag);
    if (this.#kind === KIND_WHOLE) return new WholeLoader(this.id, form, context);
    if (this.#kind !== form.kind) throw new Malformed(`a value of the unknown kind ${this.#kind}`);
    return form.load(this.id, new ByteReader(this.#header), context);
  }
}

class WholeLoader implements ValueLoader {
  readonly #id: number;
  readonly #form: ValueForm<ObjectValue>;
  readonly #context: LoadContext;
  #parts: WholeParts | null = null;

  constructor(id: number, form: ValueForm<ObjectValue>, context: LoadContext) {
    this.#id = id;
    this.#form = form;
    this.#context = context;
  }

  get parts(): ValueParts {
    if (this.#parts === null) throw new Malformed(`value ${this.#id} has no record`);
    return this.#parts;
  }

  part(part: number, from: ByteReader): boolean {
    if (part !== 0) return false;
    const value = this.#form.decode(from, this.#context);
    from.end();
    this.#parts = wholeOf(value, this.#context.changes, this.#id);
    return true;
  }

  finish(): Value {
    return (this.parts as WholeParts).value;
  }
}

/** Reads a value, or a reference to its parts. */
export function decodeValue(from: ByteReader, context: LoadContext): Value | Reference {
  const tag = from.byte();
  if (tag === TAG_TEXT) return from.text();
  if (tag === TAG_PARTS) return new Reference(from);
  if (tag !== TAG_INTEGER) return formOf(tag).decode(from, context);
  const value = parseInteger(from.text());
  if (value === undefined) throw new Malformed('an integer that is none');
  return value;
}

/** The key that had `value` no longer has it. */
export function noteLost(value: Value, changes: Changes): void {
  if (typeof value !== 'object') return;
  const parts = typeOf(value).snapshot.attached(value) ?? changes.whole(value);
  if (parts !== undefined) changes.died(parts);
}

function formOf(tag: number): ValueForm<ObjectValue> {
  const type = BY_TAG[tag];
  if (type === undefined) throw new Malformed(`a value of the unknown type ${tag}`);
  return type.snapshot;
}
