/** Questions over status links, and the requests that the standalone port sends to all nodes. */
import {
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
  STRING,
  tuple,
} from './shapes.ts';

const CALL = { parameters: record(STRING), user: STRING, from: STRING };

export const QUESTION_FRAME: Schema = tuple(INTEGER, object({ kind: STRING, ...CALL }));

/** The schema of `value` depends on the question, so the asker checks it. */
export const ANSWER: Schema = {
  if: object({ status: { const: 200 }, value: {} }),
  else: object({ status: { ...INTEGER, minimum: 400, maximum: 599 }, error: STRING }),
};

export const ANSWER_FRAME: Schema = tuple(INTEGER, ref('answer'));

export const NODE_REQUEST: Schema = object({ kind: STRING }, { skipsSilent: FLAG });

export const NODE_ANSWERS: Schema = list(object({ node: object({ id: INTEGER }) }));

export const COMMAND_REQUEST: Schema = object(
  { words: { ...list(STRING), minItems: 1 } },
  { sparesProxied: FLAG },
);

export const INVALIDATIONS: Schema = object(
  { from: STRING, clients: list(INTEGER), news: list(tuple(INTEGER, nullable(list(STRING)))) },
  { isWhole: FLAG },
);

export const RELAYED_CALL: Schema = object({ name: STRING, call: object(CALL) });

export const TRACKING_COUNTS: Schema = object(fields(NUMBER, 'clients keys items prefixes'));
