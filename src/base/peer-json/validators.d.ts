/** The module that tools/schemas.ts generates from `src/server/schemas`. */

export type SchemaName =
  | 'hello'
  | 'report'
  | 'greeting'
  | 'introduction'
  | 'addressBook'
  | 'places'
  | 'subscribers'
  | 'news'
  | 'piece'
  | 'slotFacts'
  | 'slotMapFacts'
  | 'groupIdentity'
  | 'partDetail'
  | 'searchPart'
  | 'searchProfile'
  | 'aggregatePart'
  | 'hybridPart'
  | 'infoPart'
  | 'tagsPart'
  | 'statisticsPart'
  | 'queryStatistics'
  | 'questionFrame'
  | 'answerFrame'
  | 'answer'
  | 'nodeStatus'
  | 'groupReports'
  | 'samples'
  | 'events'
  | 'listing'
  | 'nodeRequest'
  | 'nodeAnswers'
  | 'commandRequest'
  | 'invalidations'
  | 'relayedCall'
  | 'trackingCounts'
  | 'producersNote'
  | 'feedScope'
  | 'feedMark'
  | 'feedCursor'
  | 'feedCoverage'
  | 'feedFacts'
  | 'feedProgress'
  | 'feedExport'
  | 'followCheck'
  | 'archiveOrigin'
  | 'null'
  | 'flag'
  | 'count'
  | 'text'
  | 'textOrNull'
  | 'texts'
  | 'integers'
  | 'object';

export interface Validator {
  (value: unknown): boolean;
  /** Of the last call. */
  readonly errors?: readonly { readonly instancePath: string; readonly message?: string }[] | null;
}

export const validators: Readonly<Record<SchemaName, Validator>>;
