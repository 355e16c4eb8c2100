import { addressText } from '../../base/address.ts';
import { isTransient } from '../../client/errors.ts';
import { ONE_GROUP, type Routing } from '../../redis-files/pieces.ts';
import { isError } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { RuleTable } from '../../slots/placement.ts';
import { type GroupNode, heldBy, type SlotState } from '../../slots/state.ts';
import type { Address } from '../../world/world.ts';
import { readSlotFacts } from '../cluster/survey.ts';
import { Client, listOf, textOf, Unreachable } from '../connection.ts';
import type { Login } from '../login.ts';

export interface NodePlace {
  readonly address: Address;
  /** What it must answer to CLUSTER MYID; null for the address that the user has given. */
  readonly id: string | null;
}

/** The groups of a balsa cluster or the shards of a Redis Cluster; any other server is one group. */
export interface Layout {
  /** The nodes of each, the one to ask first at the front. */
  readonly groups: readonly (readonly NodePlace[])[];
  readonly routing: Routing;
  /** A group that holds slots but is not among them, because the node has no address for it. */
  readonly unlisted?: string | undefined;
}

/** `needsGroups`: it fails on a standalone port that hides the groups, which would pass for one. */
export async function readLayout(
  login: Login,
  given: Address,
  needsGroups = true,
): Promise<Layout> {
  const connection = await Client.open(login, given);
  const reply = await connection
    .call(['CLUSTER', 'SLOTS'])
    .then((slots) => (needsGroups ? connection.requireClusterShown(slots) : slots))
    .finally(() => connection.close());
  const entrance: NodePlace = { address: given, id: null };
  if (isError(reply)) {
    // A server that cannot answer now may well have other groups, which the caller would leave out.
    if (!reply.text.startsWith('ERR ') || isTransient(reply)) connection.believe(reply);
    return { groups: [[entrance]], routing: ONE_GROUP };
  }
  const groups: NodePlace[][] = [];
  const holders = new Int16Array(SLOTS).fill(-1);
  for (const [first, last, ...listed] of listOf(reply).map(listOf)) {
    const nodes = listed.map(listOf).map(([host, port, id]) => ({
      // A node that does not know its own address leaves it empty.
      address: {
        host: typeof host === 'string' && host !== '' ? host : given.host,
        port: Number(port),
      },
      id: textOf(id),
    }));
    let group = groups.findIndex(([leader]) => leader?.id === nodes[0]?.id);
    if (group < 0) group = groups.push(nodes) - 1;
    holders.fill(group, Number(first), Number(last) + 1);
  }
  const [only] = groups;
  if (only !== undefined && holders.every((group) => group === 0)) {
    // The addresses that nodes announce may be out of reach from here.
    const id = await ownId(login, given);
    const isMember = only.some((node) => node.id === id);
    if (isMember) return { groups: [[entrance, ...only]], routing: ONE_GROUP };
  }
  const state = await slotState(login, given);
  const unlisted = state?.ranges.find(({ first }) => holders[first] === -1)?.group;
  const placement = state?.placement;
  const rules = placement === undefined ? null : new RuleTable(placement.rules);
  return { groups, routing: { groups: groups.length, holders, rules }, unlisted };
}

/** Null: the server is not sharded, is no balsa, or does not tell this user. */
async function slotState(login: Login, given: Address): Promise<SlotState | null> {
  const connection = await Client.open(login, given);
  const reply = await connection.call(['RAFT.SLOTS', 'STATE']).finally(() => connection.close());
  return typeof reply === 'string' ? readSlotFacts(addressText(given), reply).state : null;
}

/** The groups of a balsa cluster that hold no slots, which CLUSTER SLOTS leaves out. */
export async function groupsWithoutSlots(login: Login, given: Address): Promise<NodePlace[][]> {
  const state = await slotState(login, given);
  if (state === null) return [];
  const place = ({ name, host, port, tlsPort = port }: GroupNode): NodePlace => ({
    address: { host, port: login.tls ? tlsPort : port },
    id: name,
  });
  return state.groups
    .filter(({ id, status }) => status === 'active' && heldBy(state, id).length === 0)
    .map(({ nodes }) => nodes.map(place))
    .filter((nodes) => nodes.length > 0);
}

async function ownId(login: Login, address: Address): Promise<string> {
  const connection = await Client.open(login, address);
  return textOf(await connection.call(['CLUSTER', 'MYID']).finally(() => connection.close()));
}

/** Through a tunnel or NAT, an announced address may lead to another server, which must be left alone. */
export async function connectTo(login: Login, { address, id }: NodePlace): Promise<Client> {
  const connection = await Client.open(login, address);
  if (id === null) return connection;
  const name = await connection.call(['CLUSTER', 'MYID']);
  if (textOf(name) === id) return connection;
  connection.close();
  if (isError(name) && name.text.startsWith('NOPERM')) connection.believe(name);
  throw new Unreachable(
    `the server at ${connection.name} is not the node that announces this address`,
  );
}
