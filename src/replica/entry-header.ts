import { getU32, putU32 } from '../../raftlog/index.ts';
import { TIME_BYTES } from './entry.ts';

/**
 * The payload of a command entry: time, the low byte of the database, an optional header, and the
 * command in RESP as received, which begins with `*`.
 *
 * Headers exist from feature level 2 on: version (u8), the high byte of the database, flags (u8), then
 * the field of each flag that is set, in the order of the flags. Numbers are little endian.
 */
const VERSION = 1;
const COMMAND_MARK = 42;
const PLAIN_BYTES: number = TIME_BYTES + 1;
const FIXED_BYTES: number = PLAIN_BYTES + 3;

/** Length (u32) and name. */
const HAS_USER = 1;
const IS_SHORT = 2;
const KNOWN_FLAGS: number = HAS_USER | IS_SHORT;

/** What a command entry says besides its command. */
export class EntryHeader {
  db = 0;
  /** Whose permissions hold inside the script or transaction; empty: everything is allowed. */
  user = '';
  /** The leader was short of memory: inside, commands that need more are refused. */
  isShort = false;

  /** Bytes of the payload before the command. */
  get bytes(): number {
    if (this.#flags === 0 && this.db <= 0xff) return PLAIN_BYTES;
    return FIXED_BYTES + (this.user === '' ? 0 : 4 + this.user.length);
  }

  get #flags(): number {
    return (this.user === '' ? 0 : HAS_USER) | (this.isShort ? IS_SHORT : 0);
  }

  /** Writes everything between the time and the command. */
  write(into: Buffer, payload: number): void {
    const flags = this.#flags;
    into[payload + TIME_BYTES] = this.db & 0xff;
    if (flags === 0 && this.db <= 0xff) return;
    let at = payload + PLAIN_BYTES;
    into[at++] = VERSION;
    into[at++] = this.db >> 8;
    into[at++] = flags;
    if (this.user === '') return;
    putU32(into, at, this.user.length);
    into.write(this.user, at + 4, 'latin1');
  }

  /** Takes the values of an entry. Returns where its command begins; throws on a later version. */
  read(from: Buffer, payload: number): number {
    let at = payload + PLAIN_BYTES;
    this.db = from[at - 1] as number;
    let flags = 0;
    if (from[at] !== COMMAND_MARK) {
      flags = from[at + 2] as number;
      if (from[at] !== VERSION || (flags & ~KNOWN_FLAGS) !== 0) {
        throw new Error(`unknown entry header: version ${from[at]}, flags ${flags}. Upgrade balsa`);
      }
      this.db |= (from[at + 1] as number) << 8;
      at += 3;
    }
    this.isShort = (flags & IS_SHORT) !== 0;
    this.user = '';
    if ((flags & HAS_USER) === 0) return at;
    const end = at + 4 + getU32(from, at);
    this.user = from.latin1Slice(at + 4, end);
    return end;
  }
}
