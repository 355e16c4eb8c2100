import { type ByteReader, Malformed } from '../snapshot/byte-reader.ts';
import type { ByteWriter } from '../snapshot/byte-writer.ts';
import type { Changes } from '../snapshot/changes.ts';
import type { LoadContext, ValueForm, ValueLoader } from '../snapshot/value-form.ts';
import { KIND_STREAM } from '../snapshot/value-parts.ts';
import { PENDING_WORDS } from './group.ts';
import { compareIds } from './id.ts';
import { idAt } from './id-list.ts';
import { type IdChunk, IdTable } from './id-table.ts';
import type { StreamNode } from './node.ts';
import type { ProducerFacts } from './producers.ts';
import { StreamParts } from './snapshot-parts.ts';
import {
  decodeProducerFacts,
  decodeReceiptPage,
  type LoadedReceipts,
  makeProducers,
} from './snapshot-producers.ts';
import {
  CHUNK,
  decodeChunk,
  decodeFacts,
  decodeGroup,
  decodeNode,
  decodePage,
  encodeFacts,
  encodeNode,
  GROUP,
  type GroupFacts,
  makeGroup,
  NODE,
  PAGE,
  RECEIPTS,
} from './snapshot-records.ts';
import { Stream } from './stream.ts';

/** A stream without groups and producers is one piece if its only node has at most this many bytes. */
const SMALL_NODE_BYTES = 1024;

function isSmall(stream: Stream): boolean {
  const { nodes } = stream.entries;
  if (stream.groups.length > 0 || stream.producers !== undefined || nodes.count > 1) return false;
  return nodes.count === 0 || nodes.at(nodes.start).used <= SMALL_NODE_BYTES;
}

function partsOf(stream: Stream, changes: Changes): StreamParts | undefined {
  if (stream.parts instanceof StreamParts) return stream.parts;
  if (isSmall(stream)) return undefined;
  const parts = new StreamParts(changes, stream).enlist();
  stream.parts = parts;
  return parts;
}

/** Writes the stream's own data, the number of nodes, and the node if there is one. */
function encode(stream: Stream, into: ByteWriter): void {
  const { nodes } = stream.entries;
  encodeFacts(stream, into);
  into.byte(nodes.count);
  for (let i = nodes.start; i < nodes.end; i++) encodeNode(nodes.at(i), into);
}

function decode(from: ByteReader): Stream {
  const stream = new Stream();
  decodeFacts(stream, from);
  if (from.byte() > 0) stream.entries.adopt(decodeNode(from));
  return stream;
}

/** What has been loaded of a group. */
interface LoadedGroup {
  readonly part: number;
  facts: GroupFacts | null;
  /** Pages by their index. */
  readonly pages: Map<number, LoadedPage>;
  readonly chunks: LoadedChunk[];
}

interface LoadedPage {
  readonly part: number;
  readonly consumers: ReturnType<typeof decodePage>;
}

interface LoadedChunk {
  readonly part: number;
  readonly chunk: IdChunk;
}

/** Collects parts as they come, and puts them in order at the end. */
class StreamLoader implements ValueLoader {
  readonly parts: StreamParts;
  readonly #stream: Stream = new Stream();
  readonly #expected: { readonly size: number; readonly nodes: number; readonly groups: number };
  readonly #nodes: { readonly part: number; readonly node: StreamNode }[] = [];
  /** By the number of the group's own part. */
  readonly #groups: Map<number, LoadedGroup> = new Map();
  readonly #producers: { readonly facts: ProducerFacts; readonly size: number } | undefined;
  readonly #receipts: LoadedReceipts[] = [];

  constructor(id: number, header: ByteReader, { changes }: LoadContext) {
    decodeFacts(this.#stream, header);
    const size = header.varint();
    const nodes = header.varint();
    this.#expected = { size, nodes, groups: header.varint() };
    if (header.remaining > 0)
      this.#producers = { facts: decodeProducerFacts(header), size: header.varint() };
    this.parts = new StreamParts(changes, this.#stream, id);
  }

  part(part: number, from: ByteReader): boolean {
    const what = from.byte();
    if (what === NODE) {
      const node = decodeNode(from, this.#nodes.at(-1)?.node.names);
      this.#nodes.push({ part, node });
    } else if (what === GROUP) {
      this.#group(part).facts = decodeGroup(from);
    } else if (what === PAGE) {
      const { pages } = this.#group(from.varint());
      pages.set(from.varint(), { part, consumers: decodePage(from) });
    } else if (what === CHUNK) {
      this.#group(from.varint()).chunks.push({ part, chunk: decodeChunk(from) });
    } else if (what === RECEIPTS) {
      this.#receipts.push(decodeReceiptPage(part, from));
    } else {
      throw new Malformed(`a part of a stream of the unknown kind ${what}`);
    }
    from.end();
    return true;
  }

  finish(): Stream {
    const stream = this.#stream;
    const { entries } = stream;
    this.#nodes.sort((a, b) => compareIds(firstId(a.node), firstId(b.node)));
    for (const { part, node } of this.#nodes) {
      entries.adopt(node);
      this.parts.attachNode(part, node);
    }
    for (const group of this.#groups.values()) this.#addGroup(group);
    const { size, nodes, groups } = this.#expected;
    this.#demand(entries.nodeCount === nodes && stream.size === size, 'nodes');
    this.#demand(stream.groups.length === groups, 'groups');
    this.#addProducers();
    this.parts.restored();
    stream.parts = this.parts;
    return stream;
  }

  #addGroup({ part, facts, pages, chunks }: LoadedGroup): void {
    if (facts === null)
      throw new Malformed(`value ${this.parts.id} has parts of group ${part} only`);
    chunks.sort((a, b) => compareIds(idAt(a.chunk.words, 0), idAt(b.chunk.words, 0)));
    const pending = new IdTable(PENDING_WORDS);
    for (const { chunk } of chunks) pending.restoreChunk(chunk);
    const ordered = [...pages].sort(([a], [b]) => a - b).map(([, page]) => page);
    this.#demand(
      ordered.every((_page, i) => pages.has(i)),
      'consumers',
    );
    const consumers = ordered.flatMap((page) => page.consumers);
    const group = makeGroup(facts, consumers, pending);
    this.#demand(this.#stream.group(facts.name) === undefined, 'group names');
    this.#stream.addGroup(group);
    this.parts.attachGroup(group, {
      part,
      pages: ordered.map((page) => page.part),
      chunks: chunks.map((chunk) => chunk.part),
    });
  }

  #addProducers(): void {
    if (this.#producers === undefined) {
      this.#demand(this.#receipts.length === 0, 'producers');
      return;
    }
    const producers = makeProducers(this.#producers.facts, this.#receipts, (part, page) =>
      this.parts.attachReceipts(part, page),
    );
    this.#demand(producers.size === this.#producers.size, 'receipts');
    this.#stream.producers = producers;
  }

  #group(part: number): LoadedGroup {
    let group = this.#groups.get(part);
    if (group === undefined) {
      group = { part, facts: null, pages: new Map(), chunks: [] };
      this.#groups.set(part, group);
    }
    return group;
  }

  #demand(isSound: boolean, what: string): void {
    if (!isSound) throw new Malformed(`value ${this.parts.id} has not the ${what} it had`);
  }
}

function firstId({ firstMs, firstSeq }: StreamNode): { ms: typeof firstMs; seq: typeof firstSeq } {
  return { ms: firstMs, seq: firstSeq };
}

/** Streams in snapshots: stored by nodes and groups, unless they are small. */
export const streamForm: ValueForm<Stream> = {
  kind: KIND_STREAM,
  parts: partsOf,
  attached: ({ parts }) => (parts instanceof StreamParts ? parts : undefined),
  encode,
  decode,
  load: (id, header, context) => new StreamLoader(id, header, context),
};
