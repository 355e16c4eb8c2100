import type { FeatureLevel } from '../../base/feature-level.ts';
import type { Database } from '../database.ts';
import type { DataLimits } from '../limits.ts';
import { ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import { ByteWriter } from '../snapshot/byte-writer.ts';
import { lengthOf } from '../string/value.ts';
import { BY_PATCH_TYPE, TYPES, typeOf } from '../types/registry.ts';
import { isString, sizeOf, type Value } from '../value.ts';
import { PatchWriter, type Sender } from './patch.ts';
import { PlainStringSender, patchPlainString } from './string.ts';

const LARGE_BYTES: number = 256 * 1024;

/** The first two bytes of a patch: see FORMAT.md. These numbers are in logs forever. */
const PLAIN_STRING = 1;
const CONTINUES = 0;
const REPLACES = 1;

const scratch: ByteWriter = new ByteWriter();

/** A copy of a value that may change while it is made. A value has one copy at a time. */
export interface ValueCopy {
  readonly value: Value;
  /**
   * The next patch, of about `maxBytes` at most or one element; null if the patches so far give the
   * value as it is now. Patches of small elements are shorter, so that they take no longer to apply.
   * `shift` is added to the times in it.
   */
  next(maxBytes: number, shift?: number): Buffer | null;
  /** Estimate of what is still to send, counted like `maxBytes`. */
  readonly backlog: number;
  close(): void;
}

export interface PatchContext {
  /** The keyspace's clock. */
  readonly now: number;
  readonly limits: DataLimits;
  readonly level: FeatureLevel;
}

function bytesOf(value: Value): number {
  return isString(value) ? lengthOf(value) : value.memory();
}

/** Whether a value should be copied in parts. */
export function isLarge(value: Value): boolean {
  return bytesOf(value) > LARGE_BYTES;
}

export function copyInParts(value: Value): ValueCopy {
  return new PartialCopy(value);
}

/** One pass over a value, with the changes that follow. */
interface Pass {
  readonly type: number;
  readonly sender: Sender;
}

function passOver(value: Value): Pass {
  if (typeof value !== 'object')
    return { type: PLAIN_STRING, sender: new PlainStringSender(value) };
  const { transfer } = typeOf(value);
  return { type: transfer.patchType, sender: transfer.sender(value) };
}

class PartialCopy implements ValueCopy {
  readonly value: Value;
  #pass: Pass | undefined = undefined;

  constructor(value: Value) {
    this.value = value;
  }

  get backlog(): number {
    const sender = this.#pass?.sender;
    return sender?.isValid === true ? sender.backlog : Math.max(1, bytesOf(this.value));
  }

  next(maxBytes: number, shift = 0): Buffer | null {
    if (this.#pass?.sender.isValid === false) this.close();
    const isFirst = this.#pass === undefined;
    this.#pass ??= passOver(this.value);
    scratch.clear();
    scratch.byte(this.#pass.type);
    scratch.byte(isFirst ? REPLACES : CONTINUES);
    const writer = new PatchWriter(scratch, maxBytes, shift);
    this.#pass.sender.write(writer);
    const patch = isFirst || !writer.isEmpty ? Buffer.from(scratch.view()) : null;
    scratch.clear();
    return patch;
  }

  close(): void {
    this.#pass?.sender.close();
    this.#pass = undefined;
  }
}

/**
 * Applies a patch to a key. Returns false if it is malformed or does not fit the key's value; that may
 * then have a part of it. Any patch may remove the key's deadline, so set that after the last one.
 */
export function applyPatch(
  db: Database,
  key: string,
  patch: Buffer,
  context: PatchContext,
): boolean {
  const [patchType = 0, mode] = patch;
  const type = patchType === PLAIN_STRING ? TYPES.string : BY_PATCH_TYPE[patchType];
  if (type === undefined || type.level > context.level) return false;
  if (mode !== REPLACES && mode !== CONTINUES) return false;
  const old = mode === REPLACES ? undefined : db.lookupWrite(key);
  // Other types lose their key while the target has none of their elements.
  if (mode === CONTINUES && old === undefined && type.mayBeEmpty) return false;
  const patcher = patchType === PLAIN_STRING ? patchPlainString : type.transfer.patch;
  const target = { hash: db.hash, now: context.now, limits: context.limits, level: context.level };
  try {
    store(db, key, patcher(old, new ByteReader(patch, 2), target), old);
    return true;
  } catch (error) {
    if (!(error instanceof Malformed)) throw error;
    if (old !== undefined) store(db, key, old, old);
    return false;
  }
}

function store(db: Database, key: string, value: Value, old: Value | undefined): void {
  if (!typeOf(value).mayBeEmpty && sizeOf(value) === 0) db.delete(key);
  else if (value === old) db.touch(key);
  else db.set(key, value);
}
