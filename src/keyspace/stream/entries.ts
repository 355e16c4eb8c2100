import { countEntries, placesUpTo, restoredNode, StreamCursor } from './cursor.ts';
import type { StreamFields } from './fields.ts';
import { compareIds, compareParts, MAX_ID, MIN_ID, type StreamId } from './id.ts';
import { DEFAULT_STREAM_LIMITS, type StreamLimits, trimLimit } from './limits.ts';
import { type SavedNode, StreamNode } from './node.ts';
import { StreamNodes } from './nodes.ts';

/** What to trim: the first entries while there are more than `maxLength`, or those below `minId`. */
export interface StreamTrim {
  readonly bound:
    | { readonly kind: 'max-length'; readonly maxLength: number }
    | { readonly kind: 'min-id'; readonly minId: StreamId };
  /** Removes only whole nodes. */
  readonly approximate: boolean;
  /** Most entries to remove; 0: no limit; `default`: derived from the limits of nodes. */
  readonly limit: number | 'default';
}

/**
 * The entries of a stream in id order: a list of nodes, found by binary search. A node is removed
 * with its last entry but, as in Redis, it stays if an exact trim removed that entry.
 */
export class StreamEntries {
  readonly nodes: StreamNodes = new StreamNodes();
  #length = 0;
  /** Ids of the first and last entry; undefined if they must be searched for. */
  #first: StreamId | undefined = MIN_ID;
  #last: StreamId | undefined = MIN_ID;

  get length(): number {
    return this.#length;
  }

  get nodeCount(): number {
    return this.nodes.count;
  }

  /** Id of the first entry; 0-0 if there is none. */
  get first(): StreamId {
    if (this.#first === undefined) {
      let first = MIN_ID;
      this.walk((entry) => {
        first = entry.id;
        return false;
      });
      this.#first = first;
    }
    return this.#first;
  }

  /** Id of the last entry; 0-0 if there is none. */
  get last(): StreamId {
    if (this.#last === undefined) {
      let last = MIN_ID;
      this.walkBack((entry) => {
        last = entry.id;
        return false;
      }, MAX_ID);
      this.#last = last;
    }
    return this.#last;
  }

  /** Adds an entry. Its id must be above those of all entries here. */
  append(id: StreamId, fields: StreamFields, limits: StreamLimits = DEFAULT_STREAM_LIMITS): void {
    let node = this.#lastNodeFor(id);
    if (node === undefined || !node.accepts(fields, limits)) {
      node?.close();
      node = StreamNode.open(id, fields, node);
      this.nodes.push(node);
    } else {
      this.nodes.edit(this.nodes.end - 1);
    }
    const { used } = node;
    node.append(id.ms, id.seq, fields);
    this.nodes.usedBytes += node.used - used;
    this.#length++;
    this.#last = id;
    if (this.#length === 1) this.#first = id;
  }

  /** The last node, after removing those of deleted entries that XSETID has set the last id below. */
  #lastNodeFor(id: StreamId): StreamNode | undefined {
    if (this.nodeCount === 0) return undefined;
    const last = this.nodes.end - 1;
    const node = this.nodes.at(last);
    if (node.live > 0 || node.endsBefore(id)) return node;
    this.nodes.remove(last);
    return this.#lastNodeFor(id);
  }

  /** The entry with this id, if there is one. */
  find(id: StreamId): StreamCursor | undefined {
    const i = this.nodes.of(id.ms, id.seq);
    if (i < this.nodes.start) return undefined;
    const node = this.nodes.at(i);
    if (node.endsBefore(id)) return undefined;
    const cursor = new StreamCursor(node);
    for (let at = 0; at < node.used; at = cursor.end) {
      cursor.read(at);
      if (cursor.ms === id.ms && cursor.seq === id.seq) return cursor.dead ? undefined : cursor;
    }
    return undefined;
  }

  /** Returns whether the entry existed. */
  delete(id: StreamId): boolean {
    const entry = this.find(id);
    if (entry === undefined) return false;
    const i = this.nodes.of(id.ms, id.seq);
    const node = this.nodes.edit(i);
    this.nodes.listener?.beforeKill(node, entry.at);
    node.kill(entry.at);
    if (node.live === 0) this.nodes.remove(i);
    this.#length--;
    if (this.#first !== undefined && compareIds(id, this.#first) === 0) this.#first = undefined;
    if (this.#last !== undefined && compareIds(id, this.#last) === 0) this.#last = undefined;
    return true;
  }

  /** Removes entries from the front as Redis does. Returns how many. */
  trim(trim: StreamTrim, limits: StreamLimits = DEFAULT_STREAM_LIMITS): number {
    const { bound } = trim;
    const limit = trim.limit === 'default' ? trimLimit(limits) : trim.limit;
    let removed = 0;
    while (this.nodeCount > 0) {
      if (bound.kind === 'max-length' && this.#length <= bound.maxLength) break;
      const node = this.nodes.at(this.nodes.start);
      if (limit > 0 && removed + node.live > limit) break;
      const whole =
        bound.kind === 'max-length'
          ? this.#length - node.live >= bound.maxLength
          : node.endsBefore(bound.minId);
      if (!whole) {
        if (!trim.approximate) removed += this.#trimFirst(bound);
        break;
      }
      this.#length -= node.live;
      removed += node.live;
      this.nodes.remove(this.nodes.start);
    }
    if (removed > 0) {
      this.#first = undefined;
      this.#last = undefined;
    }
    return removed;
  }

  /** False only if {@link trim} would change nothing. */
  wouldTrim({ bound, approximate }: StreamTrim): boolean {
    if (this.nodeCount === 0) return false;
    const node = this.nodes.at(this.nodes.start);
    if (bound.kind === 'max-length')
      return this.#length - (approximate ? node.live : 1) >= bound.maxLength;
    return approximate ? node.endsBefore(bound.minId) : compareIds(this.first, bound.minId) < 0;
  }

  #trimFirst(bound: StreamTrim['bound']): number {
    const node = this.nodes.edit(this.nodes.start);
    const cursor = new StreamCursor(node);
    let removed = 0;
    for (let at = 0; at < node.used; at = cursor.end) {
      cursor.read(at);
      const done =
        bound.kind === 'max-length'
          ? this.#length <= bound.maxLength
          : compareParts(cursor.ms, cursor.seq, bound.minId.ms, bound.minId.seq) >= 0;
      if (done) break;
      if (cursor.dead) continue;
      this.nodes.listener?.beforeKill(node, at);
      node.kill(at);
      this.#length--;
      removed++;
    }
    return removed;
  }

  /** Visits entries in order from id `from` on until `visit` returns false; it must change nothing. */
  walk(visit: (entry: StreamCursor) => boolean, from: StreamId = MIN_ID): void {
    const start = Math.max(this.nodes.start, this.nodes.of(from.ms, from.seq));
    if (start >= this.nodes.end) return;
    const cursor = new StreamCursor(this.nodes.at(start));
    let skipping = true;
    for (let i = start; i < this.nodes.end; i++) {
      const node = this.nodes.at(i);
      if (skipping && node.endsBefore(from)) continue;
      cursor.enter(node);
      for (let at = 0; at < node.used; at = cursor.end) {
        cursor.read(at);
        if (cursor.dead) continue;
        if (skipping) {
          if (compareParts(cursor.ms, cursor.seq, from.ms, from.seq) < 0) continue;
          skipping = false;
        }
        if (!visit(cursor)) return;
      }
    }
  }

  /** Like {@link walk}, but backwards from `from`. */
  walkBack(visit: (entry: StreamCursor) => boolean, from: StreamId): void {
    const start = this.nodes.of(from.ms, from.seq);
    if (start < this.nodes.start) return;
    const cursor = new StreamCursor(this.nodes.at(start));
    for (let i = start; i >= this.nodes.start; i--) {
      const node = this.nodes.at(i);
      cursor.enter(node);
      // The last entry is requested most often, and is found without reading the others.
      const withLast = compareParts(node.lastMs, node.lastSeq, from.ms, from.seq) <= 0;
      if (withLast) {
        cursor.read(node.lastAt);
        if (!cursor.dead && !visit(cursor)) return;
      }
      const places = placesUpTo(cursor, from, withLast ? node.lastAt : node.used);
      for (let k = places.length - 1; k >= 0; k--) {
        cursor.read(places[k] as number);
        if (!visit(cursor)) return;
      }
    }
  }

  copy(): StreamEntries {
    const copy = new StreamEntries();
    for (let i = this.nodes.start; i < this.nodes.end; i++)
      copy.nodes.push(this.nodes.at(i).copy());
    copy.#length = this.#length;
    copy.#first = this.#first;
    copy.#last = this.#last;
    return copy;
  }

  /** Visits the nodes in order, for saving. */
  forEachNode(visit: (node: SavedNode) => void): void {
    for (let i = this.nodes.start; i < this.nodes.end; i++) visit(this.nodes.at(i).save());
  }

  /** Adds a saved node, which must follow the existing ones. */
  restoreNode(saved: SavedNode): void {
    this.adopt(restoredNode(saved));
  }

  /** The same for a node that is already restored. */
  adopt(node: StreamNode): void {
    this.nodes.push(node);
    this.#recount(node.live);
  }

  /** Adds entries, as another node stores them, to the last node. */
  extendLast(entries: Uint8Array): void {
    const node = this.nodes.edit(this.nodes.end - 1);
    const { used, live } = node;
    node.extend(entries);
    countEntries(node, used);
    this.nodes.usedBytes += entries.length;
    this.#recount(node.live - live);
  }

  /** Marks the live entry at `at` in node `i` as deleted. The node stays. */
  killAt(i: number, at: number): void {
    const node = this.nodes.edit(i);
    this.nodes.listener?.beforeKill(node, at);
    node.kill(at);
    this.#recount(-1);
  }

  /** Removes node `i` with its entries. */
  removeNode(i: number): void {
    this.#recount(-this.nodes.at(i).live);
    this.nodes.remove(i);
  }

  #recount(more: number): void {
    this.#length += more;
    this.#first = undefined;
    this.#last = undefined;
  }
}
