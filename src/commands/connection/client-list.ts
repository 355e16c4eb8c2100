import { assert } from '../../base/assert.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply, VerbatimReply } from '../../resp/reply.ts';
import { readInteger } from '../args.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { SYNTAX_ERROR } from '../errors.ts';
import type { ClientFacts } from '../local.ts';

/** A connection type that clients can ask for. No connection is ever a `master`. */
export type ClientType = ClientFacts['type'] | 'master';

const BAD_CLIENT_ID: ErrorReply = new ErrorReply('ERR Invalid client ID');

export function readClientType(args: Args, i: number): ClientType | ErrorReply {
  if (args.is(i, 'NORMAL')) return 'normal';
  if (args.is(i, 'PUBSUB')) return 'pubsub';
  if (args.is(i, 'REPLICA') || args.is(i, 'SLAVE')) return 'replica';
  if (args.is(i, 'MASTER')) return 'master';
  return new ErrorReply(`ERR Unknown client type '${args.string(i)}'`);
}

export const clientList: LocalCommand = {
  kind: 'local',
  name: 'client|list',
  arity: -2,
  flags: ['admin', 'noscript', 'loading', 'stale'],
  group: 'connection',
  since: '2.4.0',
  summary: 'Lists connections, one per line.',
  complexity: 'O(N) with N connections',
  syntax: '[TYPE <NORMAL | MASTER | REPLICA | PUBSUB>] [ID client-id [client-id ...]]',
  tips: ['nondeterministic_output'],
  run({ node }, args) {
    if (args.count === 2) return listing(node.clients());
    if (args.count === 4 && args.is(2, 'TYPE')) {
      const type = readClientType(args, 3);
      if (isError(type)) return type;
      return listing(node.clients().filter((client) => client.type === type));
    }
    if (args.count > 3 && args.is(2, 'ID')) return listByIds(node, args);
    return SYNTAX_ERROR;
  },
};

export const clientInfo: LocalCommand = {
  kind: 'local',
  name: 'client|info',
  arity: 2,
  flags: ['noscript', 'loading', 'stale'],
  group: 'connection',
  since: '6.2.0',
  summary: 'Returns the CLIENT LIST line of this connection.',
  complexity: 'O(1)',
  syntax: '',
  tips: ['nondeterministic_output'],
  run({ node, session }) {
    const [own] = node.clients(session.clientId);
    assert(own !== undefined, 'the connection that sends a command is listed');
    // Without the totals: some clients parse this line, and reject fields that 7.4 does not have.
    return new VerbatimReply('txt', `${describe(own)}\n`);
  },
};

/** In the order requested, including repeats; unknown ids are skipped. */
function listByIds(node: LocalContext['node'], args: Args): Reply {
  const chosen: ClientFacts[] = [];
  for (let i = 3; i < args.count; i++) {
    const id = readInteger(args, i);
    if (isError(id)) return BAD_CLIENT_ID;
    const [client] = node.clients(Number(id));
    if (client !== undefined) chosen.push(client);
  }
  return listing(chosen);
}

function listing(clients: readonly ClientFacts[]): Reply {
  return new VerbatimReply('txt', clients.map(describeWithTotals).join(''));
}

/**
 * The line of Redis 8.0.
 * Fields without a counterpart here (descriptors, parts of buffers) are kept
 * for programs that expect them, with the number that Redis uses for "none".
 */
function describe(client: ClientFacts): string {
  const fields: readonly (readonly [string, string | number])[] = [
    ['id', client.id],
    ['addr', client.address],
    ['laddr', client.localAddress],
    ['fd', -1],
    ['name', client.name],
    ['age', client.ageSeconds],
    ['idle', client.idleSeconds],
    ['flags', client.flags],
    ['db', client.db],
    ['sub', client.subscriptions[0]],
    ['psub', client.subscriptions[1]],
    ['ssub', client.subscriptions[2]],
    ['multi', client.queued],
    ['watch', client.watched],
    ['qbuf', client.queryBuffer],
    ['qbuf-free', 0],
    ['argv-mem', 0],
    ['multi-mem', client.queuedBytes],
    ['rbs', 0],
    ['rbp', 0],
    ['obl', client.outputBuffer],
    ['oll', 0],
    ['omem', client.outputBuffer],
    ['tot-mem', client.queryBuffer + client.outputBuffer + client.queuedBytes],
    ['events', client.outputBuffer > 0 ? 'rw' : 'r'],
    ['cmd', client.lastCommand],
    ['user', client.user],
    ['redir', client.redirect],
    ['resp', client.protocol],
    ['lib-name', client.libraryName],
    ['lib-ver', client.libraryVersion],
    ['io-thread', 0],
  ];
  return fields.map(([name, value]) => `${name}=${value}`).join(' ');
}

function describeWithTotals(client: ClientFacts): string {
  const { netInput, netOutput, totalCommands, waiting } = client;
  const totals = `tot-net-in=${netInput} tot-net-out=${netOutput} tot-cmds=${totalCommands}`;
  return `${describe(client)} ${totals}${waiting === undefined ? '' : ` waiting=${waiting}`}\n`;
}
