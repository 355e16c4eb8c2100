import {
  type FeatureLevel,
  FIFTH_LEVEL,
  FOURTH_LEVEL,
  NEWEST_LEVEL,
} from '../../base/feature-level.ts';
import { Aggregation } from '../../search/aggregate/aggregation.ts';
import { HybridSearch } from '../../search/hybrid/hybrid-search.ts';
import type { IndexRead } from '../../search/index-read.ts';
import { InfoRead } from '../../search/info-read.ts';
import { ProfileRead } from '../../search/profile/profile-read.ts';
import { SearchRead } from '../../search/search-read.ts';
import { TagValuesRead } from '../../search/tag-values.ts';

type Reader = (words: readonly string[], level: FeatureLevel) => IndexRead;

/** The commands on the contents of an index. Each reads the arguments after its name. */
const READERS: ReadonlyMap<string, Reader> = new Map<string, Reader>([
  ['ft.search', (words, level) => new SearchRead(words, level)],
  ['ft.info', (words, level) => new InfoRead(words, level)],
  ['ft.tagvals', (words) => new TagValuesRead(words)],
  ['ft.aggregate', (words) => new Aggregation(words)],
  ['ft.hybrid', (words) => new HybridSearch(words)],
]);

/** As in release 0.3, at feature level 3 any other command than FT.INFO is a search. */
export function indexRead(
  command: string,
  words: readonly string[],
  level: FeatureLevel = NEWEST_LEVEL,
): IndexRead {
  const name = command.toLowerCase();
  if (name === 'ft.profile' && level >= FIFTH_LEVEL) return new ProfileRead(words);
  const reader = level >= FOURTH_LEVEL || name === 'ft.info' ? READERS.get(name) : undefined;
  return reader === undefined ? new SearchRead(words, level) : reader(words, level);
}
