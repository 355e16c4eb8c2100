import { LONE_MARK } from '../commands/feed/local-replicas.ts';
import type { Position } from '../commands/follow/state.ts';
import { encodeCommand } from '../resp/command-encoder.ts';
import { printable } from './problem.ts';

const LF = 10;
const MAX_LINE_BYTES = 16_384;
const MARK_BYTES = 40;
/** Valkey sends the deadlines of hash fields only to a replica of this version. Redis refuses the option. */
const VALKEY_VERSION = '9.0.0';

export type { Position };

export interface Greeting {
  /** Empty: the default user. */
  readonly user: string;
  /** Empty: no login. */
  readonly password: string;
  /** The port that the source lists this replica with. */
  readonly port: number;
  /** The host that it is listed with. Absent or empty: that of the connection. */
  readonly host?: string;
  readonly position: Position | null;
  /** Asks for a file without keys. A source that cannot filter sends them all the same. */
  readonly skipsKeys?: boolean;
  /**
   * Asks a balsa for the oldest RDB version that fits the data, so that Redis and Valkey load the
   * file too.
   */
  readonly isPortable?: boolean;
}

/** What a source says, in this order: `continues`, or the three of a file; then the stream. */
export interface SourceEvents {
  send(bytes: Buffer): void;
  /** The nodes of its group, as `host:port`; none unless it is balsa. May throw to end the link. */
  members?(addresses: readonly string[], isLone: boolean): void;
  continues(id: string): void;
  fileBegins(id: string, offset: number): void;
  fileBytes(bytes: Buffer): void;
  /** The last `surplus` bytes that were passed do not belong to it. */
  fileEnds(surplus: number): void;
  stream(bytes: Buffer): void;
}

/** The source refuses, or does not speak the protocol. */
export class SourceError extends Error {
  override readonly name = 'SourceError';
  /** Its error code, such as `NOAUTH`; empty if it has sent none. */
  readonly refusal: string;

  constructor(message: string, refusal = '') {
    super(message);
    this.refusal = refusal;
  }
}

/** A replica's side of Redis's replication protocol, up to where the stream of commands begins. */
export class SourceProtocol {
  readonly #greeting: Greeting;
  readonly #events: SourceEvents;
  #phase: 'greeting' | 'psync' | 'length' | 'file' | 'stream' = 'greeting';
  /** For each command of the greeting that is unanswered: whether it must succeed. */
  readonly #awaited: boolean[] = [];
  #line = '';
  /** What is left of a file with a length. */
  #left = 0;
  /** A file without one ends with this mark, and the source waits there for an acknowledgement. */
  #mark: string | null = null;
  #tail = '';

  constructor(greeting: Greeting, events: SourceEvents) {
    this.#greeting = greeting;
    this.#events = events;
  }

  /** The connection is open. */
  greet(): void {
    const { user, password, host, port, skipsKeys, isPortable } = this.#greeting;
    const portable = isPortable === true ? ['capa', 'portable-rdb'] : [];
    const needed = [
      ...(password === '' ? [] : [['AUTH', ...(user === '' ? [] : [user]), password]]),
      ['REPLCONF', 'listening-port', String(port)],
      ['REPLCONF', 'capa', 'eof', 'capa', 'psync2', 'capa', 'balsa', ...portable],
    ];
    const wished = [
      ['REPLCONF', 'version', VALKEY_VERSION],
      ...(host ? [['REPLCONF', 'ip-address', host]] : []),
      ...(skipsKeys === true ? [['REPLCONF', 'rdb-filter-only', '']] : []),
      // The last, so that its answer is known.
      ['REPLCONF', 'members', 'all'],
    ];
    this.#awaited.push(...needed.map(() => true), ...wished.map(() => false));
    const all = [...needed, ...wished];
    this.#events.send(Buffer.concat(all.map((words) => encodeCommand(words))));
  }

  /** Throws a {@link SourceError}. */
  receive(chunk: Buffer): void {
    for (let rest = chunk; rest.length > 0; ) {
      if (this.#phase === 'stream') {
        this.#events.stream(rest);
        return;
      }
      rest = this.#phase === 'file' ? this.#file(rest) : this.#gather(rest);
    }
  }

  /** Returns what follows the line. */
  #gather(bytes: Buffer): Buffer {
    const end = bytes.indexOf(LF);
    const length = end < 0 ? bytes.length : end + 1;
    if (this.#line.length + length > MAX_LINE_BYTES)
      throw new SourceError('it is not a Redis server');
    this.#line += bytes.latin1Slice(0, length);
    if (end >= 0) {
      const line = this.#line.trimEnd();
      this.#line = '';
      // A source that is making its file sends line feeds to show that it lives.
      if (line !== '') this.#answered(line);
    }
    return bytes.subarray(length);
  }

  #answered(line: string): void {
    if (this.#phase === 'psync') this.#decided(line);
    else if (this.#phase === 'length') this.#length(line);
    else if (this.#awaited.shift() !== false && !line.startsWith('+')) throw unexpected(line);
    else if (this.#awaited.length === 0) {
      const members = line.startsWith('+') ? (line.slice(1).match(/\S+:\d+/g) ?? []) : [];
      this.#events.members?.(members, line.endsWith(` ${LONE_MARK}`));
      const { position } = this.#greeting;
      const from = position === null ? ['?', '-1'] : [position.id, String(position.offset + 1)];
      this.#phase = 'psync';
      this.#events.send(encodeCommand(['PSYNC', ...from]));
    }
  }

  #decided(line: string): void {
    const { position } = this.#greeting;
    const [, id, offset] = /^\+FULLRESYNC (\w{40}) (\d{1,15})$/.exec(line) ?? [];
    const continued = /^\+CONTINUE(?: (\w{40}))?$/.exec(line);
    if (id !== undefined) {
      this.#phase = 'length';
      this.#events.fileBegins(id, Number(offset));
    } else if (continued !== null && position !== null) {
      this.#phase = 'stream';
      this.#events.continues(continued[1] ?? position.id);
    } else throw unexpected(line);
  }

  #length(line: string): void {
    const [, mark, length] = /^\$(?:EOF:(.{40})|([1-9]\d{0,14}))$/.exec(line) ?? [];
    if (mark === undefined && length === undefined) throw unexpected(line);
    this.#mark = mark ?? null;
    this.#left = length === undefined ? Number.POSITIVE_INFINITY : Number(length);
    this.#phase = 'file';
  }

  /** Returns what follows the file. */
  #file(bytes: Buffer): Buffer {
    const count = Math.min(bytes.length, this.#left);
    this.#left -= count;
    this.#events.fileBytes(bytes.subarray(0, count));
    this.#tail = (this.#tail + bytes.latin1Slice(Math.max(0, count - MARK_BYTES), count)).slice(
      -MARK_BYTES,
    );
    if (this.#left === 0 || this.#tail === this.#mark) {
      this.#phase = 'stream';
      this.#events.fileEnds(this.#mark === null ? 0 : MARK_BYTES);
    }
    return bytes.subarray(count);
  }
}

function unexpected(line: string): SourceError {
  const text = printable(line.replace(/^-/, '').slice(0, 200));
  return new SourceError(`it answered: ${text}`, /^-([A-Z]+)/.exec(line)?.[1]);
}

export function refusesLogin(error: unknown): boolean {
  return error instanceof SourceError && /^(NOAUTH|WRONGPASS|NOPERM)$/.test(error.refusal);
}
