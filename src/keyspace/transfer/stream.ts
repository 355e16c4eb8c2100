import { FIFTH_LEVEL, SECOND_LEVEL } from '../../base/feature-level.ts';
import type { ByteReader } from '../snapshot/byte-reader.ts';
import type { ConsumerGroup } from '../stream/group.ts';
import { formatId } from '../stream/id.ts';
import { decodeFacts, encodeFacts } from '../stream/snapshot-records.ts';
import { Stream } from '../stream/stream.ts';
import type { Value } from '../value.ts';
import { demand, type PatchWriter, type Sender, type Target } from './patch.ts';
import {
  ADD_NODE,
  addNode,
  EntriesSender,
  EXTEND_NODE,
  extendNode,
  KILL_ENTRIES,
  killEntries,
  REMOVE_NODE,
  removeNode,
} from './stream-entries.ts';
import {
  GroupsSender,
  PUT_GROUP,
  PUT_RELEASED,
  patchGroup,
  putGroup,
  REMOVE_GROUP,
} from './stream-groups.ts';
import {
  PRODUCER_FACTS,
  ProducersSender,
  PUT_RECEIPT,
  patchProducers,
  REMOVE_RECEIPT,
} from './stream-producers.ts';

/** The operation for the stream's own ids and counter. This number is in logs forever. */
const FACTS = 1;
const FACTS_COST = 64;

function factsOf({ lastId, maxDeletedId, entriesAdded }: Stream): string {
  return `${formatId(lastId.ms, lastId.seq)} ${formatId(maxDeletedId.ms, maxDeletedId.seq)} ${entriesAdded}`;
}

export class StreamSender implements Sender {
  readonly #stream: Stream;
  readonly #entries: EntriesSender;
  readonly #groups: GroupsSender;
  readonly #producers: ProducersSender;
  #sentFacts = '';

  constructor(stream: Stream) {
    this.#stream = stream;
    this.#entries = new EntriesSender(stream.entries.nodes);
    this.#groups = new GroupsSender(stream);
    this.#producers = new ProducersSender(stream);
  }

  get isValid(): boolean {
    return this.#entries.isValid && this.#groups.isValid && this.#producers.isValid;
  }

  get backlog(): number {
    const facts = factsOf(this.#stream) === this.#sentFacts ? 0 : FACTS_COST;
    return facts + this.#entries.backlog + this.#groups.backlog + this.#producers.backlog;
  }

  write(patch: PatchWriter): void {
    this.#entries.write(patch);
    this.#groups.write(patch);
    this.#producers.write(patch);
    const facts = factsOf(this.#stream);
    if (facts === this.#sentFacts || !patch.begin(FACTS, FACTS_COST)) return;
    encodeFacts(this.#stream, patch.into);
    this.#sentFacts = facts;
  }

  close(): void {
    this.#entries.close();
    this.#groups.close();
    this.#producers.close();
  }
}

export function patchStream(old: Value | undefined, from: ByteReader, { level }: Target): Value {
  const stream = old ?? new Stream();
  demand(stream instanceof Stream, 'the key has no stream');
  let group: ConsumerGroup | undefined;
  while (from.remaining > 0) {
    const operation = from.byte();
    switch (operation) {
      case FACTS:
        decodeFacts(stream, from);
        break;
      case ADD_NODE:
        addNode(stream.entries, from);
        break;
      case EXTEND_NODE:
        extendNode(stream.entries, from);
        break;
      case KILL_ENTRIES:
        killEntries(stream.entries, from);
        break;
      case REMOVE_NODE:
        removeNode(stream.entries, from);
        break;
      case PUT_GROUP:
        group = putGroup(stream, from);
        break;
      case REMOVE_GROUP:
        demand(stream.removeGroup(from.text()), 'no such group');
        group = undefined;
        break;
      case PRODUCER_FACTS:
      case PUT_RECEIPT:
      case REMOVE_RECEIPT:
        demand(level >= FIFTH_LEVEL, 'an unknown operation');
        patchProducers(stream, operation, from);
        break;
      default:
        demand(group !== undefined, 'an operation outside a group');
        demand(operation !== PUT_RELEASED || level > SECOND_LEVEL, 'an unknown operation');
        patchGroup(group, operation, from);
    }
  }
  return stream;
}
