import { putText } from '../../base/bytes.ts';
import { ByteCopier } from '../../base/copy-bytes.ts';
import type { Args } from '../../resp/args.ts';
import { commandBytes, writeCommand } from '../../resp/command-encoder.ts';
import { CR, LF, putHeader } from '../../resp/put.ts';

/** Raised by every release that changes a byte of what an entry sends at a released feature level. */
export const FEED_FORMAT = 1;

export type Word = string | Uint8Array;

/** An entry with more ends the feed: a full synchronization is cheaper, and needs no such buffer. */
export const MAX_EFFECT_BYTES: number = 256 * 1024 * 1024;
const USUAL_BYTES: number = 256 * 1024;
/** `$`, ten digits and two line ends. */
const FRAME_BYTES = 15;
const STAR = 42;
const DOLLAR = 36;

/** The effects of one entry, as commands. It begins in database 0. */
export class EffectWriter {
  buffer: Buffer = Buffer.allocUnsafe(USUAL_BYTES);
  length = 0;
  /** Commands, not counting SELECT. */
  count = 0;
  /** Some of them set or remove deadlines of hash fields. */
  hasFieldDeadlines = false;
  /** What has happened cannot be told, so the feed must end. */
  isLost = false;
  /** At most {@link MAX_EFFECT_BYTES}, and the same on every node. */
  limit: number = MAX_EFFECT_BYTES;
  #db = 0;
  readonly #copier: ByteCopier = new ByteCopier();

  /** `db` null: the command is about no database. */
  command(db: number | null, words: readonly Word[]): void {
    if (db !== null) this.select(db);
    this.#put(words);
    this.count++;
  }

  args(db: number, args: Args): void {
    this.select(db);
    if (this.#makeRoom(commandBytes(args, 0)))
      this.length = writeCommand(args, 0, this.buffer, this.length);
    this.count++;
  }

  /** A command that is encoded already. */
  encoded(db: number, bytes: Buffer, start: number, end: number): void {
    this.select(db);
    this.count++;
    if (!this.#makeRoom(end - start)) return;
    this.#copier.copy(bytes, start, end, this.buffer, this.length);
    this.length += end - start;
  }

  select(db: number): void {
    if (db === this.#db) return;
    this.#db = db;
    this.#put(['SELECT', String(db)]);
  }

  /** Returns what takes back all that is written from now on. */
  mark(): () => void {
    const { length, count, hasFieldDeadlines, isLost } = this;
    const db = this.#db;
    return () => {
      Object.assign(this, { length, count, hasFieldDeadlines, isLost });
      this.#db = db;
    };
  }

  reset(): void {
    if (this.buffer.length > USUAL_BYTES) this.buffer = Buffer.allocUnsafe(USUAL_BYTES);
    this.limit = MAX_EFFECT_BYTES;
    this.length = 0;
    this.count = 0;
    this.hasFieldDeadlines = false;
    this.isLost = false;
    this.#db = 0;
  }

  #put(words: readonly Word[]): void {
    let bytes = FRAME_BYTES;
    for (const word of words) bytes += FRAME_BYTES + word.length;
    if (!this.#makeRoom(bytes)) return;
    const { buffer } = this;
    let at = putHeader(buffer, this.length, STAR, words.length);
    for (const word of words) {
      at = putHeader(buffer, at, DOLLAR, word.length);
      if (typeof word === 'string') putText(buffer, at, word);
      else buffer.set(word, at);
      at += word.length;
      buffer[at++] = CR;
      buffer[at++] = LF;
    }
    this.length = at;
  }

  #makeRoom(bytes: number): boolean {
    const needed = this.length + bytes;
    if (needed > this.limit) this.isLost = true;
    if (this.isLost) return false;
    if (needed <= this.buffer.length) return true;
    const size = Math.min(this.limit, Math.max(needed, 2 * this.buffer.length));
    const larger = Buffer.allocUnsafe(size);
    this.buffer.copy(larger, 0, 0, this.length);
    this.buffer = larger;
    return true;
  }
}
