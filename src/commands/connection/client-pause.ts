import { ErrorReply, isError, OK, type Reply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { LocalCommand } from '../command.ts';
import { tooManyArguments } from '../help.ts';

const NO_TIMEOUT = new ErrorReply('ERR timeout is not an integer or out of range');
const NEGATIVE = new ErrorReply('ERR timeout is negative');
const WRONG_MODE = new ErrorReply('ERR CLIENT PAUSE mode must be WRITE or ALL');

export const clientPause: LocalCommand = {
  kind: 'local',
  name: 'client|pause',
  arity: -3,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'connection',
  since: '2.9.50',
  summary: 'Pauses data commands; on the leader or the standalone port, those of all nodes.',
  complexity: 'O(1)',
  syntax: 'timeout [WRITE | ALL]',
  run({ node }, args): Reply {
    if (args.count > 4) return tooManyArguments(args);
    const timeout = readNumber(args, 2);
    if (isError(timeout)) return NO_TIMEOUT;
    if (timeout < 0) return NEGATIVE;
    const isWrite = args.count === 4 && args.is(3, 'WRITE');
    if (args.count > 3 && !isWrite && !args.is(3, 'ALL')) return WRONG_MODE;
    node.pause.begin(timeout, !isWrite);
    return OK;
  },
};

export const clientUnpause: LocalCommand = {
  kind: 'local',
  name: 'client|unpause',
  arity: 2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'connection',
  since: '6.2.0',
  summary: 'Ends CLIENT PAUSE.',
  complexity: 'O(N) with N waiting clients',
  syntax: '',
  run({ node }): Reply {
    node.pause.end();
    return OK;
  },
};
