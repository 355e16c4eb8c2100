import type { Coverage, WantedScope } from '../../../commands/feed/local-replicas.ts';
import { withoutNote } from '../../../commands/search/replication/notes.ts';
import { FileProblem } from '../../../redis-files/problem.ts';
import { RdbReader } from '../../../redis-files/rdb-reader.ts';
import type { Position } from '../../../redis-files/source-protocol.ts';
import type { Args } from '../../../resp/args.ts';
import { AdminError, type AdminTools } from '../../tools.ts';
import { type Change, type Effect, positionText, type Sink } from './changes.ts';

/** An RDB file names the database of the stream within so many bytes. */
const HEAD_BYTES = 4096;
/** Characters that may wait for a slow reader. */
const MAX_UNWRITTEN: number = 1024 * 1024;

type Output = Pick<AdminTools, 'out' | 'whenWritten'> & Partial<Pick<AdminTools, 'error'>>;

/** Writes a line of JSON for each change. */
export class Printer implements Sink {
  readonly wantsKeys = false;
  readonly scope: WantedScope | undefined;
  position: Position | null;
  #hasWarned = false;
  readonly #output: Output;
  /** Characters printed, and how many of them are known to have left this process. */
  #printed = 0;
  #written = 0;
  #head: Buffer = Buffer.alloc(0);

  constructor(output: Output, after: Position | null, isForAll = false) {
    this.scope = isForAll ? 'cluster' : undefined;
    this.#output = output;
    this.position = after;
  }

  meets(coverage: Coverage | undefined): void {
    if (this.scope === 'cluster' && coverage?.scope !== 'cluster')
      throw new AdminError(
        '--all needs a balsa with all groups at feature level 4, and no external sharding',
      );
  }

  continues(id: string, cursor?: string): void {
    if (this.position !== null) this.position = { ...this.position, id, ...(cursor && { cursor }) };
  }

  fileBegins(): void {
    this.#head = Buffer.alloc(0);
  }

  fileBytes(bytes: Buffer): void {
    const room = HEAD_BYTES - this.#head.length;
    if (room > 0) this.#head = Buffer.concat([this.#head, bytes.subarray(0, room)]);
  }

  fileEnds(place: Omit<Position, 'db'>): void {
    const type = this.position === null ? 'start' : 'gap';
    this.position = { ...place, db: streamDbIn(this.#head) };
    this.#out(JSON.stringify({ type, position: positionText(this.position) }));
  }

  take(changes: readonly Change[]): void {
    if (!this.#hasWarned && changes.some(({ slots }) => slots)) {
      this.#hasWarned = true;
      this.#output.error?.(
        'balsa-admin: WARNING: slots are moving, and keys that leave this group show as deleted. --all follows all groups',
      );
    }
    const lines = byPosition(changes.filter(({ effects }) => effects.length > 0)).map(lineOf);
    if (lines.length > 0) this.#out(lines.join('\n'));
    this.position = changes.at(-1)?.position ?? this.position;
  }

  get isFull(): boolean {
    return this.#printed - this.#written > MAX_UNWRITTEN;
  }

  sync(done?: () => void): void {
    const printed = this.#printed;
    const written = (): void => {
      this.#written = printed;
      done?.();
    };
    const { whenWritten } = this.#output;
    if (whenWritten === undefined) written();
    else whenWritten(written);
  }

  #out(text: string): void {
    this.#printed += text.length;
    this.#output.out(text);
  }
}

/** A reader can resume only behind a cut, so the changes of one share a line. */
function byPosition(changes: readonly Change[]): Change[] {
  const joined: (Change & { readonly effects: Effect[] })[] = [];
  for (const change of changes) {
    const last = joined.at(-1);
    if (last?.position !== change.position)
      joined.push({ ...change, effects: [...change.effects] });
    else for (const effect of change.effects) last.effects.push(effect);
  }
  return joined;
}

function lineOf({ position, time, effects }: Change): string {
  return JSON.stringify({
    type: 'write',
    position: positionText(position),
    time: time ?? undefined,
    effects: effects.map(({ db, args }) => ({ db, command: wordsOf(withoutNote(args)) })),
  });
}

function wordsOf(args: Args): (string | { base64: string })[] {
  return Array.from({ length: args.count }, (_, i) => {
    const bytes = args.buffer.subarray(args.start(i), args.end(i));
    const text = bytes.toString('utf8');
    const isText = !text.includes('\ufffd') || bytes.equals(Buffer.from(text, 'utf8'));
    return isText ? text : { base64: bytes.toString('base64') };
  });
}

/** A replica of Redis passes its master's stream on, which need not begin with SELECT. */
function streamDbIn(head: Buffer): number {
  let at = 0;
  const read = (into: Buffer, offset: number, length: number): number => {
    const count = head.copy(into, offset, at, Math.min(head.length, at + length));
    at += count;
    return count;
  };
  const quiet = { skipsUnsupported: true, warn: () => {} };
  const reader = new RdbReader({ name: "the source's file", size: head.length, read }, quiet);
  try {
    reader.next();
  } catch (error) {
    // The first key may be cut off.
    if (!(error instanceof FileProblem)) throw error;
  }
  return reader.streamDb;
}
