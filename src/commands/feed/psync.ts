import { FIRST_LEVEL } from '../../base/feature-level.ts';
import { ErrorReply, isError, NO_REPLY, OK, type Reply, SimpleString } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import { type LocalSession, Postponed } from '../local.ts';
import {
  LONE_MARK,
  type LocalReplicas,
  type Resumption,
  type SyncWishes,
} from './local-replicas.ts';
import { parsePosition } from './position.ts';

const BAD_PORT = new ErrorReply('ERR value is out of range');
const BAD_HOST = new ErrorReply('ERR REPLCONF ip-address needs a host name or an address');
const BAD_CONSUMER = new ErrorReply('ERR REPLCONF consumer needs up to 64 letters and digits');
const BAD_POSITION = new ErrorReply('ERR REPLCONF history needs a position, as ID:OFFSET:DB');

const announced: WeakMap<LocalSession, SyncWishes> = new WeakMap();

/** With this code a replica keeps its data and tries again. After most others it would send SYNC. */
export function notNow(why: string): ErrorReply {
  return new ErrorReply(`NOMASTERLINK ${why}`);
}

export function wishesOf(session: LocalSession): SyncWishes {
  const wishes: SyncWishes = announced.get(session) ?? {
    takesEndMark: false,
    isReplica: false,
    isFileOnly: false,
    isPortable: false,
    wantsKeys: true,
    wantsFunctions: true,
    host: '',
    port: 0,
    server: 'other',
  };
  announced.set(session, wishes);
  return wishes;
}

function noteCapability(wishes: SyncWishes, name: string): void {
  if (name === 'eof') wishes.takesEndMark = true;
  else if (name === 'ancestry') wishes.learnsIds = 'in-stream';
  else if (name === 'psync2') wishes.learnsIds ??= 'on-connect';
  else if (name === 'portable-rdb') wishes.isPortable = true;
  else if (name === 'balsa') wishes.server = 'balsa';
  else if (name === 'rdb-channel-repl' && wishes.server === 'other') wishes.server = 'redis-8';
}

function note(wishes: SyncWishes, option: string, value: string): ErrorReply | null {
  if (option === 'capa') noteCapability(wishes, value);
  else if (option === 'version') {
    if (Number.parseInt(value, 10) >= 9 && wishes.server !== 'balsa') wishes.server = 'valkey-9';
  } else if (option === 'listening-port') {
    if (!/^\d{1,5}$/.test(value) || Number(value) > 65_535) return BAD_PORT;
    Object.assign(wishes, { isReplica: true, port: Number(value) });
  } else if (option === 'ip-address') {
    if (!/^[\w.:%-]{1,255}$/.test(value)) return BAD_HOST;
    Object.assign(wishes, { isReplica: true, host: value });
  } else if (option === 'consumer') {
    if (!/^\w{1,64}$/.test(value)) return BAD_CONSUMER;
    wishes.consumer = value;
  } else if (option === 'rdb-filter-only') {
    if (value !== '' && value !== 'functions')
      return new ErrorReply(`ERR Unsupported rdb-filter-only option: ${value}`);
    wishes.wantsKeys = false;
    wishes.wantsFunctions = value === 'functions';
  } else if (option === 'rdb-only') wishes.isFileOnly = value !== '0';
  else if (option === 'cursor') wishes.cursor = value;
  else if (option === 'history') {
    const position = parsePosition(value);
    if (position === null) return BAD_POSITION;
    wishes.history = position;
  } else {
    return new ErrorReply(`ERR Unrecognized REPLCONF option: ${option}`);
  }
  return null;
}

function membersReply(replicas: LocalReplicas, session: LocalSession): Reply {
  const wishes = wishesOf(session);
  if (wishes.server === 'balsa') wishes.wasToldLone = replicas.isLoneSource;
  const mark = wishes.wasToldLone === true ? [LONE_MARK] : [];
  return new SimpleString(
    [...replicas.members(session.isSecure, wishes.coverage?.scope === 'cluster'), ...mark].join(
      ' ',
    ),
  );
}

function scopeReply(replicas: LocalReplicas, session: LocalSession, wanted: string): Reply {
  if (wanted !== 'cluster' && wanted !== 'group' && wanted !== 'same') return SYNTAX_ERROR;
  const coverage = replicas.coverage(session, wanted);
  if (isError(coverage)) return coverage;
  Object.assign(wishesOf(session), { wanted, coverage });
  return new SimpleString(JSON.stringify(coverage));
}

export const replconf: LocalCommand = {
  kind: 'local',
  name: 'replconf',
  arity: -1,
  flags: ['admin', 'noscript', 'loading', 'stale', 'allow_busy'],
  group: 'server',
  level: 2,
  since: '3.0.0',
  summary: 'Says what the connection can read after SYNC or PSYNC, and where it listens.',
  complexity: 'O(1)',
  syntax: '[option value ...]',
  run({ session, node }, args) {
    if (args.count % 2 === 0) return SYNTAX_ERROR;
    for (let i = 1; i < args.count; i += 2) {
      if (args.is(i, 'ACK') || args.is(i, 'GETACK')) return NO_REPLY;
      if (args.is(i, 'MEMBERS')) return membersReply(node.replication.replicas, session);
      if (args.is(i, 'GETEND'))
        return new Postponed((done) => node.replication.replicas.acknowledgements.confirmEnd(done));
      const [option, value] = [args.string(i).toLowerCase(), args.string(i + 1).toLowerCase()];
      if (option === 'scope') return scopeReply(node.replication.replicas, session, value);
      const refusal = note(
        wishesOf(session),
        option,
        option === 'cursor' || option === 'history' ? args.string(i + 1) : value,
      );
      if (refusal !== null) return refusal;
    }
    return OK;
  },
};

export const psync: LocalCommand = {
  kind: 'local',
  name: 'psync',
  arity: -3,
  flags: ['admin', 'noscript', 'no_async_loading', 'no_multi'],
  group: 'server',
  level: 2,
  since: '2.8.0',
  summary: 'Makes the connection a replica of this node, which gets every committed write.',
  complexity: 'O(N) with N keys if it cannot continue, without blocking other clients',
  syntax: 'replicationid offset [FAILOVER]',
  run(context, args) {
    const isFailover = args.count === 4 && args.is(3, 'FAILOVER');
    if (args.count > 3 && !isFailover) return SYNTAX_ERROR;
    const next = readNumber(args, 2);
    if (isError(next)) return next;
    return attach(context, { id: args.string(1), offset: next - 1, isFailover });
  },
};

/** Makes the connection a replica. */
export function attach({ node, session }: LocalContext, from: Resumption): Reply {
  const unready = node.admin.stateError();
  if (unready !== null) return notNow(`this node has no data to serve: ${unready.text}`);
  if (node.keyspace?.level === FIRST_LEVEL)
    return notNow(
      'replicas need feature level 2. Upgrade all nodes, and check raft.max-feature-level',
    );
  return node.replication.replicas.attach(session, wishesOf(session), from) ?? NO_REPLY;
}
