import { stringMemory, stringsMemory } from '../string-memory.ts';
import {
  MAX_PACKED_ELEMENT,
  pack,
  packElement,
  packedAt,
  packedNext,
  packedSeek,
  packedSplice,
} from '../tables/packed.ts';
import { packedCount, packedListpackBytes, unpackApart } from './packed.ts';
import { Ring } from './ring.ts';
import {
  type End,
  type Search,
  type Segment,
  segmentForEach,
  segmentSearch,
  type Visit,
  type VisitNumber,
} from './segment.ts';
import { LISTPACK_EMPTY_BYTES, listpackBytes, listpackEntryBytes } from './size.ts';

/** Bytes of an empty node, and of an element's place in an open one. */
const NODE_MEMORY = 200;
const ELEMENT_MEMORY = 14;

/**
 * A part of a list that Redis would keep in one listpack. It is a compact packed string until a
 * push or pop opens it; then its elements are separate strings until it is closed again.
 *
 * Elements passed in must be flat strings; those returned may be views on a packed string.
 */
export class ListNode {
  /** Its part number in snapshots of the list, while that has parts. */
  part = 0;
  /** How much of its memory the total of its list includes; -1 while it is in none. */
  counted = -1;
  #segment: Segment;
  #count: number;
  #bytes: number;
  /** Memory of the elements as separate strings. Only valid while the node is open. */
  #stringBytes = 0;

  private constructor(segment: Segment, count: number, bytes: number) {
    this.#segment = segment;
    this.#count = count;
    this.#bytes = bytes;
  }

  static ofPacked(packed: string): ListNode {
    return new ListNode(packed, packedCount(packed), packedListpackBytes(packed));
  }

  static of(elements: readonly string[]): ListNode {
    const node = new ListNode(new Ring(elements), elements.length, listpackBytes(elements));
    node.#stringBytes = stringsMemory(elements);
    return node;
  }

  get count(): number {
    return this.#count;
  }

  /** Bytes of the listpack that Redis would have. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Approximate size in bytes. */
  get memory(): number {
    const segment = this.#segment;
    if (typeof segment === 'string') return NODE_MEMORY + segment.length;
    return NODE_MEMORY + this.#stringBytes + this.#count * ELEMENT_MEMORY;
  }

  /** The same for a copy, which shares the strings of an open node. */
  get copyMemory(): number {
    return NODE_MEMORY + (this.packed?.length ?? this.#count * ELEMENT_MEMORY);
  }

  /** The elements in packed form; undefined if the node is open. */
  get packed(): string | undefined {
    return typeof this.#segment === 'string' ? this.#segment : undefined;
  }

  /** `i` is from 0 to count - 1. */
  at(i: number): string {
    const segment = this.#segment;
    return typeof segment === 'string' ? packedAt(segment, packedSeek(segment, i)) : segment.at(i);
  }

  pushHead(element: string): void {
    this.#open().pushHead(element);
    this.#added(element);
  }

  pushTail(element: string): void {
    this.#open().pushTail(element);
    this.#added(element);
  }

  /** The node must not be empty. */
  popHead(): string {
    const element = this.#open().popHead();
    this.#removed(element);
    return element;
  }

  /** The node must not be empty. */
  popTail(): string {
    const element = this.#open().popTail();
    this.#removed(element);
    return element;
  }

  /** Replaces element `i`, which must exist. */
  set(i: number, element: string): void {
    const segment = this.#segment;
    if (typeof segment === 'string' && element.length <= MAX_PACKED_ELEMENT) {
      const at = packedSeek(segment, i);
      this.#removed(packedAt(segment, at));
      const end = packedNext(segment, at);
      this.#segment = packedSplice(segment, at, end, packElement(element));
    } else {
      const ring = this.#open();
      this.#removed(ring.at(i));
      ring.set(i, element);
    }
    this.#added(element);
  }

  /** Inserts an element before number `i`, or at the end if `i` is the count. */
  insert(i: number, element: string): void {
    const segment = this.#segment;
    if (typeof segment === 'string' && element.length <= MAX_PACKED_ELEMENT) {
      const at = packedSeek(segment, i);
      this.#segment = packedSplice(segment, at, at, packElement(element));
    } else {
      this.#open().insert(i, element);
    }
    this.#added(element);
  }

  /** Keeps only elements number `from` to `to` - 1. */
  keep(from: number, to: number): void {
    const drop = this.#count - (to - from);
    if (drop * 2 > this.#count) {
      // Most are removed: copies those that stay, without looking at the rest.
      this.#become(this.#slice(from, to));
      return;
    }
    for (let i = this.#count; i > to; i--) this.popTail();
    for (let i = 0; i < from; i++) this.popHead();
  }

  /** Removes the first or last elements equal to `element`, at most `limit`. Returns how many. */
  removeMatches(element: string, limit: number, start: End): number {
    const found = this.matches(element, limit, start);
    if (found.length > 0) this.drop(found);
    return found.length;
  }

  /** Numbers of the first or last elements equal to `element`, at most `limit`, in increasing order. */
  matches(element: string, limit: number, start: End): number[] {
    const found: number[] = [];
    const search: Search = { element, from: 0, to: this.#count, start };
    this.search(search, (i) => {
      found.push(i);
      return found.length < limit;
    });
    if (start === 'tail') found.reverse();
    return found;
  }

  /** Removes the elements with these numbers, which must be in increasing order. */
  drop(found: readonly number[]): void {
    let next = 0;
    let i = 0;
    const kept: string[] = [];
    this.forEach(0, this.#count, (each) => {
      if (i++ === found[next]) next++;
      else kept.push(each);
    });
    this.#become(kept);
  }

  /** See {@link segmentSearch}. */
  search(search: Search, visit: VisitNumber): boolean {
    return segmentSearch(this.#segment, search, visit);
  }

  /** See {@link segmentForEach}. */
  forEach(from: number, to: number, visit: Visit): void {
    segmentForEach(this.#segment, from, to, visit);
  }

  /** Cuts this node before number `at` and returns the rest as another node. */
  splitOff(at: number): ListNode {
    const rest = new ListNode('', 0, 0);
    rest.#segment = this.#segment;
    rest.#become(this.#slice(at, this.#count));
    this.keep(0, at);
    return rest;
  }

  /** Appends the elements of `other`, which must not be used afterwards. */
  absorb(other: ListNode): void {
    const ring = this.#open();
    const more = other.#open();
    for (let i = 0; i < more.size; i++) ring.pushTail(more.at(i));
    this.#count += other.#count;
    this.#stringBytes += other.#stringBytes;
    this.#bytes += other.#bytes - LISTPACK_EMPTY_BYTES;
  }

  /** Whether {@link close} would do anything: the node is open and no element is too long. */
  get canClose(): boolean {
    const segment = this.#segment;
    if (typeof segment === 'string') return false;
    for (let i = 0; i < segment.size; i++) {
      if (segment.at(i).length > MAX_PACKED_ELEMENT) return false;
    }
    return true;
  }

  /** Packs the elements, unless one is too long. */
  close(): void {
    if (this.canClose) this.#segment = pack(this.#slice(0, this.#count));
  }

  copy(): ListNode {
    const segment = this.#segment;
    const own = typeof segment === 'string' ? segment : segment.copy();
    const copy = new ListNode(own, this.#count, this.#bytes);
    copy.#stringBytes = this.#stringBytes;
    return copy;
  }

  #slice(from: number, to: number): string[] {
    const out: string[] = [];
    this.forEach(from, to, (element) => {
      out.push(element);
    });
    return out;
  }

  #open(): Ring<string> {
    if (typeof this.#segment !== 'string') return this.#segment;
    const elements = unpackApart(this.#segment);
    const ring = new Ring(elements);
    this.#stringBytes = stringsMemory(elements);
    this.#segment = ring;
    return ring;
  }

  #added(element: string): void {
    this.#count++;
    this.#stringBytes += stringMemory(element);
    this.#bytes += listpackEntryBytes(element);
  }

  #removed(element: string): void {
    this.#count--;
    this.#stringBytes -= stringMemory(element);
    this.#bytes -= listpackEntryBytes(element);
  }

  /** Replaces the elements with these, in the same form. */
  #become(elements: readonly string[]): void {
    this.#segment = typeof this.#segment === 'string' ? pack(elements) : new Ring(elements);
    this.#count = elements.length;
    this.#stringBytes = stringsMemory(elements);
    this.#bytes = listpackBytes(elements);
  }
}
