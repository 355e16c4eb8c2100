import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, MapReply, OK, type Reply, SetReply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { CommandFlag, LocalCommand } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import type { LocalSession, Postponed, TrackingOptions } from '../local.ts';

const FLAGS: readonly CommandFlag[] = ['noscript', 'loading', 'stale'];

const WITH_BROADCAST = new ErrorReply('ERR OPTIN and OPTOUT are not compatible with BCAST');
const BOTH_CHOICES = new ErrorReply("ERR You can't specify both OPTIN mode and OPTOUT mode");
const NO_BROADCAST = new ErrorReply('ERR PREFIX option requires BCAST mode to be enabled');
const NOT_TRACKING: ErrorReply = new ErrorReply(
  'ERR CLIENT CACHING can be called only when the client is in tracking mode with ' +
    'OPTIN or OPTOUT mode enabled',
);
const NOT_OPT_IN = new ErrorReply(
  'ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.',
);
const NOT_OPT_OUT = new ErrorReply(
  'ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.',
);

export const clientTracking: LocalCommand = {
  kind: 'local',
  name: 'client|tracking',
  arity: -3,
  flags: FLAGS,
  group: 'connection',
  since: '6.0.0',
  summary: 'Switches invalidation messages for client-side caching on or off.',
  complexity: 'O(1)',
  syntax:
    '<ON | OFF> [REDIRECT client-id] [PREFIX prefix [PREFIX prefix ...]] ' +
    '[BCAST] [OPTIN] [OPTOUT] [NOLOOP]',
  run({ node, session }, args): Reply | Postponed {
    const options = readOptions(args);
    if (isError(options)) return options;
    if (args.is(2, 'ON'))
      return contradiction(options) ?? node.tracking.begin(session, options) ?? OK;
    if (!args.is(2, 'OFF')) return SYNTAX_ERROR;
    node.tracking.end(session);
    return OK;
  },
};

function readOptions(args: Args): TrackingOptions | ErrorReply {
  const words = { BCAST: false, OPTIN: false, OPTOUT: false, NOLOOP: false };
  const prefixes: string[] = [];
  let redirect = 0;
  for (let i = 3; i < args.count; i++) {
    const word = args.string(i).toUpperCase();
    if (word in words) words[word as keyof typeof words] = true;
    else if (word === 'REDIRECT' && i + 1 < args.count) {
      const id = readNumber(args, ++i);
      if (isError(id)) return id;
      redirect = id;
    } else if (word === 'PREFIX' && i + 1 < args.count) prefixes.push(args.string(++i));
    else return SYNTAX_ERROR;
  }
  return {
    isBroadcast: words.BCAST,
    isOptIn: words.OPTIN,
    isOptOut: words.OPTOUT,
    isNoLoop: words.NOLOOP,
    redirect,
    prefixes,
  };
}

function contradiction(options: TrackingOptions): ErrorReply | null {
  const { isBroadcast, isOptIn, isOptOut, prefixes } = options;
  if (isBroadcast && (isOptIn || isOptOut)) return WITH_BROADCAST;
  if (isOptIn && isOptOut) return BOTH_CHOICES;
  if (!isBroadcast && prefixes.length > 0) return NO_BROADCAST;
  for (const [i, prefix] of prefixes.entries()) {
    const other = prefixes.find((one, at) => {
      return at > i && (one.startsWith(prefix) || prefix.startsWith(one));
    });
    if (other === undefined) continue;
    return new ErrorReply(
      `ERR Prefix '${prefix}' overlaps with another provided prefix '${other}'. ` +
        'Prefixes for a single client must not overlap.',
    );
  }
  return null;
}

export const clientCaching: LocalCommand = {
  kind: 'local',
  name: 'client|caching',
  arity: 3,
  flags: FLAGS,
  group: 'connection',
  since: '6.0.0',
  summary: 'Chooses whether the keys of the next command are tracked.',
  complexity: 'O(1)',
  syntax: '<YES | NO>',
  run({ session: { tracking } }, args): Reply {
    if (tracking === null) return NOT_TRACKING;
    if (args.is(2, 'YES')) {
      if (!tracking.options.isOptIn) return NOT_OPT_IN;
      tracking.next = true;
    } else if (args.is(2, 'NO')) {
      if (!tracking.options.isOptOut) return NOT_OPT_OUT;
      tracking.next = false;
    } else return SYNTAX_ERROR;
    return OK;
  },
};

export const clientGetRedir: LocalCommand = {
  kind: 'local',
  name: 'client|getredir',
  arity: 2,
  flags: FLAGS,
  group: 'connection',
  since: '6.0.0',
  summary:
    'Returns the id of the client that receives invalidations; 0: this one, -1: tracking is off.',
  complexity: 'O(1)',
  syntax: '',
  run: ({ session }) => session.tracking?.options.redirect ?? -1,
};

export const clientTrackingInfo: LocalCommand = {
  kind: 'local',
  name: 'client|trackinginfo',
  arity: 2,
  flags: FLAGS,
  group: 'connection',
  since: '6.2.0',
  summary: 'Returns the tracking settings of this connection.',
  complexity: 'O(1)',
  syntax: '',
  run: ({ session }) =>
    new MapReply([
      ['flags', new SetReply(flagsOf(session))],
      ['redirect', session.tracking?.options.redirect ?? -1],
      ['prefixes', session.tracking?.options.prefixes ?? []],
    ]),
};

function flagsOf({ tracking }: LocalSession): string[] {
  if (tracking === null) return ['off'];
  const { isBroadcast, isOptIn, isOptOut, isNoLoop } = tracking.options;
  const flags = ['on'];
  if (isBroadcast) flags.push('bcast');
  if (isOptIn) flags.push('optin');
  if (isOptIn && tracking.now === true) flags.push('caching-yes');
  if (isOptOut) flags.push('optout');
  if (isOptOut && tracking.now === false) flags.push('caching-no');
  if (isNoLoop) flags.push('noloop');
  if (tracking.isRedirectBroken) flags.push('broken_redirect');
  return flags;
}
