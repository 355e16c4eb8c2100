import type { ByteWriter } from '../snapshot/byte-writer.ts';
import type { Changes } from '../snapshot/changes.ts';
import { NumberedParts } from '../snapshot/numbered-parts.ts';
import { KIND_STREAM } from '../snapshot/value-parts.ts';
import type { ConsumerGroup } from './group.ts';
import { IdChunk } from './id-table.ts';
import { StreamNode } from './node.ts';
import { ReceiptPage } from './producers.ts';
import { ConsumerPage, GroupParts } from './snapshot-group-parts.ts';
import { encodeProducerFacts, encodeReceiptPage } from './snapshot-producers.ts';
import {
  CHUNK,
  encodeChunk,
  encodeFacts,
  encodeGroup,
  encodeNode,
  encodePage,
  GROUP,
  NODE,
  PAGE,
  RECEIPTS,
} from './snapshot-records.ts';
import type { Stream, StreamWatch } from './stream.ts';

type StreamItem = StreamNode | GroupParts | ConsumerPage | IdChunk | ReceiptPage;

/**
 * A stream in snapshots: a part for each node and each page of receipts, and for each group those
 * of {@link GroupParts}.
 * Nodes and pending entries are ordered by id, groups by name, so their order is not stored. A part
 * starts with a byte that gives its type.
 *
 * The header is the stream's own data, then the numbers of entries, nodes and groups. If it has
 * producers, their facts and the number of receipts follow.
 */
export class StreamParts extends NumberedParts<StreamItem> implements StreamWatch {
  readonly kind: typeof KIND_STREAM = KIND_STREAM;
  readonly #stream: Stream;
  /** By part number of a chunk: that of the group it belongs to. */
  readonly #owners: number[] = [];

  constructor(changes: Changes, stream: Stream, id?: number) {
    super(changes, id);
    this.#stream = stream;
  }

  /** Adds the whole stream to the snapshot being written, the first that holds it. */
  enlist(): this {
    const { nodes } = this.#stream.entries;
    for (let i = nodes.start; i < nodes.end; i++) this.adopt(nodes.at(i));
    for (const group of this.#stream.groups) {
      this.#enter(group, (item) => this.adopt(item));
    }
    for (const page of this.#stream.producers?.pages ?? []) this.adopt(page);
    this.freezeAll(this.end);
    this.changes.enlist(this);
    return this;
  }

  addChunk(chunk: IdChunk, group: GroupParts): void {
    this.add(chunk);
    this.#owners[chunk.part] = group.part;
  }

  addGroup(group: ConsumerGroup): void {
    this.#enter(group, (item) => this.add(item));
  }

  /** Removes a group, which must not change afterwards. */
  removeGroup(group: ConsumerGroup): void {
    const { parts } = group;
    if (!(parts instanceof GroupParts)) return;
    this.remove(parts);
    for (const page of parts.pages) this.remove(page);
    for (const chunk of group.pending.chunks) this.remove(chunk);
    group.parts = undefined;
  }

  /** Takes in a group with all its parts. */
  #enter(group: ConsumerGroup, take: (item: StreamItem) => void): void {
    const parts = new GroupParts(this, group);
    take(parts);
    const slots = group.consumers.reduce((most, { slot }) => Math.max(most, slot + 1), 0);
    for (let page = parts.pages.at(-1); (page?.to ?? 0) < slots; take(page)) page = parts.addPage();
    for (const chunk of group.pending.chunks) {
      take(chunk);
      this.#owners[chunk.part] = parts.part;
    }
    group.parts = parts;
  }

  /** Gives a loaded node its part number. */
  attachNode(part: number, node: StreamNode): void {
    this.restore(part, node);
  }

  /** The same for a page of receipts. */
  attachReceipts(part: number, page: ReceiptPage): void {
    this.restore(part, page);
  }

  /** Gives a loaded group the numbers of its own part, its pages and its chunks. */
  attachGroup(
    group: ConsumerGroup,
    {
      part,
      pages,
      chunks,
    }: {
      readonly part: number;
      readonly pages: readonly number[];
      readonly chunks: readonly number[];
    },
  ): void {
    const parts = new GroupParts(this, group);
    this.restore(part, parts);
    for (const page of pages) this.restore(page, parts.addPage());
    group.pending.chunks.forEach((chunk, i) => {
      const number = chunks[i] ?? 0;
      this.restore(number, chunk);
      this.#owners[number] = part;
    });
    group.parts = parts;
  }

  header(into: ByteWriter): void {
    encodeFacts(this.#stream, into);
    into.varint(this.#stream.size);
    into.varint(this.#stream.entries.nodeCount);
    into.varint(this.#stream.groups.length);
    const { producers } = this.#stream;
    if (producers === undefined) return;
    encodeProducerFacts(producers.facts, into);
    into.varint(producers.size);
  }

  encode(part: number, into: ByteWriter): boolean {
    const item = this.item(part);
    if (item === undefined) return false;
    if (item instanceof StreamNode) {
      into.byte(NODE);
      encodeNode(item, into);
    } else if (item instanceof IdChunk) {
      into.byte(CHUNK);
      into.varint(this.#owners[part] ?? 0);
      encodeChunk(item, into);
    } else if (item instanceof ReceiptPage) {
      into.byte(RECEIPTS);
      encodeReceiptPage(item, into);
    } else if (item instanceof ConsumerPage) {
      into.byte(PAGE);
      into.varint(item.owner.part);
      encodePage(item, into);
    } else {
      into.byte(GROUP);
      encodeGroup(item.group, into);
    }
    return true;
  }
}
