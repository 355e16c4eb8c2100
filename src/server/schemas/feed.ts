/** The JSON in and around the feed of a whole cluster. */
import {
  COUNT,
  FLAG,
  fields,
  list,
  NUMBER,
  nullable,
  object,
  type Schema,
  SLOT,
  STRING,
  tuple,
} from './shapes.ts';

const MAX_PLACES = 4096;
const RANGES = list(object({ first: SLOT, last: SLOT }));
const RULE = { anyOf: [object({ slot: SLOT, db: COUNT }), object({ slot: SLOT, prefix: STRING })] };
const SCOPE = { slots: RANGES, rules: list(RULE) };

export const FEED_SCOPE: Schema = object(SCOPE);

export const FEED_MARK: Schema = {
  anyOf: [
    object({ kind: { const: 'lock' }, id: STRING }),
    object({ kind: { const: 'commit' }, id: STRING, home: STRING }),
    object({ kind: { const: 'decide' }, id: STRING, writers: list(STRING) }),
    object(
      { kind: { enum: ['release', 'take', 'return'] }, id: STRING, slots: RANGES },
      {
        target: STRING,
        expiring: COUNT,
        isAbridged: FLAG,
        definitions: list(tuple(STRING, STRING)),
      },
    ),
    object({ kind: { const: 'scope' }, ...SCOPE }),
    object({ kind: { const: 'rules' } }),
    object({ kind: { const: 'slots' }, slots: RANGES }),
  ],
};

export const FEED_CURSOR: Schema = object(
  {
    consumer: { type: 'string', pattern: '^\\w{1,40}$' },
    time: COUNT,
    places: list(
      object({ group: STRING, id: STRING, offset: COUNT, defines: FLAG, moved: list(COUNT) }),
      MAX_PLACES,
    ),
  },
  { hasEnded: { const: true }, missedMoves: list(COUNT) },
);

export const FEED_COVERAGE: Schema = object(
  { scope: { enum: ['cluster', 'group'] }, slots: RANGES, groups: list(STRING) },
  {
    ...fields(STRING, 'address alias'),
    seized: COUNT,
    clusters: list(tuple(STRING, STRING)),
    ...fields(list(STRING), 'follows roots'),
  },
);

export const FEED_FACTS: Schema = object(
  {
    id: STRING,
    ...fields(COUNT, 'end markedAt applied snapshot'),
    time: NUMBER,
    ...fields(nullable(NUMBER), 'openFor sourceTime'),
    isCopying: FLAG,
  },
  { limit: COUNT, isBusy: FLAG },
);

export const FEED_PROGRESS: Schema = object(
  {
    id: STRING,
    end: COUNT,
    consumers: list(tuple(STRING, COUNT)),
  },
  { replicas: list(tuple(STRING, COUNT)), slots: RANGES, ancestry: list(tuple(STRING, COUNT)) },
);

export const FEED_EXPORT: Schema = object(
  {
    ...fields(STRING, 'id cluster'),
    ...fields(COUNT, 'offset markedAt version'),
    time: NUMBER,
    slots: RANGES,
    ...fields(list(STRING), 'libraries indexes'),
  },
  { relations: list({ enum: ['behind', 'ahead', 'forked', null] }), missedMoves: list(COUNT) },
);

export const FOLLOW_CHECK: Schema = object({
  ...fields(FLAG, 'isNew isLoading isShort'),
  state: nullable(
    object(
      { host: STRING, port: COUNT, attempt: COUNT, halt: nullable(STRING) },
      { generation: COUNT, skippedWrites: COUNT, head: STRING, batch: STRING },
    ),
  ),
});

export const ARCHIVE_ORIGIN: Schema = object(
  {
    scope: { enum: ['cluster', 'group'] },
    ...fields(list(STRING), 'groups members'),
    history: list(object({ time: COUNT, slots: RANGES })),
  },
  { isOfStandby: FLAG },
);

/** Names have one char for each byte. */
const NAME: Schema = { type: 'string', pattern: '^[\\x00-\\xff]*$' };

export const PRODUCERS_NOTE: Schema = object({
  facts: object(fields(COUNT, 'duration maxSize added duplicates')),
  forget: { anyOf: [{ const: 'all' }, list(tuple(NAME, NAME))] },
  remember: list(tuple(NAME, NAME, NAME)),
});
