import { isUnspecified, splitAddress } from '../../base/address.ts';
import type { Args } from '../../resp/args.ts';
import { ErrorReply, type Reply } from '../../resp/reply.ts';
import type { LocalCommand, LocalContext } from '../command.ts';
import { wrongArity } from '../errors.ts';
import { DEFERRED, type Deferred, type HostPort, type Newcomer } from '../local.ts';
import { INVALID_ADDRESS, INVALID_NODE_ID } from './errors.ts';
import { raftCommand } from './facts.ts';
import { readNodeId } from './node-id.ts';
import { matchSubcommand } from './subcommand.ts';

const WRONG_ARITY: ErrorReply = wrongArity('raft.node');
const UNKNOWN: ErrorReply = new ErrorReply('ERR RAFT.NODE supports ADD / REMOVE only');

/**
 * A joining node gives up after an error that begins with this: every member would say the same.
 * Nodes of other releases match on it, so it is protocol and must not be reworded.
 */
export const ID_USED_TEXT = 'ERR node id has already been used';
export const ID_USED: ErrorReply = new ErrorReply(`${ID_USED_TEXT} in this cluster`);

export const raftNode: LocalCommand = raftCommand({
  name: 'raft.node',
  summary: 'Adds a node to the cluster or removes one.',
  syntax:
    '<ADD id host:port [SECRET [REPLACE id] [WITNESS | HOSTED | READER]] | REMOVE id [FORCE] | ' +
    'PROBE id [CONFIRM] | ' +
    'HOST cluster-id host:port [host:port ...] | UNHOST cluster-id | FIND host:port [host:port ...] | ' +
    'GREET json>',
  run(context, args) {
    if (args.count === 1) return WRONG_ARITY;
    if (args.is(1, 'PROBE')) return probe(context, args);
    if (args.is(1, 'HOST')) return host(context, args);
    if (args.is(1, 'UNHOST')) return unhost(context, args);
    if (args.is(1, 'FIND')) return find(context, args);
    if (args.is(1, 'GREET')) return greet(context, args);
    const { admin } = context.node;
    const refused = admin.stateError() ?? admin.leaderError(context.session.isSecure);
    if (refused !== null) return refused;
    switch (matchSubcommand(args, 1, ['ADD', 'REMOVE'])) {
      case 'ADD':
        return add(context, args);
      case 'REMOVE':
        return remove(context, args);
      default:
        return UNKNOWN;
    }
  },
});

/**
 * With 0 the leader chooses the id. Ids are never reused, even after their node was removed. A node
 * that joins also asks for the cluster's secret.
 */
function add(context: LocalContext, args: Args): Reply | Deferred {
  const witness = args.count > 5 ? readWitness(args, args.count - 1) : undefined;
  const isReader = args.count > 5 && args.is(args.count - 1, 'READER');
  const count = witness === undefined && !isReader ? args.count : args.count - 1;
  const isReplacement = count === 7 && args.is(5, 'REPLACE');
  const wantsSecret = (count === 5 || isReplacement) && args.is(4, 'SECRET');
  if (args.count !== 4 && !wantsSecret) return WRONG_ARITY;
  const id = readNodeId(args, 2);
  const replaces = isReplacement ? readNodeId(args, 6) : 0;
  if (id === undefined || id < 0 || replaces === undefined || replaces < 0) return INVALID_NODE_ID;
  const address = splitAddress(args.string(3));
  if (address === undefined || isUnspecified(address.host)) {
    return context.node.admin.usedNodeIds().includes(id) ? ID_USED : INVALID_ADDRESS;
  }
  const { isNode } = context.session;
  const newcomer = { id, address, wantsSecret, isNode, ...(isReplacement && { replaces }) };
  context.node.admin.addNode(
    { ...newcomer, ...(witness && { witness }), ...(isReader && { isReader }) },
    context.defer(),
  );
  return DEFERRED;
}

function readWitness(args: Args, i: number): Newcomer['witness'] {
  if (args.is(i, 'WITNESS')) return 'alone';
  return args.is(i, 'HOSTED') ? 'hosted' : undefined;
}

/** This server is to run a witness of another cluster, beside its own node. */
function host(context: LocalContext, args: Args): Reply | Deferred {
  if (args.count < 4) return WRONG_ARITY;
  const addresses = readAddresses(args, 3);
  if (addresses === undefined) return INVALID_ADDRESS;
  context.node.admin.hostWitness(args.string(2), addresses, context.defer());
  return DEFERRED;
}

function readAddresses(args: Args, from: number): HostPort[] | undefined {
  const addresses = args
    .strings()
    .slice(from)
    .map((text) => splitAddress(text));
  return addresses.every((address) => address !== undefined) ? addresses : undefined;
}

/** Servers of this cluster may have moved to these addresses. */
function find(context: LocalContext, args: Args): Reply | Deferred {
  if (args.count < 3) return WRONG_ARITY;
  const addresses = readAddresses(args, 2);
  if (addresses === undefined) return INVALID_ADDRESS;
  context.node.groups.discovery.find(addresses, context.defer());
  return DEFERRED;
}

function greet(context: LocalContext, args: Args): Reply | Deferred {
  if (args.count !== 3) return WRONG_ARITY;
  context.node.groups.discovery.greeted(args.string(2), context.session.isNode, context.defer());
  return DEFERRED;
}

function unhost(context: LocalContext, args: Args): Reply | Deferred {
  if (args.count !== 3) return WRONG_ARITY;
  context.node.admin.unhostWitness(args.string(2), context.defer());
  return DEFERRED;
}

/** An empty node with `raft.peers` asks whether this one is in a cluster. */
function probe({ node, session }: LocalContext, args: Args): Reply {
  const confirms = args.count === 4 && args.is(3, 'CONFIRM');
  if (args.count !== 3 && !confirms) return WRONG_ARITY;
  const from = readNodeId(args, 2);
  if (from === undefined || from <= 0) return INVALID_NODE_ID;
  return node.admin.probe({ from, confirms, isNode: session.isNode });
}

function remove(context: LocalContext, args: Args): Reply | Deferred {
  const isForced = args.count === 4 && args.is(3, 'FORCE');
  if (args.count !== 3 && !isForced) return WRONG_ARITY;
  const id = readNodeId(args, 2);
  if (id === undefined || id <= 0) return INVALID_NODE_ID;
  context.node.admin.removeNode(id, isForced, context.defer());
  return DEFERRED;
}
