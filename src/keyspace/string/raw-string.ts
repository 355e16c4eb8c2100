import { assert } from '../../base/assert.ts';
import type { DigestSink } from '../collection.ts';
import type { BytesListener } from '../transfer/listeners.ts';
import { trackByCopy, type UndoLog } from '../undo/undoable.ts';

/** Snapshots that hold the string by ranges of bytes are told of changes in advance. */
export interface RawStringWatch {
  /** A snapshot being written still needs some of the bytes. */
  readonly hasPending: boolean;
  beforeBytes(start: number, end: number): void;
}

/** Those who are told of changes for a while. One object, so that other strings pay for one field. */
interface Followers {
  readonly undo: UndoLog | undefined;
  readonly listener: BytesListener | undefined;
}

/** Texts up to this length stay JS strings when edited: rebuilding them is cheaper than a Buffer. */
const TEXT_CHARS = 1024;
/** Spare room after a string that grows: half as much again up to this, then an eighth. */
const SPARE_BYTES: number = 1024 * 1024;
/** A string takes over no longer content than this, because the copy holds up all clients. */
const MAX_TAKEN_BYTES: number = 4 * 1024 * 1024;
/** Nor content that leaves more than this part of its memory unused. */
const MAX_UNUSED_PART: number = 1 / 8;

/**
 * A string that is large or was edited (APPEND, SETRANGE, SETBIT): `raw` in OBJECT ENCODING. Small
 * ones are kept as text, others as bytes outside V8's heap with room to grow, so that an edit costs
 * only what it changes.
 *
 * Replies may refer to the bytes until they have left the socket. So an edit of shared bytes copies
 * them first, once; appending never needs to, as it writes after the shared ones.
 */
export class RawString {
  #text: string;
  /** The content, unless undefined: then it is `#text`. Its length is the capacity. */
  #bytes: Buffer | undefined;
  #length: number;
  #shared = false;
  /** The bytes are shared with a reply, and not only with the entry that brought them. */
  #isInReply = false;
  #followers: Followers | undefined = undefined;
  /**
   * A number derived from the content at some cost, cached by the code that needs it; undefined
   * after every change. Not part of the value.
   */
  memo: number | undefined = undefined;
  /** Set once a snapshot holds the string in parts. */
  parts: RawStringWatch | undefined = undefined;

  private constructor(text: string, bytes: Buffer | undefined, length: number) {
    this.#text = text;
    this.#bytes = bytes;
    this.#length = length;
  }

  /** Keeps `text`, or a copy of it as bytes if it is long. */
  static ofText(text: string): RawString {
    if (text.length <= TEXT_CHARS) return new RawString(text, undefined, text.length);
    return new RawString('', Buffer.from(text, 'latin1'), text.length);
  }

  /** Takes over `bytes`, or keeps them as text if they are few. The caller must not touch them again. */
  static ofBytes(bytes: Buffer): RawString {
    if (bytes.length <= TEXT_CHARS) return RawString.ofText(bytes.latin1Slice());
    return RawString.ofBuffer(bytes);
  }

  /** Takes over `bytes`, however few. The caller may still fill them, but must not touch them later. */
  static ofBuffer(bytes: Buffer): RawString {
    return new RawString('', bytes, bytes.length);
  }

  /** Refers to `bytes`, which others may read too, and never change. The first edit copies them. */
  static ofShared(bytes: Buffer): RawString {
    const value = RawString.ofBuffer(bytes);
    value.#shared = true;
    return value;
  }

  /** `length` zeros, with room to grow. They take no memory until they are written. */
  static ofZeros(length: number): RawString {
    return new RawString('', Buffer.alloc(length + spareFor(length)), length);
  }

  /** Set while the string is copied to another group. */
  get listener(): BytesListener | undefined {
    return this.#followers?.listener;
  }

  set listener(listener: BytesListener | undefined) {
    this.#followers = followersOf(this.#followers?.undo, listener);
  }

  get length(): number {
    return this.#length;
  }

  encoding(): string {
    return 'raw';
  }

  text(): string {
    return this.#bytes === undefined ? this.#text : this.#bytes.latin1Slice(0, this.#length);
  }

  /** The content as a bulk reply. Bytes returned here never change. */
  share(): string | Uint8Array {
    return this.slice(0, this.#length);
  }

  /** Bytes `start` to `end` (exclusive, both within the length) as a bulk reply. */
  slice(start: number, end: number): string | Uint8Array {
    if (this.#bytes === undefined) return this.#text.slice(start, end);
    if (end - start <= TEXT_CHARS) return this.#bytes.latin1Slice(start, end);
    // A small part must not keep the whole in memory, nor force the next edit to copy it.
    if ((end - start) * 2 < this.#length) return Buffer.from(this.#bytes.subarray(start, end));
    this.#shared = true;
    this.#isInReply = true;
    return this.#bytes.subarray(start, end);
  }

  copy(): RawString {
    if (this.#bytes === undefined) return new RawString(this.#text, undefined, this.#length);
    const copy = Buffer.allocUnsafeSlow(this.#length);
    this.#bytes.copy(copy, 0, 0, this.#length);
    return new RawString('', copy, this.#length);
  }

  /** See `Undoable`. */
  track(log: UndoLog): () => RawString {
    if (this.#length <= TEXT_CHARS) return trackByCopy(log, this.copy(), this.#length);
    this.#followers = followersOf(log, this.listener);
    return () => this;
  }

  untrack(): void {
    this.#followers = followersOf(undefined, this.listener);
  }

  feed(sink: DigestSink): void {
    if (this.#bytes === undefined) sink.text(this.#text);
    else sink.bytes(this.#bytes.subarray(0, this.#length));
  }

  byteAt(i: number): number {
    assert(i >= 0 && i < this.#length, 'a byte is read inside its string');
    if (this.#bytes === undefined) return this.#text.charCodeAt(i);
    return this.#bytes[i] as number;
  }

  /**
   * All bytes as they are now, to be read before anything else happens: they belong to the value
   * and change with it.
   */
  view(): Buffer {
    if (this.#bytes === undefined) return Buffer.from(this.#text, 'latin1');
    return this.#bytes.subarray(0, this.#length);
  }

  /** Changes one byte; a gap before it is filled with zeros. */
  setByte(i: number, byte: number): void {
    this.memo = undefined;
    if (i < this.#length && this.#bytes !== undefined && !this.#shared) {
      this.#beforeBytes(i, i + 1);
      this.#bytes[i] = byte;
    } else {
      this.write(i, String.fromCharCode(byte));
    }
  }

  /** Copies the bytes to the start of `target`, which must have room for them. */
  copyTo(target: Buffer): void {
    if (this.#bytes === undefined) target.latin1Write(this.#text, 0, this.#length);
    else this.#bytes.copy(target, 0, 0, this.#length);
  }

  /** Replaces the whole content with a copy of the first `length` bytes of `source`. */
  replace(source: Buffer, length: number): void {
    this.memo = undefined;
    this.#beforeBytes(0, Math.max(length, this.#length));
    if (length > TEXT_CHARS) {
      source.copy(this.#room(length, 0), 0, 0, length);
    } else {
      this.#text = source.latin1Slice(0, length);
      this.#bytes = undefined;
      this.#shared = false;
      this.#isInReply = false;
    }
    this.#length = length;
  }

  /**
   * Copies the content of a string that is to replace this one, if that saves keeping new memory. Returns
   * whether it did. V8 frees a short-lived buffer cheaply, but collects its whole heap for every 64 MB of
   * buffers that stay.
   */
  takeContent(source: RawString): boolean {
    const { length } = source;
    const capacity = this.#bytes?.length ?? 0;
    const fits = length <= capacity && length >= capacity * (1 - MAX_UNUSED_PART);
    // A string that is read between two writes would need new memory for each of them.
    if (!fits || length > MAX_TAKEN_BYTES || this.#isInReply) return false;
    if (this.#followers !== undefined) return false;
    this.replace(source.view(), length);
    return true;
  }

  /**
   * `length` bytes for reuse, from a value no longer needed; undefined if replies, a snapshot, a copy
   * or a rollback may refer to them, or if they are too few or far too many. Their content is arbitrary.
   */
  recycle(length: number): Buffer | undefined {
    const bytes = this.#bytes;
    if (bytes === undefined || this.#shared || this.parts?.hasPending === true) return undefined;
    if (this.#followers !== undefined || bytes.length < length || bytes.length > 2 * length)
      return undefined;
    this.#bytes = undefined;
    this.#length = 0;
    return bytes.subarray(0, length);
  }

  append(tail: string | Uint8Array): void {
    this.write(this.#length, tail);
  }

  /** Writes `part` at byte `offset`; a gap before it is filled with zeros. */
  write(offset: number, part: string | Uint8Array): void {
    this.memo = undefined;
    const end = offset + part.length;
    const length = Math.max(end, this.#length);
    this.#beforeBytes(Math.min(offset, this.#length), end);
    if (this.#bytes === undefined && length <= TEXT_CHARS && typeof part === 'string') {
      this.#text = spliceText(this.#text, offset, part);
    } else {
      const bytes = this.#room(length, offset);
      if (typeof part === 'string') bytes.latin1Write(part, offset, part.length);
      else bytes.set(part, offset);
    }
    this.#length = length;
  }

  /** Cuts the string, or fills it with zeros, to this length. */
  resize(length: number): void {
    if (length === this.#length) return;
    if (length < this.#length) this.#beforeBytes(length, this.#length);
    // Also before a cut: it gives up shared bytes, which a later append would overwrite.
    this.write(length, '');
    this.#text = this.#text.slice(0, length);
    this.#length = length;
  }

  /** Bytes `start` to `end` - 1 are about to be changed, added or removed. */
  #beforeBytes(start: number, end: number): void {
    this.parts?.beforeBytes(start, end);
    if (this.#followers === undefined) return;
    const { undo, listener } = this.#followers;
    listener?.beforeBytes(start, end);
    if (undo !== undefined) this.#record(undo, start, Math.min(end, this.#length));
  }

  #record(log: UndoLog, start: number, end: number): void {
    const length = this.#length;
    const old =
      end - start <= TEXT_CHARS
        ? this.slice(start, end)
        : Buffer.from(this.view().subarray(start, end));
    log.record(old.length, () => {
      this.write(start, old);
      this.#text = this.#text.slice(0, length);
      this.#length = length;
    });
  }

  /** A buffer for `length` bytes that may be changed from `offset` on, with zeros up to there. */
  #room(length: number, offset: number): Buffer {
    const old = this.#bytes;
    const behindShared = !this.#shared || offset >= this.#length;
    if (old !== undefined && old.length >= length && behindShared) {
      if (offset > this.#length) old.fill(0, this.#length, offset);
      return old;
    }
    const spare = length > this.#length ? spareFor(length) : 0;
    const capacity = length + spare;
    // Zeroed pages take no memory until they are touched, and gaps may be wide.
    const gap = offset > this.#length;
    const bytes = gap ? Buffer.alloc(capacity) : Buffer.allocUnsafeSlow(capacity);
    if (old === undefined) bytes.latin1Write(this.#text, 0, this.#length);
    else old.copy(bytes, 0, 0, this.#length);
    this.#bytes = bytes;
    this.#text = '';
    this.#shared = false;
    this.#isInReply = false;
    return bytes;
  }
}

function followersOf(
  undo: UndoLog | undefined,
  listener: BytesListener | undefined,
): Followers | undefined {
  return undo === undefined && listener === undefined ? undefined : { undo, listener };
}

function spareFor(length: number): number {
  return Math.min(length >>> 1, Math.max(SPARE_BYTES, length >>> 3));
}

const scratch: Buffer = Buffer.alloc(TEXT_CHARS);

/**
 * Goes through bytes because V8 keeps concatenated strings as a tree of their parts, which after
 * many small appends takes many times the memory of the text.
 */
function spliceText(text: string, offset: number, part: string): string {
  const end = offset + part.length;
  scratch.latin1Write(text, 0, text.length);
  if (offset > text.length) scratch.fill(0, text.length, offset);
  scratch.latin1Write(part, offset, part.length);
  return scratch.latin1Slice(0, Math.max(end, text.length));
}
