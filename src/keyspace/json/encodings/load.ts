/** Reads a document in any encoding version that Redis's JSON module reads. */
import { type FeatureLevel, FOURTH_LEVEL, NEWEST_LEVEL } from '../../../base/feature-level.ts';
import { HIGHEST_LIMITS } from '../../limits.ts';
import type { BuildContext } from '../../rdb/codec.ts';
import { demand, Malformed } from '../../rdb/malformed.ts';
import type { ModuleReader } from '../../rdb/module.ts';
import { JsonDocument } from '../document.ts';
import { JsonError } from '../error.ts';
import { type Meter, UNMETERED } from '../meter.ts';
import { parseJson } from '../parse.ts';
import { cborText } from './cbor.ts';
import { treeText } from './tree.ts';

/** A document as its text. Every Redis since RedisJSON 2.0 reads it, and so does Valkey. */
export const TEXT_VERSION = 3;

interface Encoding {
  /** The first feature level that reads it. */
  readonly level: FeatureLevel;
  /** The text is not checked yet. `meter` pays for text that the stored bytes do not hold as such. */
  read(from: ModuleReader, meter: Meter): string;
}

const ENCODINGS: Readonly<Record<number, Encoding>> = {
  0: { level: FOURTH_LEVEL, read: treeText },
  2: { level: FOURTH_LEVEL, read: textBeforeIndex },
  [TEXT_VERSION]: { level: 3, read: (from) => from.text() },
  4: { level: FOURTH_LEVEL, read: (from, meter) => cborText(from.bytes(), meter) },
};

/** Previews of RedisJSON 2 could add two strings about a search index, which Redis ignores too. */
function textBeforeIndex(from: ModuleReader): string {
  const text = from.text();
  if (from.unsigned() > 0) {
    from.bytes();
    from.bytes();
  }
  return text;
}

/** Undefined: no feature level reads this encoding version. */
export function levelOfEncoding(version: number): FeatureLevel | undefined {
  return ENCODINGS[version]?.level;
}

/** A document that another server has stored is only held to the highest limits. Throws `Malformed`. */
export function loadDocument(
  from: ModuleReader,
  version: number,
  { level = NEWEST_LEVEL, costs = UNMETERED }: Pick<BuildContext, 'level' | 'costs'>,
): JsonDocument {
  const encoding = ENCODINGS[version];
  demand(
    encoding !== undefined && encoding.level <= level,
    `a JSON document of encoding version ${version}`,
  );
  const { jsonMaxDocumentSize, jsonMaxPathLimit } = HIGHEST_LIMITS;
  try {
    const text = encoding.read(from, costs);
    demand(text.length <= jsonMaxDocumentSize, `a JSON document of ${text.length} bytes`);
    return JsonDocument.of(parseJson(text, jsonMaxPathLimit, UNMETERED).text);
  } catch (error) {
    if (error instanceof JsonError) throw new Malformed(`a bad JSON document (${error.message})`);
    throw error;
  }
}
