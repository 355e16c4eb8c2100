import { NOT_LEADER_TEXT } from '../../base/protocol-texts.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError } from '../../resp/reply.ts';
import { normalized } from '../../slots/ranges.ts';
import type { LocalCommand } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { DEFERRED } from '../local.ts';
import { raftCommand } from '../raft/facts.ts';
import { readCursor } from '../scan-options.ts';
import { parseRanges } from '../slots/arguments.ts';
import { isCount } from './arguments.ts';
import { IMPORT_KEYS, NOT_IMPORTING, SCAN_SLOTS } from './entries.ts';

const shardGroup = raftCommand({
  name: 'raft.shardgroup',
  level: 2,
  needsLevel: true,
  summary: "Shows this group's slots and nodes, or tells it of other groups, as in RedisRaft.",
  complexity: 'O(N) with N slots',
  syntax: '<GET | ADD group | REPLACE count group [group ...] | LINK host:port>',
  run(context, args) {
    if (args.count < 2) return wrongArity('raft.shardgroup');
    context.node.groups.shardGroups.request(context.session, args, context.deferAlone());
    return DEFERRED;
  },
});

const scan = raftCommand({
  name: 'raft.scan',
  level: 2,
  needsLevel: true,
  summary: 'Iterates over the keys of some slots, and returns each with its slot.',
  complexity: 'O(N) with N as in raft.scan-size',
  syntax: 'cursor slots',
  run(context, args) {
    if (args.count < 3) return wrongArity('raft.scan');
    const { unavailable, scanSize } = context.node.groups.shardGroups;
    const lists = args
      .string(2)
      .split(',')
      .map((word) => parseRanges([word]));
    const cursor = readCursor(args, 1);
    if (lists.some(isError)) return new ErrorReply("ERR couldn't parse slots");
    if (isError(cursor)) return new ErrorReply('ERR scan returned unexpected reply type');
    const slots = normalized(lists.flatMap((list) => (isError(list) ? [] : list)));
    const request = JSON.stringify({ cursor, count: scanSize, slots });
    return unavailable ?? context.internal(Args.of([SCAN_SLOTS, request]));
  },
});

const importKeys = raftCommand({
  name: 'raft.import',
  level: 2,
  needsLevel: true,
  flags: ['admin', 'noscript', 'loading', 'stale', 'module', 'skip_monitor'],
  summary: 'Stores keys that another group migrates into an importing slot.',
  complexity: 'O(N) with N bytes of the values',
  syntax: 'term session-key key payload [key payload ...]',
  run(context, args) {
    const { node } = context;
    const { unavailable } = node.groups.shardGroups;
    if (unavailable !== null) return unavailable;
    if (args.count < 5 || args.count % 2 === 0) return wrongArity('raft.import');
    if (!isCount(args.string(1))) return new ErrorReply('ERR failed to parse raft term');
    if (!isCount(args.string(2)))
      return new ErrorReply('ERR failed to parse import migration session key');
    if (node.role !== 'leader') return new ErrorReply(`ERR ${NOT_LEADER_TEXT}`);
    if (!node.groups.shardGroups.isExternal) return NOT_IMPORTING;
    const words = Array.from({ length: args.count - 1 }, (_, i) => args.bytes(i + 1));
    return context.internal(Args.of([IMPORT_KEYS, ...words]));
  },
});

export const externalCommands: readonly LocalCommand[] = [shardGroup, scan, importKeys].map(
  (command) => ({
    ...command,
    since: '0.2.0',
    standsAlone: true,
  }),
);
