/**
 * The JSON that servers send each other and store. tools/schemas.ts compiles these into `validators.js`,
 * for `base/peer-json/read.ts`. That runs before any package is installed, so this folder imports none.
 */

import type { SchemaName } from '../../base/peer-json/read.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import {
  MAX_AUTOMATIC_RULES,
  MAX_PREFIX_BYTES,
  MAX_RULES,
  MAX_SPREAD_PREFIXES,
  MAX_ZONE_BYTES,
} from '../../slots/placement.ts';
import { MAX_OWN_ADDRESSES, MAX_SERVERS } from './bounds.ts';
import {
  ARCHIVE_ORIGIN,
  FEED_COVERAGE,
  FEED_CURSOR,
  FEED_EXPORT,
  FEED_FACTS,
  FEED_MARK,
  FEED_PROGRESS,
  FEED_SCOPE,
  FOLLOW_CHECK,
  PRODUCERS_NOTE,
} from './feed.ts';
import {
  AGGREGATE_PART,
  GROUP_IDENTITY,
  HYBRID_PART,
  INFO_PART,
  PART_DETAIL,
  QUERY_STATISTICS,
  SEARCH_PART,
  SEARCH_PROFILE,
  SLOT_FACTS,
  SLOT_MAP_FACTS,
  STATISTICS_PART,
  TAGS_PART,
} from './group-answers.ts';
import {
  ANSWER,
  ANSWER_FRAME,
  COMMAND_REQUEST,
  INVALIDATIONS,
  NODE_ANSWERS,
  NODE_REQUEST,
  QUESTION_FRAME,
  RELAYED_CALL,
  TRACKING_COUNTS,
} from './requests.ts';
import {
  COUNT,
  FLAG,
  INTEGER,
  list,
  nullable,
  object,
  ref,
  type Schema,
  SLOT,
  STRING,
  tuple,
} from './shapes.ts';
import { EVENTS, GROUP_REPORTS, LISTING, NODE_STATUS, SAMPLES } from './status.ts';

const EPOCH = { ...COUNT, minimum: 1 };
const PORT = { type: 'integer', minimum: 1, maximum: 65535 };
const GROUP: Schema = { type: 'string', minLength: 32, maxLength: 32 };
const MAX_GROUPS = 4096;
const MAX_NODES = 256;
const MAX_HISTORY_NUMBERS = 512;

const ADDRESS: Record<string, Schema> = {
  host: { type: 'string', pattern: '^\\S{1,255}$' },
  port: PORT,
};
const NODE: Schema = object(
  { name: { type: 'string', pattern: '^\\S{40}$' }, ...ADDRESS },
  { tlsPort: PORT, down: { enum: ['leader', 'follower'] }, isReader: { const: true } },
);
const RECORD = object(
  {
    id: GROUP,
    version: COUNT,
    status: { enum: ['active', 'guest', 'forgotten'] },
    nodes: list(NODE, MAX_NODES),
  },
  { cluster: GROUP },
);
const PREFIX = { type: 'string', minLength: 1, maxLength: MAX_PREFIX_BYTES };
const ZONE = { type: 'string', minLength: 1, maxLength: MAX_ZONE_BYTES };
const RULE = {
  oneOf: [
    object({ db: COUNT, slot: SLOT }, { zone: ZONE }),
    object({ prefix: PREFIX, slot: SLOT }, { isAutomatic: { enum: [true] }, zone: ZONE }),
  ],
};
const PLACEMENT = object(
  { version: COUNT, epochShift: COUNT, rules: list(RULE, MAX_RULES + MAX_AUTOMATIC_RULES) },
  { spread: list(PREFIX, MAX_SPREAD_PREFIXES) },
);
const PROCESS: Record<string, Schema> = {
  name: { type: 'string', minLength: 40, maxLength: 40 },
  runId: { type: 'string', maxLength: 64 },
};
const NEWS = object(
  {
    ranges: list(object({ first: SLOT, last: SLOT, group: GROUP, epoch: EPOCH }), SLOTS),
    groups: list(RECORD, MAX_GROUPS),
  },
  {
    claim: object({ group: GROUP, slots: list(object({ first: SLOT, last: SLOT }), SLOTS) }),
    placement: PLACEMENT,
    backupSet: { type: 'string', pattern: '^[\\w-]{1,64}$' },
    wouldClaim: { type: 'boolean' },
    passwords: object({ group: GROUP, ofNodes: { type: 'string' }, ofClients: { type: 'string' } }),
    progress: object({ ...PROCESS, commit: COUNT }),
    committed: object({ cluster: GROUP, history: list(COUNT, MAX_HISTORY_NUMBERS) }),
  },
);
const GATEWAY_DIRECTORY = object(
  { group: GROUP, cluster: GROUP, nodes: list(object(ADDRESS), MAX_NODES), hasOlderGroups: FLAG },
  { map: ref('news') },
);
const GATEWAY_STATE = object({
  directory: ref('gatewayDirectory'),
  level: COUNT,
  databases: EPOCH,
  copies: COUNT,
  memoryRefusal: STRING,
  settings: list(tuple(STRING, STRING)),
  renamed: list(STRING),
});
const WORD: Schema = { type: 'string', pattern: '^[!-~]{0,64}$' };
const GATEWAY_REPORT = object({
  version: WORD,
  port: COUNT,
  clients: COUNT,
  isHome: FLAG,
  users: WORD,
});
const PIECE = object(
  {
    piece: object(
      {
        source: GROUP,
        attempt: { type: 'array', items: COUNT, minItems: 2, maxItems: 2 },
        number: COUNT,
        slots: {
          type: 'array',
          items: object({ first: SLOT, last: SLOT, epoch: EPOCH }),
          minItems: 1,
        },
        isLast: { type: 'boolean' },
        clock: { type: 'number', minimum: 0 },
      },
      { placement: PLACEMENT, ancestry: list(tuple(STRING, COUNT)), missedMoves: list(COUNT) },
    ),
    needs: { anyOf: [{ type: 'null' }, object({ bytes: COUNT, databases: COUNT })] },
  },
  {
    shift: { type: 'number' },
    timeOffset: COUNT,
    hasFeed: FLAG,
    asks: { enum: ['time', 'decline'] },
  },
);

const ID = { type: 'integer', minimum: 1, maximum: 2147483647 };
const MEMBER = { id: ID, host: STRING, port: PORT };

const INVITATION = object({
  secret: STRING,
  level: ID,
  records: STRING,
  commit: COUNT,
  isOpen: { type: 'boolean' },
});
const MEMBERS = { type: 'array', items: object(MEMBER, { isReader: { const: true } }) };
const REPORT = {
  anyOf: [
    object(
      { state: { const: 'empty' }, ...MEMBER, peers: STRING, level: ID, objection: STRING },
      {
        isWitness: { const: true },
        isReader: { const: true },
        awaitsInit: { const: true },
        redisData: STRING,
      },
    ),
    object(
      { state: { const: 'member' }, id: ID, clusterId: STRING, members: MEMBERS, index: COUNT },
      { invitation: INVITATION },
    ),
  ],
};

const HELLO = {
  type: 'object',
  // A later release may add fields.
  additionalProperties: true,
  required: ['version', 'clusterId', 'from', 'to', 'host', 'port', 'purpose', 'nonce'],
  properties: {
    version: { const: 2 },
    clusterId: { type: 'string', minLength: 32, maxLength: 32 },
    from: ID,
    to: ID,
    host: { type: 'string', minLength: 1, maxLength: 255 },
    port: PORT,
    purpose: { enum: ['consensus', 'priority', 'proxy', 'snapshot', 'life', 'status'] },
    nonce: { type: 'string', minLength: 16, maxLength: 64 },
    tlsPort: PORT,
    sentinelPort: PORT,
    isSecure: { const: true },
    isWitness: { const: true },
    isForHosted: { const: true },
    inquiry: object({ runId: STRING, state: STRING, proof: STRING }),
  },
};

const GREETING = object(
  {
    ...ADDRESS,
    ...PROCESS,
    members: list(object({ clusterId: GROUP, id: COUNT }), MAX_SERVERS),
    contacts: list(object(ADDRESS), MAX_SERVERS),
    canLink: FLAG,
  },
  { isRequested: FLAG, knowsCaller: FLAG, startedWith: COUNT },
);

const INTRODUCTION = object(
  { ...ADDRESS, ...PROCESS, group: GROUP, version: COUNT, isLeader: FLAG },
  { cluster: GROUP, expects: GROUP, startedWith: COUNT },
);

const ADDRESS_BOOK = object({
  clusterId: GROUP,
  group: GROUP,
  servers: list(NODE, MAX_SERVERS),
  own: list(object(ADDRESS), MAX_OWN_ADDRESSES),
});

export const SCHEMAS: Readonly<Record<SchemaName, Schema>> = {
  news: NEWS,
  gatewayDirectory: GATEWAY_DIRECTORY,
  gatewayState: GATEWAY_STATE,
  gatewayReport: GATEWAY_REPORT,
  piece: PIECE,
  report: REPORT,
  hello: HELLO,
  greeting: GREETING,
  introduction: INTRODUCTION,
  addressBook: ADDRESS_BOOK,
  places: list(tuple(ID, STRING, { ...PORT, minimum: 0 })),
  subscribers: object({ isWhole: FLAG, counts: list(tuple(STRING, STRING, COUNT)) }),
  nodeStatus: NODE_STATUS,
  groupReports: GROUP_REPORTS,
  samples: SAMPLES,
  events: EVENTS,
  listing: LISTING,
  questionFrame: QUESTION_FRAME,
  answer: ANSWER,
  answerFrame: ANSWER_FRAME,
  nodeRequest: NODE_REQUEST,
  nodeAnswers: NODE_ANSWERS,
  commandRequest: COMMAND_REQUEST,
  invalidations: INVALIDATIONS,
  relayedCall: RELAYED_CALL,
  trackingCounts: TRACKING_COUNTS,
  slotFacts: SLOT_FACTS,
  slotMapFacts: SLOT_MAP_FACTS,
  groupIdentity: GROUP_IDENTITY,
  partDetail: PART_DETAIL,
  searchPart: SEARCH_PART,
  searchProfile: SEARCH_PROFILE,
  aggregatePart: AGGREGATE_PART,
  hybridPart: HYBRID_PART,
  infoPart: INFO_PART,
  tagsPart: TAGS_PART,
  statisticsPart: STATISTICS_PART,
  queryStatistics: QUERY_STATISTICS,
  feedScope: FEED_SCOPE,
  feedMark: FEED_MARK,
  feedCursor: FEED_CURSOR,
  feedCoverage: FEED_COVERAGE,
  feedFacts: FEED_FACTS,
  feedProgress: FEED_PROGRESS,
  feedExport: FEED_EXPORT,
  followCheck: FOLLOW_CHECK,
  producersNote: PRODUCERS_NOTE,
  archiveOrigin: ARCHIVE_ORIGIN,
  null: { type: 'null' },
  flag: FLAG,
  count: COUNT,
  text: STRING,
  textOrNull: nullable(STRING),
  texts: list(STRING),
  integers: list(INTEGER),
  object: object({}),
};
