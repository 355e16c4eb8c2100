import { parseAddress } from '../../base/address.ts';
import { outcomeOf } from '../../client/errors.ts';
import { isError } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { countSlots, formatRanges, type SlotRange } from '../../slots/ranges.ts';
import { Unreachable } from '../connection.ts';
import { countText } from '../sizes.ts';
import { AdminError, UsageError } from '../tools.ts';
import { ACT_MS, type Nodes, Starting } from './nodes.ts';
import { placeServers, splitSlots } from './plans.ts';
import { askServer, type Group, type Server, serversOf, shortId } from './survey.ts';

/** A group as it is to be. */
export interface Team {
  /** Null: the first of `added` founds it. */
  readonly group: Group | null;
  readonly added: readonly Server[];
  /** What a new group begins with. */
  readonly slots: readonly SlotRange[];
}

/** Asks the servers given. Waits for one that loads; rejects if one is down, or is named twice. */
export async function askGiven(nodes: Nodes, addresses: readonly string[]): Promise<Server[]> {
  const ask = async (address: string): Promise<Server> => {
    for (; ; await nodes.pause()) {
      try {
        return await askServer(nodes, address);
      } catch (error) {
        if (!(error instanceof Starting)) throw error;
        nodes.tools.progress(error.message);
      }
    }
  };
  const servers = await Promise.all(addresses.map(ask));
  nodes.tools.progress('');
  for (const server of servers) {
    const first = servers.find(({ status }) => status.server.runId === server.status.server.runId);
    if (first !== server)
      throw new UsageError(`${first?.address} and ${server.address} are the same server`);
  }
  return servers;
}

/** The empty servers at the addresses of a group's members. Joining, each replaces its former self. */
function wipedMembers(group: Group, empty: readonly Server[]): Server[] {
  const lost = group.members.flatMap(({ address, server }) =>
    typeof server === 'string' ? [address] : [],
  );
  const wiped = empty.filter(
    ({ address, status }) => lost.includes(address) || lost.includes(status.server.address),
  );
  if (wiped[0] !== undefined && group.leader === null) {
    throw new AdminError(
      `${wiped[0].address} was a member of group ${shortId(group.id)}, which has no leader: start its ` +
        'other members. If they are lost too, see "When a group is lost" in docs/sharding.md',
    );
  }
  return wiped;
}

/**
 * Members that have lost their data return to their groups. Other empty servers first bring the existing
 * groups up to `copies` members, and the rest form new ones.
 */
export function planTeams(
  groups: readonly Group[],
  given: readonly Server[],
  { copies, free }: { readonly copies: number; readonly free: readonly SlotRange[] },
): Team[] {
  const wiped = groups.map((group) => wipedMembers(group, given));
  const empty = given.filter((server) => !wiped.flat().includes(server));
  const old = groups.map((group, i) => ({
    members: [...serversOf(group), ...(wiped[i] ?? [])],
    seats: Math.max(0, copies - group.members.length),
  }));
  const rest = Math.max(0, empty.length - old.reduce((sum, { seats }) => sum + seats, 0));
  if (rest % copies !== 0) {
    throw new AdminError(
      `cannot form groups of ${copies} from ${countText(rest, 'empty server')}: ` +
        `give ${copies - (rest % copies)} more, or choose another --copies`,
    );
  }
  const fresh = Array.from({ length: rest / copies }, () => ({ members: [], seats: copies }));
  const shares = splitSlots(free, fresh.length);
  return placeServers([...old, ...fresh], empty)
    .map((placed, i) => ({
      group: groups[i] ?? null,
      added: [...(wiped[i] ?? []), ...placed],
      slots: shares[i - old.length] ?? [],
    }))
    .filter(({ added }) => added.length > 0);
}

export function teamText({ group, added, slots }: Team): string {
  const servers = added.map(({ address, zone }) => `${address}${zone && ` (${zone})`}`).join(', ');
  if (group !== null) return `group ${shortId(group.id)} gets ${servers}`;
  return `new group${slots.length === 0 ? '' : ` with slots ${formatRanges(slots)}`}: ${servers}`;
}

/** A server that joined or met an emptied or foreign one at this address would be in another cluster. */
async function requireMember(nodes: Nodes, address: string): Promise<void> {
  const [server] = await askGiven(nodes, [address]);
  if (server?.group !== null) return;
  throw new AdminError(
    `${address} is no longer in the cluster: repeat the command with the address of another member`,
  );
}

/** Where other servers reach a member, which need not be where this tool does. */
async function peerAddress(nodes: Nodes, address: string): Promise<string> {
  await requireMember(nodes, address);
  const reply = await nodes.call(address, ['RAFT.CONFIG', 'GET', 'addr']);
  const own = Array.isArray(reply) ? String(reply[1]) : '';
  return parseAddress(own) === null ? address : own;
}

/** Shows a command as one could type it, and sends it. Repeats it while an election is in the way. */
async function type(nodes: Nodes, address: string, ...words: string[]): Promise<void> {
  nodes.tools.out(`  ${address}> ${words.join(' ')}`);
  await nodes.until(`${address} to accept ${words.join(' ')}`, async () => {
    const reply = await nodes.call(address, words, ACT_MS);
    if (!isError(reply)) return true;
    const text = `${address} refused ${words.join(' ')}: ${reply.text}`;
    throw outcomeOf(reply) === 'not-run' ? new Unreachable(text) : new AdminError(text);
  });
}

/** Links the group of the server at `address` with that of `other`. */
export async function link(nodes: Nodes, address: string, other: string): Promise<void> {
  const peer = parseAddress(await peerAddress(nodes, other));
  await type(nodes, address, 'CLUSTER', 'MEET', `${peer?.host}`, `${peer?.port}`);
  // MEET waits for a server that is down, which may return without its files.
  await requireMember(nodes, other);
}

async function join(nodes: Nodes, added: readonly Server[], member: string): Promise<void> {
  for (const { address } of added) {
    const peer = await peerAddress(nodes, member);
    await type(nodes, address, 'RAFT.CLUSTER', 'JOIN', peer);
    // No limit: it copies the whole dataset first.
    nodes.tools.progress(`waiting for ${address} to catch up`);
    const ask = (): Promise<Server> => nodes.until(address, () => askServer(nodes, address));
    while (!(await ask()).isVoting) await nodes.pause();
    nodes.tools.progress('');
  }
}

/**
 * Founds and fills the groups. `anchor`: a member of the cluster, if there is one. Returns one that there
 * is now. Whichever step comes last, the same command finds servers that are either members or empty.
 */
export async function enlist(
  nodes: Nodes,
  teams: readonly Team[],
  first: string | undefined,
): Promise<string | undefined> {
  let anchor = first;
  for (const { group, added, slots } of teams) {
    const [{ address } = { address: '' }, ...others] = added;
    if (group !== null) {
      await join(nodes, added, (group.leader ?? group.members[0])?.address ?? '');
    } else if (anchor !== undefined && slots.length === 0) {
      await link(nodes, address, anchor);
      const name = String(await nodes.must(anchor, ['CLUSTER', 'MYID']));
      // This founds a group without slots, and moves nothing.
      await type(nodes, address, 'CLUSTER', 'SETSLOT', '0', 'IMPORTING', name);
      await join(nodes, others, address);
    } else {
      const bounds = slots.flatMap((range) => [`${range.first}`, `${range.last}`]);
      if (countSlots(slots) === SLOTS) await type(nodes, address, 'RAFT.CLUSTER', 'INIT');
      else await type(nodes, address, 'CLUSTER', 'ADDSLOTSRANGE', ...bounds);
      // Linked with two members, it would get a witness for a moment.
      await join(nodes, others, address);
      if (anchor !== undefined) await link(nodes, address, anchor);
      anchor ??= address;
    }
  }
  return anchor;
}
