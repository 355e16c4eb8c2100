/** What a group answers to RAFT.SLOTS STATE, and to its part of a command across groups. */
import {
  COUNT,
  FLAG,
  fields,
  INTEGER,
  list,
  NUMBER,
  nullable,
  object,
  record,
  ref,
  type Schema,
  SLOT,
  STRING,
  tuple,
} from './shapes.ts';

const RANGE = { first: SLOT, last: SLOT };
const RANGES = list(object(RANGE));
const EPOCH_RANGES = list(object({ ...RANGE, epoch: NUMBER }));
const SCOPE = { anyOf: [object({ db: COUNT }), object({ prefix: STRING })] };
const PLACEMENT = object({
  ...fields(NUMBER, 'version epochShift'),
  rules: list({ ...object({ slot: SLOT }), ...SCOPE }),
});
const NODE = object(
  { name: STRING, host: STRING, port: NUMBER },
  { tlsPort: NUMBER, down: STRING },
);

/** It is less strict than `news`, because balsa-admin must also read a map that needs repair. */
const SLOT_STATE = object(
  {
    ...fields(STRING, 'self cluster'),
    ranges: list(object({ ...RANGE, epoch: NUMBER, group: STRING })),
    groups: list(
      object(
        { id: STRING, version: NUMBER, status: STRING, nodes: list(NODE) },
        { cluster: STRING },
      ),
    ),
    arrivals: list(object({ source: STRING, slots: EPOCH_RANGES })),
    departure: nullable(object({ target: STRING, slots: EPOCH_RANGES })),
    stale: RANGES,
  },
  {
    placement: PLACEMENT,
    declined: EPOCH_RANGES,
    external: object(fields(RANGES, 'importing migrating')),
  },
);

export const SLOT_FACTS: Schema = object(
  {
    state: nullable(SLOT_STATE),
    isLeader: FLAG,
    moves: list(object({ target: STRING, slots: RANGES, state: STRING, movedSlots: NUMBER })),
    crossSlotCommand: nullable(STRING),
    status: ref('nodeStatus'),
  },
  {
    placement: PLACEMENT,
    suggestions: list({ ...object({ samples: NUMBER }), ...SCOPE }),
    joinFailure: nullable(STRING),
    backupSet: STRING,
    ...fields(FLAG, 'isAwaited isReplayingAlone restartsEmpty'),
  },
);

// Nodes read only these parts of that answer, so that routing does not depend on the rest.
export const SLOT_MAP_FACTS: Schema = object({
  state: { allOf: [object({ self: STRING }), ref('news')] },
});
export const GROUP_IDENTITY: Schema = object({
  status: object({ raft: object({ groupId: STRING }) }),
});

const KEY_NAMES = list(object({ db: INTEGER, key: STRING }));

export const PART_DETAIL: Schema = object(
  {},
  {
    reason: STRING,
    hasRun: FLAG,
    span: object({ time: NUMBER }, { until: NUMBER, timeOffset: NUMBER }),
    times: record(NUMBER),
    missing: object(
      { keys: KEY_NAMES, patterns: KEY_NAMES, scripts: list(STRING) },
      { time: NUMBER, steps: NUMBER, predicted: COUNT },
    ),
    loan: object({
      group: STRING,
      keys: KEY_NAMES,
      ...fields(NUMBER, 'time size memory'),
      isShort: FLAG,
    }),
  },
);

const INDEX = fields(STRING, 'name definition');
const ROW = tuple(STRING, nullable(STRING), nullable(STRING), list(tuple(STRING, STRING)));
const INDEX_COUNTS = object(
  fields(COUNT, 'documents failures terms records sortTexts vectorBytes'),
  fields(COUNT, 'words postings positions'),
);
const FAILED = list(
  object(
    { ...fields(COUNT, 'place count version'), ...fields(STRING, 'key reason') },
    { placeInEntry: COUNT },
  ),
);

export const QUERY_STATISTICS: Schema = list(
  nullable(
    object({ ...fields(COUNT, 'documents length'), terms: list(list(tuple(STRING, COUNT))) }),
  ),
);

const OF_QUERIES = {
  settings: object(
    fields(
      INTEGER,
      'searchDefaultDialect searchMaxSearchResults searchMaxAggregateResults searchMinPrefix',
    ),
  ),
  profile: ref('searchProfile'),
};
const CONDITION = object({
  ...fields(COUNT, 'depth matches'),
  type: STRING,
  term: nullable(STRING),
  time: NUMBER,
});
export const SEARCH_PROFILE: Schema = object({
  time: nullable(NUMBER),
  queries: list(list(CONDITION)),
  stages: list(object({ type: STRING, rows: COUNT, time: NUMBER })),
});

// A group that lacks the index answers null.
export const SEARCH_PART: Schema = nullable(
  object(
    { ...INDEX, total: COUNT, nearest: nullable({ ...INTEGER, minimum: 0 }), rows: list(ROW) },
    { ...OF_QUERIES, ranks: list(tuple(nullable(STRING), COUNT)), places: list(COUNT) },
  ),
);
export const INFO_PART: Schema = nullable(
  object({ ...INDEX, counts: INDEX_COUNTS }, { failed: FAILED }),
);
export const TAGS_PART: Schema = nullable(object({ ...INDEX, tags: list(STRING) }));
export const STATISTICS_PART: Schema = nullable(object(INDEX, { statistics: QUERY_STATISTICS }));

/** `search/aggregate/wire.ts` checks what the strings of a row say. */
const WIRE_ROWS = list(list(STRING));

export const AGGREGATE_PART: Schema = nullable(
  object(
    {
      ...INDEX,
      ...fields(COUNT, 'matches dropped seed'),
      rows: WIRE_ROWS,
      distances: list(STRING),
      nearest: nullable(tuple({ ...INTEGER, minimum: 0 }, STRING)),
    },
    OF_QUERIES,
  ),
);
export const HYBRID_PART: Schema = nullable(
  object(
    { ...INDEX, ...fields(WIRE_ROWS, 'text vector'), seed: COUNT },
    { ...OF_QUERIES, time: NUMBER },
  ),
);
