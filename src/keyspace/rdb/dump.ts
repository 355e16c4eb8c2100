import { MAX_STRING_BYTES } from '../string/value.ts';
import { typeOf } from '../types/registry.ts';
import type { Value } from '../value.ts';
import type { RdbForm } from './codec.ts';
import { crc64 } from './crc64.ts';
import { decodeValue } from './decode.ts';
import { decodeTemplateHash, hasOwnTemplate } from './decode-template.ts';
import { Allowance, demand, Malformed } from './malformed.ts';
import { RDB_MODULE, RDB_MODULE_EARLY, RDB_VERSION_8_8, RDB_VERSION_VALKEY_9 } from './rdb-type.ts';
import type { RdbValue } from './rdb-value.ts';
import { Reader } from './reader.ts';
import { decodedVersion, hasTemplates } from './versions.ts';
import { Measurer, Writer } from './writer.ts';

/** Two bytes of version and eight of checksum, little-endian. */
const FOOTER_BYTES = 10;
const CHECKSUM_BYTES = 8;

/** The length of {@link dumpValue}, found without taking its memory. */
export function dumpLength(value: Value, form: RdbForm = 'oldest'): number {
  const measurer = new Measurer();
  typeOf(value).rdb.dump(value, measurer, form);
  return measurer.size + FOOTER_BYTES;
}

/**
 * `value` as DUMP returns it; undefined if it would be too long for any command that could restore
 * it, or if `admits` refuses its length. Memory is taken only after that.
 */
export function dumpValue(
  value: Value,
  form: RdbForm = 'oldest',
  admits: (length: number) => boolean = () => true,
): Buffer | undefined {
  const length = dumpLength(value, form);
  if (length > MAX_STRING_BYTES || !admits(length)) return undefined;
  const writer = new Writer(length, length);
  writer.uint16(typeOf(value).rdb.dump(value, writer, form));
  const { low, high } = crc64(writer.written(), 0, writer.size);
  writer.uint32(low);
  writer.uint32(high);
  return writer.written();
}

/** The RDB version in the footer; undefined if the payload is too short to have one. */
export function versionOf(payload: Buffer): number | undefined {
  const footer = payload.length - FOOTER_BYTES;
  return footer < 0 ? undefined : payload.readUInt16LE(footer);
}

export function holdsModuleValue([type]: Buffer): boolean {
  return type === RDB_MODULE || type === RDB_MODULE_EARLY;
}

/** Whether the checksum is correct, or is zero: then the sender has computed none. */
export function isIntact(payload: Buffer): boolean {
  if (versionOf(payload) === undefined) return false;
  return payload.readBigUInt64LE(payload.length - CHECKSUM_BYTES) === 0n || hasChecksum(payload);
}

/** What feature levels up to 4 ask of a payload: a version that they know, and a correct checksum. */
export function hasGoodFooter(payload: Buffer): boolean {
  const version = versionOf(payload);
  if (version === undefined) return false;
  return (version <= RDB_VERSION_8_8 || version === RDB_VERSION_VALKEY_9) && hasChecksum(payload);
}

function hasChecksum(payload: Buffer): boolean {
  const end = payload.length - CHECKSUM_BYTES;
  const { low, high } = crc64(payload, 0, end);
  return payload.readInt32LE(end) === low && payload.readInt32LE(end + 4) === high;
}

/**
 * The content of an intact payload; undefined if it is malformed. Errors that
 * `allowance` throws pass through.
 */
export function readDump(
  payload: Buffer,
  allowance: Allowance = new Allowance(),
): RdbValue | undefined {
  const reader = new Reader(payload, 0, payload.length - FOOTER_BYTES, allowance);
  try {
    const [type, version = 0] = [reader.byte(), versionOf(payload)];
    const value =
      hasTemplates(version) && hasOwnTemplate(type)
        ? decodeTemplateHash(type, reader)
        : decodeValue(type, reader, decodedVersion(version));
    demand(reader.remaining === 0, 'more than a value');
    return value;
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}
