import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { readBytesFor } from '../../budget/budget.ts';
import { type IndexLife, indexLife, lifeOf } from '../../commands/search/births.ts';
import type { CursorName, LocalCursors } from '../../commands/search/local-cursors.ts';
import { ReplyWriter } from '../../resp/encoder.ts';
import { EncodedReply, ErrorReply, isError, MapReply, type Reply } from '../../resp/reply.ts';
import { listIn, textIn } from '../../resp/reply-parts.ts';
import { aggregateReply } from '../../search/aggregate/reply.ts';
import type { CursorOptions } from '../../search/aggregate/request.ts';
import { catalogVersion, resolveIndex } from '../../search/catalog.ts';
import type { Core } from '../../server/feature.ts';
import { decoded } from '../../server/session/decoded.ts';

/** The memory of a cursor besides its rows. */
const CURSOR_BYTES = 1024;

const NO_ROOM = new ErrorReply(
  'OOM this node has no room for the rows of another cursor. Read or delete the open ones, or use LIMIT',
);

type Parts = Pick<Core, 'world' | 'events' | 'settings' | 'node' | 'now' | 'own' | 'facts'>;

interface Cursor {
  readonly user: string;
  /** The index's own name, and the one that the client has used. */
  readonly index: string;
  readonly alias: string;
  /** It ends with that index. Null: it was opened below feature level 5. */
  readonly life: IndexLife | null;
  /** The rows in RESP2, and where each begins. Bytes are compact, and spare the garbage collector. */
  readonly encoded: Buffer;
  readonly starts: Uint32Array;
  readonly bytes: number;
  readonly maxIdle: number;
  nextRow: number;
  count: number;
  expiresAt: number;
}

/**
 * The rows that this node's clients have yet to read of their aggregations. An aggregation runs once, so
 * its pages are one consistent result. The leader is only asked whether the index has been dropped.
 */
export class Cursors implements LocalCursors {
  readonly #host: Parts;
  readonly #open: Map<number, Cursor> = new Map();
  /** The number of open cursors of each index that has any. */
  readonly #counts: Map<string, number> = new Map();
  #bytes = 0;
  /** No cursor expires before this time. */
  #nextExpiry: number = Number.POSITIVE_INFINITY;
  /** The catalog that the cursors were last compared with. */
  #seenCatalog = -1;

  constructor(host: Parts) {
    this.#host = host;
    host.events.tick.add(() => this.#expire());
  }

  /** Below feature level 5, a leader does not know when an index was created. */
  get endWithIndexes(): boolean {
    return this.#host.node.level >= FIFTH_LEVEL;
  }

  confirm(name: CursorName, done: (error: ErrorReply | null) => void): void {
    const life = this.#find(name)?.life;
    if (!life) {
      done(null);
      return;
    }
    const answered = (reply: Reply): void => {
      // An alias may have taken the name.
      if (!isError(reply)) this.#closeOutlived(life.name, lifeIn(reply));
      done(isError(reply) ? reply : null);
    };
    this.#host.own.run([indexLife.name, life.name], answered);
  }

  #closeOutlived(index: string, present: IndexLife): void {
    for (const [id, cursor] of this.#open) {
      const { life } = cursor;
      if (life?.name !== index || life.asOf > present.asOf) continue;
      if (present.name !== index || present.birth !== life.birth || life.birth < 0)
        this.#close(id, cursor);
    }
  }

  /** Frees the cursors of dropped indexes that nobody reads. This node may be behind the leader. */
  #followCatalog(): void {
    const { replica } = this.#host.node;
    if (replica === null || replica.snapshots.isLoading) return;
    const version = catalogVersion(replica.keyspace);
    if (version === this.#seenCatalog) return;
    this.#seenCatalog = version;
    for (const index of this.#counts.keys())
      this.#closeOutlived(index, lifeOf(replica.keyspace, index));
  }

  /** Returns the first page of a result, and keeps the rest. `result` is the total, and then the rows. */
  open(
    { user, index: alias }: Omit<CursorName, 'id'>,
    { count, maxIdle }: CursorOptions,
    result: readonly Reply[],
    life: IndexLife | null = null,
  ): Reply {
    const { world, settings, facts } = this.#host;
    const page = aggregateReply(Number(result[0]), result.slice(1, 1 + count).map(asMap));
    // As in Redis, only a page that is not full is the last.
    if (result.length <= count) return [page, 0];
    this.#expire();
    if (life !== null) this.#closeOutlived(life.name, life);
    const index = life?.name ?? this.#resolved(alias);
    const limit = settings.searchIndexCursorLimit;
    const open = this.#counts.get(index) ?? 0;
    if (open >= limit)
      return new ErrorReply(`INDEX_CURSOR_LIMIT of ${limit} has been reached for an index`);
    const { encoded, starts } = encodeRows(result.slice(1 + count));
    const bytes =
      CURSOR_BYTES + user.length + 2 * alias.length + encoded.length + starts.byteLength;
    facts.memory.look();
    if (facts.memory.isExhausted || this.#bytes + bytes > readBytesFor(world.process.limits.heap))
      return NO_ROOM;
    const cursor: Cursor = {
      user,
      index,
      alias,
      life,
      encoded,
      starts,
      bytes,
      count,
      nextRow: 0,
      expiresAt: 0,
      maxIdle: Math.min(maxIdle, settings.searchCursorMaxIdle),
    };
    // A random id is not mistaken for that of a cursor on another node, or from before a restart.
    let id = 0;
    while (id === 0 || this.#open.has(id)) id = world.random.uint32();
    this.#open.set(id, cursor);
    this.#seenCatalog = -1;
    this.#counts.set(index, open + 1);
    this.#bytes += bytes;
    this.#renew(cursor);
    return [page, id];
  }

  read(name: CursorName, count: number): Reply | undefined {
    const cursor = this.#find(name);
    if (cursor === undefined) return undefined;
    cursor.count = count || cursor.count;
    const { encoded, starts, nextRow } = cursor;
    const rows = Array.from(starts.subarray(nextRow, nextRow + cursor.count), (start, i) =>
      asMap(decoded(new EncodedReply(encoded.subarray(start, starts[nextRow + i + 1])))),
    );
    cursor.nextRow += rows.length;
    const isLast = rows.length < cursor.count;
    if (isLast) this.#close(name.id, cursor);
    else this.#renew(cursor);
    return [aggregateReply(0, rows), isLast ? 0 : name.id];
  }

  delete(name: CursorName): boolean {
    const cursor = this.#find(name);
    if (cursor !== undefined) this.#close(name.id, cursor);
    return cursor !== undefined;
  }

  #find({ user, index, id }: CursorName): Cursor | undefined {
    const cursor = this.#open.get(id);
    if (cursor?.user !== user || cursor.expiresAt <= this.#host.now()) return undefined;
    return index === cursor.alias || this.#resolved(index) === cursor.index ? cursor : undefined;
  }

  #resolved(name: string): string {
    const keyspace = this.#host.node.replica?.keyspace;
    return (keyspace && resolveIndex(keyspace, name)) ?? name;
  }

  #renew(cursor: Cursor): void {
    cursor.expiresAt = this.#host.now() + cursor.maxIdle;
    this.#nextExpiry = Math.min(this.#nextExpiry, cursor.expiresAt);
  }

  #close(id: number, { index, bytes }: Cursor): void {
    const left = (this.#counts.get(index) ?? 0) - 1;
    if (left > 0) this.#counts.set(index, left);
    else this.#counts.delete(index);
    this.#open.delete(id);
    this.#bytes -= bytes;
  }

  #expire(): void {
    if (this.#open.size === 0) return;
    this.#host.node.replica?.idleness.stayAwake();
    this.#followCatalog();
    if (this.#host.now() < this.#nextExpiry) return;
    const now = this.#host.now();
    this.#nextExpiry = Number.POSITIVE_INFINITY;
    for (const [id, cursor] of this.#open) {
      if (cursor.expiresAt <= now) this.#close(id, cursor);
      else this.#nextExpiry = Math.min(this.#nextExpiry, cursor.expiresAt);
    }
  }
}

/** Reads the reply of {@link indexLife}. */
export function lifeIn(reply: Reply): IndexLife {
  const [name = '', birth, asOf] = listIn(reply);
  return { name: textIn(name), birth: Number(birth), asOf: Number(asOf) };
}

function encodeRows(rows: readonly Reply[]): Pick<Cursor, 'encoded' | 'starts'> {
  const writer = new ReplyWriter();
  const starts = Uint32Array.from(rows, (row) => {
    const start = writer.length;
    writer.write(row, 2);
    return start;
  });
  // A copy of its own keeps neither the writer's spare room nor a shared pool alive.
  const encoded = Buffer.alloc(writer.length);
  encoded.set(writer.view());
  return { encoded, starts };
}

/** A row that has come in RESP2 is a list of its names and values. */
function asMap(row: Reply): MapReply {
  if (row instanceof MapReply) return row;
  const items = listIn(row);
  return new MapReply(
    Array.from({ length: items.length / 2 }, (_, i) => [
      items[2 * i] ?? null,
      items[2 * i + 1] ?? null,
    ]),
  );
}
