import { ErrorReply, OK, type Reply } from '../../resp/reply.ts';
import { DEFAULT_USER } from '../acl/stored-users.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import type { Deferred, NamedLogin } from '../local.ts';

const WRONG_PASSWORD: ErrorReply = new ErrorReply(
  'WRONGPASS invalid username-password pair or user is disabled.',
);
const NO_PASSWORD_SET: ErrorReply = new ErrorReply(
  'ERR AUTH <password> called without any password configured for the default user. ' +
    'Are you sure your configuration is correct?',
);
/**
 * By this balsa-admin tells a node that lacks its users from one that loads its data.
 * Tools of other releases match on it, so it is protocol and must not be reworded.
 */
export const USERS_LOADING_TEXT = 'LOADING ACL users';
const USERS_LOADING: ErrorReply = new ErrorReply(
  `${USERS_LOADING_TEXT} are still loading: connect again`,
);

/** The reply to a client that is not logged in. A certificate is looked up only once per connection. */
export function refuseStranger(session: LocalContext['session'], noLogin: ErrorReply): ErrorReply {
  if (session.isUnidentified !== true) return noLogin;
  session.closeAfterReply();
  return USERS_LOADING;
}

/** Logs the connection in, and answers with `welcome`. A failed attempt changes nothing. */
export function logIn(
  context: LocalContext,
  { name, password }: NamedLogin,
  welcome: () => Reply,
): Reply | Deferred {
  const { node, session } = context;
  const enter = (isNode: boolean): Reply => {
    session.authenticated = true;
    session.user = isNode ? DEFAULT_USER : name;
    session.isNode = isNode;
    session.passwordHash = node.users.hash(password);
    return welcome();
  };
  const refuse = (): Reply => {
    node.users.refusedLogin(session, name);
    return WRONG_PASSWORD;
  };
  const isNode = node.isNodePassword(name, password);
  if (isNode || node.users.accepts(name, password)) return enter(isNode);
  if (!node.users.mayKnowLater(name)) return refuse();
  return context.logInLater({ name, password }, (outcome) => {
    if (outcome === 'accepted') return enter(false);
    return outcome === 'refused' ? refuse() : outcome;
  });
}

export const auth: LocalCommand = {
  kind: 'local',
  name: 'auth',
  arity: -2,
  flags: ['noscript', 'loading', 'stale', 'fast', 'no_auth', 'allow_busy'],
  group: 'connection',
  since: '1.0.0',
  summary: 'Authenticates this connection.',
  complexity: 'O(N) with N passwords of the user',
  syntax: '[username] password',
  run(context, args) {
    if (args.count > 3) return SYNTAX_ERROR;
    if (args.count === 3) {
      return logIn(context, { name: args.string(1), password: args.string(2) }, () => OK);
    }
    if (context.node.users.isOpen) return NO_PASSWORD_SET;
    return logIn(context, { name: DEFAULT_USER, password: args.string(1) }, () => OK);
  },
};
