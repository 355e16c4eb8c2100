import { INT64_MAX, type ParameterOf } from '../parameter.ts';

export type CursorSetting = 'searchCursorMaxIdle' | 'searchIndexCursorLimit';

/** The cursors of FT.AGGREGATE, which each node holds for its own clients. */
export const CURSOR_PARAMETERS: Readonly<Record<CursorSetting, ParameterOf<number>>> = {
  searchCursorMaxIdle: {
    name: 'search-cursor-max-idle',
    type: 'int',
    default: 300_000,
    min: 1,
    max: INT64_MAX,
    unit: 'ms',
    change: 'any-time',
    text: 'Time after which a cursor of `FT.AGGREGATE` that nobody reads is dropped. `MAXIDLE` can shorten it.',
  },
  searchIndexCursorLimit: {
    name: 'search-index-cursor-limit',
    type: 'int',
    default: 128,
    min: 0,
    max: INT64_MAX,
    change: 'any-time',
    text: 'Number of open cursors that this node holds for one index.',
  },
};
