import { fail } from '../base/assert.ts';
import { type Reply, SetReply } from '../resp/reply.ts';
import type { SearchIndex } from './contents/search-index.ts';
import type { SearchContext } from './context.ts';
import { noSuchIndex, refuse } from './errors.ts';
import type { IndexHead, IndexRead } from './index-read.ts';
import type { QueryOptions } from './query/options.ts';

/** A group's part is one string, in which a byte may take six. */
const PART_BYTES_PER_CHAR = 6;

interface TagsPart {
  readonly tags: readonly string[];
}

/** FT.TAGVALS. */
export class TagValuesRead implements IndexRead<TagsPart> {
  readonly command = 'ft.tagvals';
  readonly partSchema = 'tagsPart';
  readonly timeout = 0;
  readonly queries: readonly QueryOptions[] = [];
  readonly index: string;
  readonly unknownIndex: string;
  readonly #field: string;

  constructor([index = '', field = '']: readonly string[]) {
    this.index = index;
    this.unknownIndex = noSuchIndex(index);
    this.#field = field;
  }

  reply(index: SearchIndex, context: SearchContext): Reply {
    return new SetReply(this.part(index, context).tags);
  }

  part(index: SearchIndex, { budget }: SearchContext): TagsPart {
    const field = index.schema.fields.get(this.#field) ?? refuse('No such field');
    if (field.type !== 'TAG') refuse('Not a tag field');
    if (field.flags.has('NOINDEX')) return { tags: [] };
    const { dictionary, postings } = index.field(field).terms ?? fail('a TAG field has terms');
    const { documents, failures } = index.count();
    const areAllServed = documents + failures === index.keys.size;
    budget.look(areAllServed ? dictionary.size : postings.size);
    const isServed = (id: number): boolean =>
      areAllServed ||
      postings.documentsIn([postings.span({ min: id, max: id })]).some(index.isVisible);
    const tags = dictionary.firstWhere(dictionary.size, isServed).map((id) => {
      const tag = dictionary.text(id);
      budget.put(1);
      budget.spendBytes(tag.length * PART_BYTES_PER_CHAR);
      return tag;
    });
    return { tags };
  }

  merge(_head: IndexHead, parts: readonly TagsPart[]): Reply {
    return new SetReply([...new Set(parts.flatMap(({ tags }) => tags))].sort());
  }
}
