import { type FeatureLevel, FOURTH_LEVEL, NEWEST_LEVEL } from '../base/feature-level.ts';
import type { Reply } from '../resp/reply.ts';
import { resolveIndex } from './catalog.ts';
import type { SearchIndex } from './contents/search-index.ts';
import type { SearchContext } from './context.ts';
import { UNKNOWN_INDEX } from './errors.ts';
import { type FieldFailures, failuresOf } from './failures.ts';
import type { IndexHead, IndexRead } from './index-read.ts';
import { type Counts, countsOf, infoReply } from './info.ts';
import type { QueryOptions } from './query/options.ts';

interface InfoPart {
  readonly counts: Counts;
  readonly failed?: readonly FieldFailures[];
}

/** FT.INFO. */
export class InfoRead implements IndexRead<InfoPart> {
  readonly command = 'ft.info';
  readonly partSchema = 'infoPart';
  readonly timeout = 0;
  readonly queries: readonly QueryOptions[] = [];
  readonly unknownIndex: string = UNKNOWN_INDEX;
  readonly index: string;
  readonly #level: FeatureLevel;

  constructor([index = '']: readonly string[], level: FeatureLevel = NEWEST_LEVEL) {
    this.index = index;
    this.#level = level;
  }

  reply(index: SearchIndex, context: SearchContext): Reply {
    const name = resolveIndex(context.keyspace, this.index) ?? '';
    const { counts, failed } = this.part(index, context);
    return infoReply(name, index.schema, counts, failed);
  }

  part(index: SearchIndex, { budget }: SearchContext): InfoPart {
    const counts = countsOf(index, budget);
    return this.#level < FOURTH_LEVEL ? { counts } : { counts, failed: failuresOf(index, budget) };
  }

  merge({ name, schema }: IndexHead, parts: readonly InfoPart[]): Reply {
    const sum: Record<string, number> = {};
    for (const { counts } of parts)
      for (const [what, count] of Object.entries(counts)) sum[what] = (sum[what] ?? 0) + count;
    const failed = parts.flatMap((part) => part.failed ?? []);
    return infoReply(name, schema, sum as Counts, failed);
  }
}
