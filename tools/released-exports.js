/**
 * Programs can import any module of the package, so it keeps every export of a release. The sources are
 * free to move and drop them, and `npm pack` adds them again from these tables.
 */

/** Released modules of dist/src whose exports have moved, and where to. */
export const MOVED = [
  ['library/options', './command-line.js'],
  ['server/groups/calls/fan-out', '../../../client/fan-out.js'],
  ['server/groups/cross-group/transaction', './read-round.js'],
  ['server/groups/cross-group/transaction', './result.js'],
  ['server/schemas/schemas', './bounds.js'],
  ['server/schemas/validators', '../../base/peer-json/validators.js'],
  ['server/session/holder', './wait.js'],
  ['server/status/owner-reports', '../owner/owned-node.js'],
];

/** Inner parts of a server that were merged or renamed: the released `module name`, and today's. */
export const REPLACED = [
  ['server/dispatch/route HOLD_FOR_SESSION', 'server/session/wait EARLIER_COMMANDS'],
];

/** Exports that the sources no longer have, as module, name, type and value. */
export const DROPPED = [
  [
    'commands/load/state',
    'isLoadDone',
    '(keyspace: Keyspace, id: string) => boolean',
    '(keyspace, id) => lastLoadDone(keyspace) === id',
  ],
  [
    'server/dispatch/route',
    'holdForChange',
    '(reply: Reply) => object',
    "(reply) => ({ kind: 'hold-for-leader', atLeast: 3000, reply })",
  ],
  ['resp/encoder', 'MEASURED_BYTES', 'number', 'LIMITS.unmeasuredReplyBytes'],
  [
    'server/standalone/all-nodes',
    'isListOf',
    '<T>(value: unknown, isItem: (item: unknown) => boolean) => value is T[]',
    '(value, isItem) => Array.isArray(value) && value.every(isItem)',
  ],
  [
    'server/standalone/all-nodes',
    'isText',
    '(value: unknown) => value is string',
    "(value) => typeof value === 'string'",
  ],
  [
    'server/status/questions',
    'readStatusFrame',
    '<T extends Question | Answer>(header: Buffer) => [number, T] | null',
    `(header) => {
      const answer = readPeerJson('answerFrame', header.toString('utf8'));
      return answer instanceof Malformed ? readQuestionFrame(header) : answer;
    }`,
  ],
  ...['addressBook', 'greeting', 'hello', 'news', 'piece', 'report'].map((name) => [
    'base/peer-json/validators',
    name,
    'Validator',
    `validators.${name}`,
  ]),
  ['slots/commit/ledger', 'MAX_DECISIONS', 'number', 'LIMITS.decisions'],
  ['slots/commit/ledger', 'MAX_LOCKS', 'number', 'LIMITS.locks'],
];
