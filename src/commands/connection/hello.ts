import type { Args } from '../../resp/args.ts';
import { ErrorReply, MapReply, type Reply } from '../../resp/reply.ts';
import { readInteger } from '../args.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import type { LocalNode, NamedLogin } from '../local.ts';
import { modulesReply } from '../server/module.ts';
import { logIn, refuseStranger } from './auth.ts';
import { isClientAttribute } from './client-attribute.ts';
import { BAD_CLIENT_NAME } from './client-name.ts';

const BAD_VERSION: ErrorReply = new ErrorReply(
  'ERR Protocol version is not an integer or out of range',
);
const UNSUPPORTED_VERSION: ErrorReply = new ErrorReply('NOPROTO unsupported protocol version');
const NOT_LOGGED_IN: ErrorReply = new ErrorReply(
  'NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO ' +
    '<proto> AUTH <user> <pass> option can be used to authenticate the client and select the ' +
    'RESP protocol version at the same time',
);

interface Options {
  protocol: 2 | 3;
  login: NamedLogin | null;
  name: string | null;
}

export const hello: LocalCommand = {
  kind: 'local',
  name: 'hello',
  arity: -1,
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
  group: 'connection',
  since: '6.0.0',
  summary: 'Selects the protocol version; optionally authenticates and names the connection.',
  complexity: 'O(1)',
  syntax: '[protover [AUTH username password] [SETNAME clientname]]',
  run(context, args) {
    const { session } = context;
    const options = readOptions(args, session.protocol);
    if (options instanceof ErrorReply) return options;
    const welcome = (): Reply => {
      if (options.name !== null) session.name = options.name;
      session.protocol = options.protocol;
      return greeting(context);
    };
    if (options.login !== null) return logIn(context, options.login, welcome);
    const mayAsk = session.authenticated || context.node.answersStrangers;
    return mayAsk ? welcome() : refuseStranger(session, NOT_LOGGED_IN);
  },
};

/** Reads all options before anything about the connection changes. */
function readOptions(args: Args, current: 2 | 3): Options | ErrorReply {
  const options: Options = { protocol: current, login: null, name: null };
  if (args.count === 1) return options;
  const version = readInteger(args, 1);
  if (version instanceof ErrorReply) return BAD_VERSION;
  if (version !== 2 && version !== 3) return UNSUPPORTED_VERSION;
  options.protocol = version;
  for (let i = 2; i < args.count; ) {
    const more = args.count - 1 - i;
    if (args.is(i, 'AUTH') && more >= 2) {
      options.login = { name: args.string(i + 1), password: args.string(i + 2) };
      i += 3;
    } else if (args.is(i, 'SETNAME') && more >= 1) {
      options.name = args.string(i + 1);
      if (!isClientAttribute(options.name)) return BAD_CLIENT_NAME;
      i += 2;
    } else {
      return new ErrorReply(`ERR Syntax error in HELLO option '${args.string(i)}'`);
    }
  }
  return options;
}

function greeting({ node, session }: LocalContext): Reply {
  return new MapReply([
    ['server', 'redis'],
    ['version', node.redisVersion],
    ['proto', session.protocol],
    ['id', session.clientId],
    ['mode', node.mode],
    ['role', node.mode === 'sentinel' ? 'sentinel' : roleOf(node)],
    ['modules', node.mode === 'sentinel' ? [] : modulesReply()],
  ]);
}

function roleOf({ role }: LocalNode): string {
  return role === 'leader' ? 'master' : 'replica';
}
