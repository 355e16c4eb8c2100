import { Malformed, readPeerJson } from '../base/peer-json/read.ts';
import type { Relation } from '../commands/feed/ancestry.ts';
import { type Coverage, LONE_MARK, type WantedScope } from '../commands/feed/local-replicas.ts';
import { type Position, positionText } from '../commands/feed/position.ts';
import type { Args } from '../resp/args.ts';
import { encodeCommand } from '../resp/command-encoder.ts';
import { printable } from './problem.ts';

const LF = 10;
const MAX_LINE_BYTES = 16_384;
/** Of a line with a balsa's slots or cursor. */
const MAX_STATUS_BYTES: number = 1024 * 1024;
const MARK_BYTES = 40;
const FULLRESYNC =
  /^\+FULLRESYNC (\w{40}) (\d{1,15})(?: ([\w-]+))?(?: history=(behind|ahead|forked))?$/;
/** Valkey sends a replica only what its version can read, and fails otherwise. Redis refuses the option. */
const VALKEY_VERSION = '9.2.0';

/** A balsa sends a copy of its whole cluster something every second, so after this long it is gone. */
export const CLUSTER_SILENCE_MS = 10_000;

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
  /** The name that the replica gives on every connection. Without one, its address identifies it. */
  readonly consumer?: string | undefined;
  readonly position: Position | null;
  /** What its data stands for, if it has no position to continue from. */
  readonly former?: Position | undefined;
  /** Asks for a file without keys. A source that cannot filter sends them all the same. */
  readonly skipsKeys?: boolean;
  /**
   * Asks a balsa for the oldest RDB version that fits the data, so that Redis and Valkey load the
   * file too.
   */
  readonly isPortable?: boolean;
  /** Which keys it wants of a sharded balsa. Absent: those of the group, without being told which. */
  readonly scope?: WantedScope | undefined;
}

/** What a source says, in this order: `continues`, or the three of a file; then the stream. */
export interface SourceEvents {
  send(bytes: Buffer): void;
  /** The nodes of its group, as `host:port`; none unless it is balsa. May throw to end the link. */
  members?(addresses: readonly string[], isLone: boolean, coverage?: Coverage): void;
  /** With a cursor, the stream is that of a whole cluster, and has cuts. */
  continues(id: string, cursor?: string): void;
  /** A balsa tells how the replica's data relates to the file, if it can. */
  fileBegins(id: string, offset: number, cursor?: string, relation?: Relation): void;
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
  readonly #awaited: (boolean | 'scope')[] = [];
  #coverage: Coverage | undefined;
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
    const { user, password, host, port, skipsKeys, isPortable, scope, position } = this.#greeting;
    const { consumer, former } = this.#greeting;
    const history = position ?? former;
    const portable = isPortable === true ? ['capa', 'portable-rdb'] : [];
    const needed = [
      ...(password === '' ? [] : [['AUTH', ...(user === '' ? [] : [user]), password]]),
      ['REPLCONF', 'listening-port', String(port)],
      [
        'REPLCONF',
        'capa',
        'eof',
        'capa',
        'psync2',
        'capa',
        'balsa',
        'capa',
        'ancestry',
        ...portable,
      ],
    ];
    const wished = [
      ['REPLCONF', 'version', VALKEY_VERSION],
      ...(host ? [['REPLCONF', 'ip-address', host]] : []),
      ...(consumer === undefined ? [] : [['REPLCONF', 'consumer', consumer]]),
      ...(skipsKeys === true ? [['REPLCONF', 'rdb-filter-only', '']] : []),
      ...(scope === undefined ? [] : [['REPLCONF', 'scope', scope]]),
      ...(position?.cursor === undefined ? [] : [['REPLCONF', 'cursor', position.cursor]]),
      ...(history === undefined ? [] : [['REPLCONF', 'history', positionText(history)]]),
      // The last, so that its answer is known.
      ['REPLCONF', 'members', 'all'],
    ];
    this.#awaited.push(
      ...needed.map(() => true),
      ...wished.map(([, name]) => name === 'scope' && name),
    );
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
    const isLong = this.#coverage !== undefined || this.#awaited[0] === 'scope';
    if (this.#line.length + length > (isLong ? MAX_STATUS_BYTES : MAX_LINE_BYTES))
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
    else if (this.#awaited[0] === 'scope') this.#covers(line);
    else if (this.#awaited.shift() !== false && !line.startsWith('+')) throw unexpected(line);
    else if (this.#awaited.length === 0) {
      const members = line.startsWith('+') ? (line.slice(1).match(/\S+:\d+/g) ?? []) : [];
      this.#events.members?.(members, line.endsWith(` ${LONE_MARK}`), this.#coverage);
      const { position } = this.#greeting;
      const from = position === null ? ['?', '-1'] : [position.id, String(position.offset + 1)];
      this.#phase = 'psync';
      this.#events.send(encodeCommand(['PSYNC', ...from]));
    }
  }

  /** Other servers do not know the option. A balsa that cannot answer yet must not pass for one of them. */
  #covers(line: string): void {
    this.#awaited.shift();
    if (line.startsWith('-NOMASTERLINK')) throw unexpected(line);
    if (!line.startsWith('+{')) return;
    const coverage = readPeerJson<Coverage>('feedCoverage', line.slice(1));
    if (coverage instanceof Malformed) throw unexpected(line);
    this.#coverage = coverage;
  }

  #decided(line: string): void {
    const { position } = this.#greeting;
    const [, id, offset, cursor, relation] = FULLRESYNC.exec(line) ?? [];
    const continued = /^\+CONTINUE(?: (\w{40})(?: ([\w-]+))?)?$/.exec(line);
    if (id !== undefined) {
      this.#phase = 'length';
      this.#events.fileBegins(id, Number(offset), cursor, relation as Relation | undefined);
    } else if (continued !== null && position !== null) {
      this.#phase = 'stream';
      this.#events.continues(continued[1] ?? position.id, continued[2]);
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

/** The time that a PING of a balsa tells, in ms since the epoch; null: it is another command. */
export function timeIn(args: Args): number | null {
  const text = args.count === 2 && args.is(0, 'PING') ? args.string(1) : '';
  return /^\d{1,15}$/.test(text) ? Number(text) : null;
}

/** What the end of a cut says: where the stream is, and which request it answers. */
export function cutIn(args: Args): { readonly cursor: string; readonly answers: number } | null {
  if (args.count !== 4 || !args.is(0, 'REPLCONF') || !args.is(1, 'CUT')) return null;
  return { cursor: args.string(2), answers: Number(args.string(3)) };
}
