import { FIFTH_LEVEL } from '../base/feature-level.ts';
import { WHOLE } from '../commands/load/piece.ts';
import { NOTE_NAME } from '../commands/search/replication/notes.ts';
import type { StreamForm } from '../keyspace/rdb/decode-stream.ts';
import { Allowance, demand, Malformed } from '../keyspace/rdb/malformed.ts';
import { decodeModule } from '../keyspace/rdb/module.ts';
import * as rdb from '../keyspace/rdb/rdb-type.ts';
import { Reader } from '../keyspace/rdb/reader.ts';
import {
  decodedVersion,
  hasTemplates,
  isOfValkey,
  MISSING_VALUES,
  missingRdbType,
} from '../keyspace/rdb/versions.ts';
import { streamForm } from '../keyspace/stream/rdb.ts';
import { MAX_STRING_BYTES } from '../keyspace/string/value.ts';
import { typeOfModule } from '../keyspace/types/registry.ts';
import {
  type Layout,
  LZF,
  layoutOf,
  PAIRS,
  readLength,
  readModuleName,
  skipModuleItems,
  skipStreamEnd,
  skipString,
} from './framing.ts';
import { HashTemplates, isTemplateHash } from './hash-templates.ts';
import { skipMissingValue } from './missing-values.ts';
import {
  collectionParts,
  type Parts,
  STRING_PART_BYTES,
  skipElements,
  stringParts,
} from './parts.ts';
import {
  FileProblem,
  type Leniency,
  located,
  type Place,
  placeText,
  unsupported,
} from './problem.ts';
import { PRODUCERS_FIELD } from './producer-fields.ts';
import { FileCatalog, OTHER_SEARCH_DATA, REDISEARCH } from './search/file-catalog.ts';
import { type ByteSource, Window } from './window.ts';

const HEADER_BYTES = 9;
/** Earlier versions end without a checksum. */
const FIRST_WITH_CHECKSUM = 5;
const MAX_AUX_BYTES = 64;
const MIN_KEY_BYTES = 8;
const LENGTH_32 = 0x80;
/** Types count up from 0, and the records that are not keys count down from 255. */
const FIRST_OPCODE = 192;
const METADATA_CLASS_BYTES = 4;

/** Whether a file that begins with this text is an RDB file, or an AOF with such a preamble. */
export function isRdbHeader(start: string): boolean {
  return /^(REDIS|VALKEY)/.test(start);
}

/** Returns the version. That of Redis stays below Valkey's, so the number tells whose types it has. */
function readHeader(window: Window, file: string): number {
  const text = window.has(HEADER_BYTES) ? window.buffer.latin1Slice(0, HEADER_BYTES) : '';
  const [, redis, valkey] = /^(?:REDIS(\d{4})|VALKEY(\d{3}))$/.exec(text) ?? [];
  const version = Number(redis ?? valkey ?? 0);
  if (version === 0 || (valkey !== undefined && !isOfValkey(version)))
    throw new FileProblem(`${file}, offset 0: not an RDB file`);
  window.at = HEADER_BYTES;
  return valkey === undefined ? Math.min(version, rdb.RDB_VERSION_VALKEY_9 - 1) : version;
}

/**
 * Goes through an RDB file in bounded memory. After {@link next} its fields describe a record: a key, a
 * part of a large one, or a function library. It finds where they end; decoding them checks the rest.
 */
export class RdbReader {
  /** The RDB version of the records that this gives, which can be earlier than the file's. */
  readonly version: number;
  readonly window: Window;
  /** The record: its type, then a key and its value, or the code of a library. */
  bytes: Buffer;
  start = 0;
  end = 0;
  /** Its size when unpacked. */
  weight = 0;
  part: number = WHOLE;
  db = 0;
  /** How many keys the file announces for this database, as far as it has room for them. */
  announced: number | undefined = undefined;
  /** In ms since the epoch. */
  deadline: number | undefined = undefined;
  idleSeconds: number | undefined = undefined;
  frequency: number | undefined = undefined;
  /** In a file for a replica: the database that the stream behind it has selected. */
  streamDb = 0;
  /** When the file was made, in seconds since the epoch. Known after the first {@link next}, if at all. */
  time: number | null = null;
  /** Redis or Valkey has written it. Known by then too. */
  isFromRedis = false;
  /** Its search indexes. They precede the keys, so they are known by then too. */
  readonly catalog: FileCatalog;
  readonly #file: string;
  readonly #size: number;
  readonly #leniency: Leniency;
  readonly #fileVersion: number;
  readonly #templates: HashTemplates;
  /** Where the record began in the file. */
  #offset = 0;
  /** Length of its type and key, which are at the window's mark; 0: not read, or not there any more. */
  #headBytes = 0;
  /** The key, once the mark has left it. */
  #key: string | undefined = undefined;
  #parts: Parts | null = null;

  /** Throws a {@link FileProblem}, as does {@link next}. */
  constructor(source: ByteSource, leniency: Leniency) {
    this.#file = source.name;
    this.#size = source.size;
    this.#leniency = leniency;
    this.catalog = new FileCatalog(leniency);
    this.window = new Window(source);
    this.bytes = this.window.buffer;
    this.#templates = new HashTemplates(this.window);
    this.#fileVersion = readHeader(this.window, source.name);
    this.version = decodedVersion(this.#fileVersion);
  }

  get type(): number {
    return this.bytes[this.start] as number;
  }

  /** Whether the key, or the string that follows it in a whole record, is compressed. */
  get isCompressed(): boolean {
    const { bytes, start } = this;
    return (
      bytes[start + 1] === LZF || (this.part === WHOLE && bytes[start + this.#headBytes] === LZF)
    );
  }

  /** At a module's value, or at any of its parts: all that follows the key. */
  get moduleValue(): Buffer {
    const { buffer, mark, at } = this.window;
    return buffer.subarray(mark + this.#headBytes, at);
  }

  get place(): Place {
    return { file: this.#file, offset: this.#offset, key: this.#key ?? this.#keyAtMark() };
  }

  /** Moves to the next record. False at the end, where the checksum is verified. */
  next(): boolean {
    try {
      if (this.#parts !== null) return this.#nextPart(this.#parts);
      this.deadline = undefined;
      this.idleSeconds = undefined;
      this.frequency = undefined;
      this.part = WHOLE;
      for (;;) {
        const type = this.#begin();
        if (type === rdb.RDB_END) return this.#finish();
        if (type < FIRST_OPCODE ? this.#value(type) : this.#other(type)) return true;
      }
    } catch (error) {
      throw located(error, this.place);
    }
  }

  #begin(): number {
    const { window } = this;
    window.mark = window.at;
    this.#offset = window.offset;
    this.#headBytes = 0;
    this.#key = undefined;
    return window.byte();
  }

  #finish(): false {
    const { window } = this;
    const { low, high } = window.endChecksum();
    if (this.version < FIRST_WITH_CHECKSUM) return false;
    const at = window.take(8);
    const stated = { low: window.buffer.readInt32LE(at), high: window.buffer.readInt32LE(at + 4) };
    // With `rdbchecksum no` it is zero.
    if (stated.low === 0 && stated.high === 0) return false;
    if (stated.low === low && stated.high === high) return false;
    const place = placeText({ file: this.#file, offset: this.#offset + 1 });
    throw new FileProblem(`${place}: the file is damaged: its checksum does not match`);
  }

  /** What is not a key. Returns whether it is a record. */
  #other(type: number): boolean {
    const { window } = this;
    switch (type) {
      case rdb.RDB_FUNCTION:
        return this.#whole(skipString(window));
      case rdb.RDB_DATABASE:
        this.db = readLength(window);
        this.announced = undefined;
        break;
      case rdb.RDB_DEADLINE:
      case rdb.RDB_DEADLINE_SECONDS:
        this.deadline = this.#readDeadline(type);
        break;
      case rdb.RDB_IDLE:
        this.idleSeconds = Math.min(readLength(window), 2 ** 32 - 1);
        break;
      case rdb.RDB_FREQUENCY:
        this.frequency = window.byte();
        break;
      case rdb.RDB_AUX:
        this.#aux();
        break;
      case rdb.RDB_SIZES:
        this.announced = Math.min(readLength(window), Math.floor(this.#size / MIN_KEY_BYTES));
        readLength(window);
        break;
      case rdb.RDB_SLOT_INFO:
        for (let left = 3; left > 0; left--) readLength(window);
        break;
      case rdb.RDB_MODULE_DATA:
        this.#moduleData();
        break;
      default:
        demand(
          type !== rdb.RDB_FUNCTION_EARLY,
          'a function library of a release candidate of Redis 7.0',
        );
        this.#otherOfRedis(type);
    }
    return false;
  }

  /** The records that Redis has added since Valkey left it. Valkey uses their numbers for others. */
  #otherOfRedis(type: number): void {
    const { window } = this;
    const version = isOfValkey(this.#fileVersion) ? 0 : this.#fileVersion;
    if (type === rdb.RDB_TEMPLATE && hasTemplates(version)) this.#templates.define();
    else if (type === rdb.RDB_NO_EVICTION && version > rdb.RDB_VERSION_8_10)
      this.#warn("left out the next key's protection from eviction");
    else if (type === rdb.RDB_KEY_METADATA && version > rdb.RDB_VERSION_7_4) {
      for (let left = readLength(window); left > 0; left--) {
        window.take(METADATA_CLASS_BYTES);
        skipModuleItems(window);
      }
      this.#warn('left out data that a module keeps with the next key');
    } else throw this.#unknown(type);
  }

  /** Nobody can tell where such a record ends, so it cannot be skipped. */
  #unknown(type: number): Malformed {
    const remedy =
      this.#fileVersion === this.version
        ? ''
        : ` of RDB version ${this.#fileVersion}. Upgrade balsa, or remove that data from the source`;
    return new Malformed(`the unknown record type ${type}${remedy}`);
  }

  #aux(): void {
    const { window } = this;
    const nameBytes = skipString(window);
    const isShort = nameBytes + skipString(window) < MAX_AUX_BYTES;
    const reader = new Reader(window.buffer, window.mark + 1, window.at, new Allowance());
    const name = nameBytes < MAX_AUX_BYTES ? reader.text() : '';
    if (name === NOTE_NAME) this.catalog.takeNote(reader.text(), this.place);
    if (name === PRODUCERS_FIELD) this.#leniency.onProducers?.(this.db, reader.text());
    if (name === NOTE_NAME || name === PRODUCERS_FIELD || !isShort) return;
    const number = Math.max(0, Number.parseInt(reader.text(), 10) || 0);
    if (name === 'repl-stream-db') this.streamDb = number;
    else if (name === 'ctime') this.time = number;
    else if (name === 'redis-ver' || name === 'valkey-ver') this.isFromRedis = true;
  }

  #readDeadline(type: number): number | undefined {
    const { window } = this;
    const at = window.take(type === rdb.RDB_DEADLINE ? 8 : 4);
    if (type !== rdb.RDB_DEADLINE) return window.buffer.readInt32LE(at) * 1000;
    const deadline = Number(window.buffer.readBigInt64LE(at));
    if (deadline === -1) return undefined;
    return Math.max(0, Math.min(deadline, Number.MAX_SAFE_INTEGER));
  }

  /** Returns false if the key is left out. */
  #value(type: number): boolean {
    const { window, version } = this;
    const keyWeight = skipString(window);
    this.#headBytes = window.at - window.mark;
    if (type === rdb.RDB_STRING) return this.#string(keyWeight);
    const form = streamForm(type, version);
    const layout = form === undefined ? layoutOf(type, version) : PAIRS;
    if (layout !== undefined) return this.#collection(layout, form, keyWeight);
    if (isTemplateHash(type) && hasTemplates(this.#fileVersion))
      return this.#cut(this.#templates.hash(this.#takeHead(0)));
    this.#key = this.#keyAtMark();
    demand(type !== rdb.RDB_MODULE_EARLY, 'a module value of a release candidate of Redis 4.0');
    if (type === rdb.RDB_MODULE) return this.#moduleValue(keyWeight);
    const missing = missingRdbType(type, this.#fileVersion);
    if (missing === undefined) throw this.#unknown(type);
    this.#unsupported(missing, MISSING_VALUES[missing]);
    skipMissingValue(window, type);
    return this.#leaveOut();
  }

  #unsupported(type: string, what: string): void {
    unsupported(this.#leniency, this.place, what, '', { db: this.db, name: this.#key ?? '', type });
  }

  #moduleValue(keyWeight: number): boolean {
    const { window } = this;
    const name = readModuleName(window);
    if (typeOfModule(name) === undefined) {
      this.#unsupported(name, `a value of the module type ${name}`);
      skipModuleItems(window);
      return this.#leaveOut();
    }
    const weight = skipModuleItems(window, true);
    const { length } = this.moduleValue;
    demand(length <= MAX_STRING_BYTES, `a value of the module type ${name} of more than 512 MB`);
    return length > STRING_PART_BYTES
      ? this.#cutBytes(this.moduleValue)
      : this.#whole(keyWeight + weight);
  }

  /** A search module that has nothing to keep may write a record without strings. */
  #moduleData(): void {
    const { window, catalog, place } = this;
    const name = readModuleName(window);
    const hasNames = skipModuleItems(window, name === REDISEARCH) > 0;
    const what = OTHER_SEARCH_DATA.get(name);
    if (name === REDISEARCH) {
      const record = new Reader(window.buffer, window.mark + 1, window.at, new Allowance());
      if (hasNames) catalog.takeRediSearch(decodeModule(record), place);
    } else if (what === undefined)
      this.#warn(`left out data that the module ${name} keeps beside the keys`);
    else if (hasNames) catalog.refuse(place, what);
  }

  #string(keyWeight: number): boolean {
    const { window } = this;
    window.need(1);
    const form = window.buffer[window.at] as number;
    if (form === LENGTH_32 || form === LENGTH_32 + 1) {
      const length = readLength(window);
      demand(length <= MAX_STRING_BYTES, 'a string of more than 512 MB');
      if (length > STRING_PART_BYTES) return this.#longString(length);
      window.take(length);
      return this.#whole(keyWeight + length);
    }
    const length = skipString(window);
    if (form !== LZF || length <= STRING_PART_BYTES) return this.#whole(keyWeight + length);
    const start = window.mark + this.#headBytes;
    return this.#cutBytes(new Reader(window.buffer, start, window.at, new Allowance()).bytes());
  }

  #cutBytes(bytes: Buffer): true {
    let rest = bytes;
    return this.#cut(
      stringParts(this.#takeHead(0), bytes.length, (count) => {
        const part = rest.subarray(0, count);
        rest = rest.subarray(count);
        return part;
      }),
    );
  }

  #longString(length: number): boolean {
    const { window } = this;
    return this.#cut(
      stringParts(this.#takeHead(0), length, (count) => {
        window.mark = window.at;
        const at = window.take(count);
        return window.buffer.subarray(at, at + count);
      }),
    );
  }

  #collection({ prefix, element }: Layout, form: StreamForm | undefined, weight: number): boolean {
    const { window } = this;
    window.take(prefix);
    if (element === null) return this.#whole(weight + skipString(window));
    const count = readLength(window);
    if (count === 0 && form === undefined) {
      this.#warn('left out an empty collection');
      return this.#leaveOut();
    }
    const elementsAt = window.at - window.mark;
    const first = skipElements(window, element, count);
    const skipEnd = form === undefined ? null : () => this.#skipStreamEnd(form);
    if (first.count === count) {
      skipEnd?.();
      return this.#whole(weight + first.weight);
    }
    const head = this.#takeHead(prefix);
    window.mark += elementsAt;
    return this.#cut(collectionParts(window, { head, count, element, skipEnd }, first));
  }

  #skipStreamEnd(form: StreamForm): void {
    const changes = skipStreamEnd(this.window, form);
    const { level = FIFTH_LEVEL } = this.#leniency;
    if (level < FIFTH_LEVEL) for (const change of changes) this.#warn(change);
  }

  #whole(weight: number): true {
    const { buffer, mark, at } = this.window;
    this.bytes = buffer;
    this.start = mark;
    this.end = at;
    this.weight = weight;
    return true;
  }

  #leaveOut(): false {
    this.deadline = undefined;
    this.idleSeconds = undefined;
    this.frequency = undefined;
    return false;
  }

  /** A copy of the type, the key and `more` bytes, before the mark leaves them. */
  #takeHead(more: number): Buffer {
    const { buffer, mark } = this.window;
    this.#key = this.#keyAtMark();
    return Buffer.from(buffer.subarray(mark, mark + this.#headBytes + more));
  }

  #cut(parts: Parts): true {
    this.#parts = parts;
    return this.#nextPart(parts);
  }

  #nextPart(parts: Parts): true {
    const { done, value } = parts.next();
    if (done === true) this.#parts = null;
    this.bytes = value.bytes;
    this.start = 0;
    this.end = value.bytes.length;
    this.weight = value.weight;
    this.part = value.part;
    return true;
  }

  #keyAtMark(): string | undefined {
    if (this.#headBytes === 0) return undefined;
    const { buffer, mark } = this.window;
    try {
      return new Reader(buffer, mark + 1, mark + this.#headBytes, new Allowance()).text();
    } catch (error) {
      if (!(error instanceof Malformed)) throw error;
      this.#headBytes = 0;
      return undefined;
    }
  }

  #warn(text: string): void {
    this.#leniency.warn(`${placeText(this.place)}: ${text}`);
  }
}
