/**
 * The JSON that servers send each other and store. tools/schemas.js compiles these into `validators.js`,
 * before any package is installed, so this file must not import one.
 */
import { SLOTS } from '../../slots/key-slot.ts';
import { MAX_PREFIX_BYTES, MAX_RULES } from '../../slots/placement.ts';

type Schema = Readonly<Record<string, unknown>>;

export type SchemaName =
  | 'news'
  | 'piece'
  | 'report'
  | 'hello'
  | 'greeting'
  | 'introduction'
  | 'addressBook';

/** Bounds every list of servers that discovery keeps or sends. */
export const MAX_SERVERS = 1024;
export const MAX_OWN_ADDRESSES = 4;

const COUNT = {
  type: 'integer',
  minimum: 0,
  maximum: Number.MAX_SAFE_INTEGER,
};
const SLOT = { type: 'integer', minimum: 0, maximum: SLOTS - 1 };
const EPOCH = { ...COUNT, minimum: 1 };
const PORT = { type: 'integer', minimum: 1, maximum: 65535 };
const GROUP: Schema = { type: 'string', minLength: 32, maxLength: 32 };
const MAX_GROUPS = 4096;
const MAX_NODES = 256;
const MAX_HISTORY_NUMBERS = 512;

/** A later release may add fields. */
function object(properties: Record<string, Schema>, optional: Record<string, Schema> = {}): Schema {
  return {
    type: 'object',
    required: Object.keys(properties),
    properties: { ...properties, ...optional },
  };
}

function list(items: Schema, maxItems: number): Schema {
  return { type: 'array', items, maxItems };
}

const ADDRESS: Record<string, Schema> = {
  host: { type: 'string', pattern: '^\\S{1,255}$' },
  port: PORT,
};
const NODE: Schema = object(
  { name: { type: 'string', pattern: '^\\S{40}$' }, ...ADDRESS },
  { tlsPort: PORT, down: { enum: ['leader', 'follower'] } },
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
const RULE = { oneOf: [object({ db: COUNT, slot: SLOT }), object({ prefix: PREFIX, slot: SLOT })] };
const PLACEMENT = object({ version: COUNT, epochShift: COUNT, rules: list(RULE, MAX_RULES) });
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
    wouldClaim: { type: 'boolean' },
    passwords: object({ group: GROUP, ofNodes: { type: 'string' }, ofClients: { type: 'string' } }),
    progress: object({ ...PROCESS, commit: COUNT }),
    committed: object({ cluster: GROUP, history: list(COUNT, MAX_HISTORY_NUMBERS) }),
  },
);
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
      { placement: PLACEMENT },
    ),
    needs: { anyOf: [{ type: 'null' }, object({ bytes: COUNT, databases: COUNT })] },
  },
  { shift: { type: 'number' }, timeOffset: COUNT, asks: { enum: ['time', 'decline'] } },
);

const STRING = { type: 'string' };
const ID = { type: 'integer', minimum: 1, maximum: 2147483647 };
const MEMBER = { id: ID, host: STRING, port: PORT };

const INVITATION = object({
  secret: STRING,
  level: ID,
  records: STRING,
  commit: COUNT,
  isOpen: { type: 'boolean' },
});
const MEMBERS = { type: 'array', items: object(MEMBER) };
const REPORT = {
  anyOf: [
    object(
      { state: { const: 'empty' }, ...MEMBER, peers: STRING, level: ID, objection: STRING },
      { isWitness: { const: true }, awaitsInit: { const: true }, redisData: STRING },
    ),
    object(
      { state: { const: 'member' }, id: ID, clusterId: STRING, members: MEMBERS, index: COUNT },
      { invitation: INVITATION },
    ),
  ],
};

/** Compiled on first use: only empty nodes need it. */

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
    purpose: { enum: ['consensus', 'proxy', 'snapshot', 'life', 'status'] },
    nonce: { type: 'string', minLength: 16, maxLength: 64 },
    tlsPort: PORT,
    sentinelPort: PORT,
    isSecure: { const: true },
    isWitness: { const: true },
    isForHosted: { const: true },
    inquiry: object({ runId: STRING, state: STRING, proof: STRING }),
  },
};

const FLAG = { type: 'boolean' };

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
  piece: PIECE,
  report: REPORT,
  hello: HELLO,
  greeting: GREETING,
  introduction: INTRODUCTION,
  addressBook: ADDRESS_BOOK,
};
