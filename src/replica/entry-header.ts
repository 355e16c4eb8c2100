import { getU32, putU32 } from '../../raftlog/index.ts';
import {
  asLogIndex,
  asNodeId,
  type LogIndex,
  NO_INDEX,
  NO_NODE,
  type NodeId,
} from '../base/ids.ts';
import { NO_SLOT } from '../slots/key-slot.ts';
import { TIME_BYTES } from './entry.ts';

/**
 * The payload of a command entry: time, the low byte of the database, an optional header, and the
 * command in RESP as received, which begins with `*`.
 *
 * Headers exist from feature level 2 on: version (u8), the high byte of the database, flags (u8), then
 * the fields of each flag that is set, in the order of the flags. Numbers are little endian.
 */
const VERSION = 1;
const COMMAND_MARK = 42;
const PLAIN_BYTES: number = TIME_BYTES + 1;
const FIXED_BYTES: number = PLAIN_BYTES + 3;

/** Node (u32), incarnation (u32), sequence number (u48), acknowledged index (u48). */
const HAS_ORIGIN = 1;
const ORIGIN_BYTES = 20;
/** Milliseconds (u48). */
const HAS_WAITED = 2;
const U48_BYTES = 6;
/** Length (u32) and name. */
const HAS_USER = 4;
const IS_SHORT = 8;
const IS_RESP3 = 16;
const IS_REQUEUE = 32;
/** The hash slot (u16). */
const HAS_SLOT = 64;
const SLOT_BYTES = 2;
const KNOWN_FLAGS: number = 2 * HAS_SLOT - 1;
const TWO_TO_32 = 4294967296;

/** Names one attempt to run a client's command. It has at most one entry. */
export interface Origin {
  /** The node that the client is connected to. */
  readonly node: NodeId;
  /** A random number that the node draws at each start. */
  readonly incarnation: number;
  readonly sequence: number;
  /** The client's protocol, for a reply that has to be stored. */
  readonly protocol: 2 | 3;
}

/** What a command entry says besides its command. */
export class EntryHeader implements Origin {
  db = 0;
  /** The origin's node, or 0 if the entry has no origin. */
  node: NodeId = NO_NODE;
  incarnation = 0;
  sequence = 0;
  protocol: 2 | 3 = 2;
  /** The last entry that the origin had applied. Replies up to there need not be kept for it. */
  acknowledged: LogIndex = NO_INDEX;
  /** The command puts back what the blocking command of this origin took, and voids its reply. */
  isRequeue = false;
  /** Milliseconds of its timeout that a blocking command has used up before this entry. */
  waited = 0;
  /** The sum of time jumps when the command arrived. It is not stored: later jumps are added to `waited`. */
  timeOffset: number | undefined = undefined;
  /** The user whose permissions hold inside the script or transaction. If empty, everything is allowed. */
  user = '';
  /** The leader was low on memory, so the script or transaction may not run commands that need more. */
  isShort = false;
  /** In a sharded group: the command runs only if the group serves this slot. */
  slot: number = NO_SLOT;

  /** Bytes of the payload before the command. */
  get bytes(): number {
    let fields = this.node === NO_NODE ? 0 : ORIGIN_BYTES;
    if (this.waited > 0) fields += U48_BYTES;
    if (this.user !== '') fields += 4 + this.user.length;
    if (this.slot !== NO_SLOT) fields += SLOT_BYTES;
    return fields === 0 && !this.isShort && this.db <= 0xff ? PLAIN_BYTES : FIXED_BYTES + fields;
  }

  /** Writes everything between the time and the command. */
  write(into: Buffer, payload: number): void {
    into[payload + TIME_BYTES] = this.db & 0xff;
    if (this.bytes === PLAIN_BYTES) return;
    let flags = this.isShort ? IS_SHORT : 0;
    let at = payload + FIXED_BYTES;
    if (this.node !== NO_NODE) {
      flags |= this.protocol === 3 ? HAS_ORIGIN | IS_RESP3 : HAS_ORIGIN;
      if (this.isRequeue) flags |= IS_REQUEUE;
      putU32(into, at, this.node);
      putU32(into, at + 4, this.incarnation);
      putU48(into, at + 8, this.sequence);
      putU48(into, at + 14, this.acknowledged);
      at += ORIGIN_BYTES;
    }
    if (this.waited > 0) {
      flags |= HAS_WAITED;
      putU48(into, at, this.waited);
      at += U48_BYTES;
    }
    if (this.user !== '') {
      flags |= HAS_USER;
      putU32(into, at, this.user.length);
      into.write(this.user, at + 4, 'latin1');
      at += 4 + this.user.length;
    }
    if (this.slot !== NO_SLOT) {
      flags |= HAS_SLOT;
      into.writeUInt16LE(this.slot, at);
    }
    into[payload + PLAIN_BYTES] = VERSION;
    into[payload + PLAIN_BYTES + 1] = this.db >> 8;
    into[payload + PLAIN_BYTES + 2] = flags;
  }

  /** Reads an entry's header, and returns where its command begins. Throws on an unknown version. */
  read(from: Buffer, payload: number): number {
    let at = payload + PLAIN_BYTES;
    this.db = from[at - 1] as number;
    this.node = NO_NODE;
    this.waited = 0;
    this.user = '';
    this.isShort = false;
    this.slot = NO_SLOT;
    if (from[at] === COMMAND_MARK) return at;
    const flags = from[at + 2] as number;
    if (from[at] !== VERSION || (flags & ~KNOWN_FLAGS) !== 0) {
      throw new Error(`unknown entry header: version ${from[at]}, flags ${flags}. Upgrade balsa`);
    }
    this.db |= (from[at + 1] as number) << 8;
    this.isShort = (flags & IS_SHORT) !== 0;
    at = payload + FIXED_BYTES;
    if ((flags & HAS_ORIGIN) !== 0) {
      this.node = asNodeId(getU32(from, at));
      this.incarnation = getU32(from, at + 4);
      this.sequence = getU48(from, at + 8);
      this.acknowledged = asLogIndex(getU48(from, at + 14));
      this.isRequeue = (flags & IS_REQUEUE) !== 0;
      this.protocol = (flags & IS_RESP3) === 0 ? 2 : 3;
      at += ORIGIN_BYTES;
    }
    if ((flags & HAS_WAITED) !== 0) {
      this.waited = getU48(from, at);
      at += U48_BYTES;
    }
    if ((flags & HAS_USER) !== 0) {
      const end = at + 4 + getU32(from, at);
      this.user = from.latin1Slice(at + 4, end);
      at = end;
    }
    if ((flags & HAS_SLOT) === 0) return at;
    this.slot = from.readUInt16LE(at);
    return at + SLOT_BYTES;
  }

  /** Returns a copy of the origin, which outlives the next {@link read}. */
  origin(): Origin | null {
    const { node, incarnation, sequence, protocol } = this;
    return node === NO_NODE ? null : { node, incarnation, sequence, protocol };
  }
}

function putU48(into: Buffer, at: number, value: number): void {
  const high = Math.floor(value / TWO_TO_32);
  putU32(into, at, value >>> 0);
  into[at + 4] = high;
  into[at + 5] = high >> 8;
}

function getU48(from: Buffer, at: number): number {
  const high = (from[at + 4] as number) | ((from[at + 5] as number) << 8);
  return high === 0 ? getU32(from, at) : high * TWO_TO_32 + getU32(from, at);
}
