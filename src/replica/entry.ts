import { Packr, Unpackr } from 'msgpackr/index-no-eval';
import { BUFFER_METHODS } from '../base/bytes.ts';
import type { FeatureLevel } from '../base/feature-level.ts';
import { asLogIndex, asNodeId, type LogIndex } from '../base/ids.ts';
import type { Configuration, ConfigurationChange, Member } from '../raft/configuration.ts';
import { randomDigits } from '../world/random-digits.ts';
import type { Random } from '../world/world.ts';

/** Kinds of log records. These numbers are on disk: never change them. */
export const ENTRY_NOOP = 1;
export const ENTRY_CONFIGURATION = 2;
export const ENTRY_COMMAND = 3;
export const ENTRY_TIME = 4;
/**
 * Ends a blocked command. After the time: the index of its entry (float64), then a byte for how it
 * ends.
 */
export const ENTRY_UNBLOCK = 5;
/**
 * Raises the feature level for all later entries. After the time: the body of a no-op, whose place it
 * takes as a cluster's first entry, then the level (u32).
 */
export const ENTRY_LEVEL = 6;
/**
 * From level 4 on: the time jumps forward, and this entry has the new time. After it: the sum of all such
 * jumps in ms (float64).
 */
export const ENTRY_ADVANCE = 7;
const NONCE_BYTES = 8;
const LEVEL_BYTES = 4;
const UNBLOCK_BYTES = 9;
const LIMIT_BYTES = 8;

/**
 * Every payload begins with the log's time in ms (float64, little endian): when the entry happens,
 * on all nodes.
 */
export const TIME_BYTES = 8;

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false });

export function readTime(buffer: Buffer, payload: number): number {
  return BUFFER_METHODS.readDoubleLE.call(buffer, payload);
}

/**
 * The body of an {@link ENTRY_NOOP}: how many bytes an entry may add from now on, a float64.
 * Entries of earlier versions have none.
 */
export function packLimit(bytes: number): Buffer {
  const body = Buffer.alloc(LIMIT_BYTES);
  body.writeDoubleLE(bytes, 0);
  return body;
}

export function unpackLimit(body: Buffer): number | undefined {
  return body.length < LIMIT_BYTES ? undefined : body.readDoubleLE(0);
}

export function packLevel(level: FeatureLevel, limit: number): Buffer {
  const body = Buffer.concat([packLimit(limit)], LIMIT_BYTES + LEVEL_BYTES);
  body.writeUInt32LE(level, LIMIT_BYTES);
  return body;
}

export function unpackLevel(body: Buffer): FeatureLevel {
  return body.readUInt32LE(LIMIT_BYTES);
}

/**
 * A leader ends the body of an {@link ENTRY_NOOP} or an {@link ENTRY_LEVEL} with random bytes. They
 * count from level 5 on, and earlier releases ignore them.
 */
export function withNonce(body: Buffer, random: Random): Buffer {
  return Buffer.concat([body, Buffer.from(randomDigits(random, NONCE_BYTES / 4), 'hex')]);
}

export function unpackNonce(body: Buffer): Buffer {
  return body.subarray(-NONCE_BYTES);
}

export function packTimeOffset(offset: number): Buffer {
  const body = Buffer.alloc(TIME_BYTES);
  body.writeDoubleLE(offset, 0);
  return body;
}

export function unpackTimeOffset(body: Buffer): number {
  return body.readDoubleLE(0);
}

/** How a blocked command ends early: like a timeout, with an error, or (level 2) to be sent again. */
export type UnblockHow = 'timeout' | 'error' | 'interrupted';
/** Indexed by their byte. */
const UNBLOCK_HOWS: readonly UnblockHow[] = ['timeout', 'error', 'interrupted'];

export function packUnblock(id: LogIndex, how: UnblockHow): Buffer {
  const bytes = Buffer.alloc(UNBLOCK_BYTES);
  bytes.writeDoubleLE(id, 0);
  bytes[UNBLOCK_BYTES - 1] = UNBLOCK_HOWS.indexOf(how);
  return bytes;
}

export function unpackUnblock(bytes: Buffer): { readonly id: LogIndex; readonly how: UnblockHow } {
  if (bytes.length !== UNBLOCK_BYTES) throw new Error('Malformed unblock entry');
  const how = UNBLOCK_HOWS[bytes[UNBLOCK_BYTES - 1] ?? 0] ?? 'timeout';
  return { id: asLogIndex(bytes.readDoubleLE(0)), how };
}

/** The body of an {@link ENTRY_CONFIGURATION}, which follows the time. */
export function packConfiguration(configuration: Configuration): Buffer {
  const change = configuration.change;
  return packr.pack([
    change === null ? null : packChange(change),
    configuration.members.map(packMember),
    configuration.databases ?? null,
  ]);
}

/** A witness (level 2) and a reader (level 4) have a fifth field. */
function packMember(member: Member): (string | number | boolean)[] {
  const fields = [member.id, member.host, member.port, member.voting];
  if (member.isWitness === true) fields.push(member.isHosted === true ? 'hosted' : 'witness');
  else if (member.isReader === true) fields.push('reader');
  return fields;
}

function packChange(change: ConfigurationChange): (string | number)[] {
  if (change.kind === 'bootstrap' && change.importer !== undefined) {
    return [change.kind, change.id, change.importer];
  }
  return change.kind === 'replace'
    ? [change.kind, change.id, change.gone]
    : [change.kind, change.id];
}

/** Throws on anything not written by {@link packConfiguration}. */
export function unpackConfiguration(bytes: Uint8Array): Configuration {
  const value: unknown = unpackr.unpack(bytes);
  if (!Array.isArray(value) || !Array.isArray(value[1])) throw malformed(value);
  const change: unknown = value[0];
  const databases: unknown = value[2];
  return {
    change: change === null ? null : unpackChange(change),
    members: value[1].map(unpackMember),
    ...(typeof databases === 'number' ? { databases } : {}),
  };
}

function unpackChange(value: unknown): ConfigurationChange {
  if (!Array.isArray(value) || typeof value[1] !== 'number') throw malformed(value);
  const id = asNodeId(value[1]);
  const kind: unknown = value[0];
  switch (kind) {
    case 'bootstrap':
      return typeof value[2] === 'number'
        ? { kind, id, importer: asNodeId(value[2]) }
        : { kind, id };
    case 'add-learner':
    case 'promote':
    case 'remove':
    case 'move':
      return { kind, id };
    case 'replace':
      if (typeof value[2] === 'number') return { kind, id, gone: asNodeId(value[2]) };
  }
  throw malformed(value);
}

function unpackMember(value: unknown): Member {
  if (!Array.isArray(value)) throw malformed(value);
  const [id, host, port, voting, role]: unknown[] = value;
  if (typeof id !== 'number' || typeof host !== 'string') throw malformed(value);
  if (typeof port !== 'number' || typeof voting !== 'boolean') throw malformed(value);
  const member = { id: asNodeId(id), host, port, voting };
  if (role === undefined) return member;
  if (role === 'reader') return { ...member, isReader: true };
  if (role === 'witness') return { ...member, isWitness: true };
  if (role === 'hosted') return { ...member, isWitness: true, isHosted: true };
  throw malformed(value);
}

function malformed(value: unknown): Error {
  return new Error(`Malformed configuration entry: ${JSON.stringify(value)}`);
}
