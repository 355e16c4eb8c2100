import { DEFAULT_LIMITS } from '../../keyspace/limits.ts';
import {
  LISTPACK_EMPTY_BYTES,
  listpackEntryBytes,
  listpackLimit,
} from '../../keyspace/list/size.ts';
import { ListValue } from '../../keyspace/list/value.ts';
import { encodingOf, type Value } from '../../keyspace/value.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import {
  type ContainerCommand,
  type DataCommand,
  dataCommand,
  type KeySpec,
  type RunContext,
} from '../command.ts';
import { helpCommand } from '../help.ts';
import { limitsOf } from '../limits/stored.ts';

const NO_LFU: ErrorReply = new ErrorReply(
  'ERR An LFU maxmemory policy is not selected, access frequency not tracked. Please note that ' +
    'when switching between policies at runtime LRU and LFU data will take some time to adjust.',
);

const NO_IDLE_TIME: ErrorReply = new ErrorReply(
  'ERR An LFU maxmemory policy is selected, idle time not tracked. Please note that when switching ' +
    'between policies at runtime LRU and LFU data will take some time to adjust.',
);

/** Redis shares one object among all small integers and reports this as its reference count. */
const SHARED_REFERENCES = 2147483647;
const SHARED_INTEGERS = 10000;

function runRefcount(value: Value): Reply {
  const shared = typeof value === 'number' && value >= 0 && value < SHARED_INTEGERS;
  return shared ? SHARED_REFERENCES : 1;
}

/** Lists are stored as for Redis's default limit. Under another one, they are measured here. */
function runEncoding(value: Value, { keyspace, budget }: RunContext): Reply {
  const setting = limitsOf(keyspace).listMaxListpackSize;
  if (!(value instanceof ListValue) || setting === DEFAULT_LIMITS.listMaxListpackSize)
    return encodingOf(value);
  const limit = listpackLimit(setting);
  if (value.size > limit.elements) return 'quicklist';
  budget.look(value.size);
  let bytes = LISTPACK_EMPTY_BYTES;
  value.forEach((element) => {
    bytes += listpackEntryBytes(element);
  });
  return bytes > limit.bytes ? 'quicklist' : 'listpack';
}

function runIdletime({ db, keyspace, now }: RunContext, key: string): Reply {
  const idle = db.idleSeconds(key, now);
  if (idle === undefined) return null;
  return keyspace.accesses.counting === null ? idle : NO_IDLE_TIME;
}

function runFreq({ db, keyspace, now }: RunContext, key: string): Reply {
  const frequency = db.frequency(key, now);
  if (frequency === undefined) return null;
  return keyspace.accesses.counting === null ? NO_LFU : frequency;
}

const LOOKED_AT: readonly KeySpec[] = [{ first: 2, last: 2, step: 1, access: 'RO' }];

function subcommand(
  facts: Pick<DataCommand, 'name' | 'since' | 'summary' | 'isOfNode'>,
  run: (context: RunContext, key: string) => Reply,
): DataCommand {
  return dataCommand<string>({
    ...facts,
    kind: 'read',
    arity: 3,
    flags: ['readonly'],
    keys: LOOKED_AT,
    group: 'generic',
    complexity: 'O(1)',
    syntax: 'key',
    tips: ['nondeterministic_output'],
    parse: (args) => args.string(2),
    run,
  });
}

/** Looks up a key without counting it as an access. */
function withValue(
  answer: (value: Value, context: RunContext) => Reply,
): (context: RunContext, key: string) => Reply {
  return (context, key) => {
    const value = context.db.peek(key);
    return value === undefined ? null : answer(value, context);
  };
}

const encoding: DataCommand = subcommand(
  {
    name: 'object|encoding',
    since: '2.2.3',
    summary: 'Returns the encoding of the value of a key.',
  },
  withValue(runEncoding),
);

const freq: DataCommand = subcommand(
  {
    name: 'object|freq',
    since: '4.0.0',
    summary: 'Returns the access frequency of a key; needs an LFU policy.',
    isOfNode: true,
  },
  runFreq,
);

const idletime: DataCommand = subcommand(
  {
    name: 'object|idletime',
    since: '2.2.3',
    summary: 'Returns the seconds since a key was last read or written.',
    isOfNode: true,
  },
  runIdletime,
);

const refcount: DataCommand = subcommand(
  {
    name: 'object|refcount',
    since: '2.2.3',
    summary: 'Returns the number of references to the value of a key.',
  },
  withValue(runRefcount),
);

const subcommands: readonly DataCommand[] = [encoding, freq, idletime, refcount];

export const object: ContainerCommand = {
  name: 'object',
  kind: 'container',
  arity: -2,
  flags: [],
  group: 'generic',
  since: '2.2.3',
  summary: 'Commands that inspect a value.',
  complexity: 'Depends on the subcommand',
  syntax: '',
  subcommands: [
    ...subcommands,
    helpCommand('object', { group: 'generic', since: '6.2.0' }, subcommands),
  ],
};
