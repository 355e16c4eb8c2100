import type { SchemaName } from '../base/peer-json/read.ts';
import type { SearchLimits } from '../keyspace/limits.ts';
import type { Reply } from '../resp/reply.ts';
import type { SearchIndex } from './contents/search-index.ts';
import type { SearchContext } from './context.ts';
import type { QueryOptions } from './query/options.ts';
import type { Schema } from './schema.ts';

/** An index as all groups define it. */
export interface IndexHead {
  readonly name: string;
  readonly schema: Schema;
}

/**
 * A parsed command that reads the contents of an index. With several groups, each answers with its part,
 * and the client's node merges those. Its methods may throw a `SearchError`.
 */
export interface IndexRead<Part extends object = object> {
  /** In lower case. */
  readonly command: string;
  /** A name or an alias. */
  readonly index: string;
  /** Milliseconds that it may wait for its index to be built; 0: as long as any command waits. */
  readonly timeout: number;
  /** It depends only on documents that match one of these. If there are none, it depends on all. */
  readonly queries: readonly QueryOptions[];
  /** The error if there is no such index. */
  readonly unknownIndex: string;
  /** Checks a part. That is nullable, and has the `name` and `definition` of the index added. */
  readonly partSchema: SchemaName;
  /** From feature level 5 on, this comes before each of the others. Absent: no setting concerns it. */
  configure?(settings: SearchLimits): void;
  /** The reply of a cluster with one group. */
  reply(index: SearchIndex, context: SearchContext): Reply;
  /** It travels as JSON, so it has no infinite number, and no field that `partSchema` adds. */
  part(index: SearchIndex, context: SearchContext): Part;
  merge(head: IndexHead, parts: readonly Part[]): Reply;
}
