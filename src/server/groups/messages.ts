import type { Schema, SchemaObject } from 'ajv';
import { lazyValidator } from '../../base/json-schema.ts';
import { ErrorReply } from '../../resp/reply.ts';
import type { Piece } from '../../slots/hand-over.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { MAX_PREFIX_BYTES, MAX_RULES } from '../../slots/placement.ts';
import { isOrdered, type SlotRange } from '../../slots/ranges.ts';
import type { News } from '../../slots/state.ts';

/** Slots that a group is about to take without a move. */
export interface Claim {
  readonly group: string;
  readonly slots: readonly SlotRange[];
}

export interface NewsMessage extends News {
  /** 0.2 ignores it. */
  readonly claim?: Claim;
  /** In an answer: if the group lost its files and nobody called it, it would take slots anew. */
  readonly wouldClaim?: boolean;
}

/** What the target must have before the source releases anything. */
export interface Needs {
  /** Memory for all that is still to come. */
  readonly bytes: number;
  readonly databases: number;
}

export interface PieceMessage {
  readonly piece: Piece;
  /** Null: the slots are released, so the piece must be accepted. */
  readonly needs: Needs | null;
  /** What was added to its times, so that they are by the target's clock. 0.2 adds and says nothing. */
  readonly shift?: number;
  /** The message is a question. Its piece is one that 0.2, which ignores this field, cannot store. */
  readonly asks?: 'time' | 'decline';
}

export const COUNT: SchemaObject = {
  type: 'integer',
  minimum: 0,
  maximum: Number.MAX_SAFE_INTEGER,
};
const SLOT = { type: 'integer', minimum: 0, maximum: SLOTS - 1 };
const EPOCH = { ...COUNT, minimum: 1 };
const PORT = { type: 'integer', minimum: 1, maximum: 65535 };
export const GROUP: Schema = { type: 'string', minLength: 32, maxLength: 32 };
const MAX_GROUPS = 4096;
const MAX_NODES = 256;

/** A later release may add fields. */
export function object(
  properties: Record<string, Schema>,
  optional: Record<string, Schema> = {},
): Schema {
  return {
    type: 'object',
    required: Object.keys(properties),
    properties: { ...properties, ...optional },
  };
}

export function list(items: Schema, maxItems: number): Schema {
  return { type: 'array', items, maxItems };
}

export const ADDRESS: Record<string, Schema> = {
  host: { type: 'string', pattern: '^\\S{1,255}$' },
  port: PORT,
};
export const NODE: Schema = object(
  { name: { type: 'string', pattern: '^\\S{40}$' }, ...ADDRESS },
  { tlsPort: PORT, down: { enum: ['leader', 'follower'] } },
);
const RECORD = object({
  id: GROUP,
  version: COUNT,
  status: { enum: ['active', 'guest', 'forgotten'] },
  nodes: list(NODE, MAX_NODES),
});
const PREFIX = { type: 'string', minLength: 1, maxLength: MAX_PREFIX_BYTES };
const RULE = { oneOf: [object({ db: COUNT, slot: SLOT }), object({ prefix: PREFIX, slot: SLOT })] };
const PLACEMENT = object({ version: COUNT, epochShift: COUNT, rules: list(RULE, MAX_RULES) });
const NEWS = object(
  {
    ranges: list(object({ first: SLOT, last: SLOT, group: GROUP, epoch: EPOCH }), SLOTS),
    groups: list(RECORD, MAX_GROUPS),
  },
  {
    claim: object({ group: GROUP, slots: list(object({ first: SLOT, last: SLOT }), SLOTS) }),
    placement: PLACEMENT,
    wouldClaim: { type: 'boolean' },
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
  { shift: { type: 'number' }, asks: { enum: ['time', 'decline'] } },
);

/** The schema is compiled on first use: most servers never get such a message. */
export function reader<T>(
  what: string,
  schema: Schema,
  rangesOf: (value: T) => readonly (readonly SlotRange[])[] = () => [],
): (text: string) => T | ErrorReply {
  const validator = lazyValidator<T>(schema);
  return (text) => {
    const validate = validator();
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch {
      return new ErrorReply(`ERR ${what} is not JSON`);
    }
    if (!validate(value)) {
      const problem = validate.errors?.[0];
      return new ErrorReply(`ERR ${what}${problem?.instancePath ?? ''} ${problem?.message ?? ''}`);
    }
    const isSorted = rangesOf(value).every(isOrdered);
    return isSorted ? value : new ErrorReply(`ERR ${what} has unsorted or overlapping slots`);
  };
}

export const readNews: (text: string) => NewsMessage | ErrorReply = reader<NewsMessage>(
  'the slot map',
  NEWS,
  ({ ranges, claim }) => [ranges, claim?.slots ?? []],
);

export const readPiece: (text: string) => PieceMessage | ErrorReply = reader<PieceMessage>(
  'the piece',
  PIECE,
  ({ piece }) => [piece.slots],
);

export function newsText({ ranges, groups, placement }: News, wouldClaim = false): string {
  return JSON.stringify({ ranges, groups, placement, ...(wouldClaim && { wouldClaim }) });
}
