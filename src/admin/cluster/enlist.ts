import { parseAddress } from '../../base/address.ts';
import { CHECK_LOG_TEXT } from '../../base/protocol-texts.ts';
import { outcomeOf } from '../../client/errors.ts';
import { isError } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { countSlots, formatRanges, type SlotRange } from '../../slots/ranges.ts';
import { Starting, Unreachable } from '../connection.ts';
import { countText } from '../sizes.ts';
import { AdminError, UsageError } from '../tools.ts';
import { onLeader } from './leaders.ts';
import { ACT_MS, type Nodes } from './nodes.ts';
import { placeServers, splitSlots } from './plans.ts';
import { witnessesOf } from './problems.ts';
import {
  askServer,
  type Group,
  type Member,
  requireReplayed,
  type Server,
  serversOf,
  shortId,
} from './survey.ts';

/** A group as it is to be. */
export interface Team {
  /** Null: the first of `added` founds it. */
  readonly group: Group | null;
  readonly added: readonly Server[];
  /** Members that do not answer, and whose places `added` take at other addresses. */
  readonly replaced?: readonly Member[];
  /** What a new group begins with. */
  readonly slots: readonly SlotRange[];
}

/** Asks the servers given. Waits for one that loads; rejects if one is down, or is named twice. */
export async function askGiven(nodes: Nodes, addresses: readonly string[]): Promise<Server[]> {
  const ask = (address: string): Promise<Server> =>
    nodes.started(async () => {
      const server = await askServer(nodes, address);
      requireReplayed(address, server);
      return server;
    });
  const servers = await Promise.all(addresses.map(ask));
  nodes.tools.progress('');
  for (const server of servers) {
    const first = servers.find(({ status }) => status.server.runId === server.status.server.runId);
    if (first !== server)
      throw new UsageError(`${first?.address} and ${server.address} are the same server`);
  }
  return servers;
}

const isAt = ({ address, status }: Server, member: Member): boolean =>
  member.address === address || member.address === status.server.address;

/** The empty servers at the addresses of a group's members. Joining, each replaces its former self. */
function wipedMembers({ members }: Group, empty: readonly Server[]): Server[] {
  return empty.filter((one) =>
    members.some((member) => typeof member.server === 'string' && isAt(one, member)),
  );
}

/** The members that an empty server at another address can replace. */
export function absentMembers({ members, leader }: Group, empty: readonly Server[]): Member[] {
  // One that loads, or that only this tool cannot reach, still answers its leader.
  const isSilent = ({ id }: Member): boolean =>
    leader?.status.raft.members.some((one) => one.id === id && one.link?.state !== 'connected') ===
    true;
  return members.filter(
    (member) =>
      typeof member.server === 'string' &&
      isSilent(member) &&
      !empty.some((one) => isAt(one, member)),
  );
}

/** A group that can take `seats` servers besides its wiped members, first in the places of `absent` ones. */
interface Vacancy {
  readonly group: Group | null;
  readonly wiped: readonly Server[];
  readonly absent: readonly Member[];
  readonly seats: number;
  readonly slots: readonly SlotRange[];
}

function vacancyOf(
  group: Group,
  empty: readonly Server[],
  copies: number,
  replaces: boolean,
): Vacancy {
  const absent = replaces ? absentMembers(group, empty) : [];
  const seats = absent.length + Math.max(0, copies - group.members.length);
  return { group, wiped: wipedMembers(group, empty), absent, seats, slots: [] };
}

/** Servers beyond the seats are left out: those that would share most with a member. */
function fill(vacancies: readonly Vacancy[], empty: readonly Server[]): Team[] {
  const free = empty.filter((one) => !vacancies.some(({ wiped }) => wiped.includes(one)));
  const groups = vacancies.map(({ group, wiped, seats }) => ({
    members: [...(group === null ? [] : serversOf(group)), ...wiped],
    seats,
  }));
  const surplus = Math.max(0, surplusOf(vacancies, empty));
  const unused = Array.from({ length: surplus }, () => ({ members: [], seats: 1 }));
  const placed = placeServers([...groups, ...unused], free);
  return vacancies
    .map(({ group, wiped, absent, slots }, i) => ({
      group,
      added: [...wiped, ...(placed[i] ?? [])],
      replaced: absent.slice(0, placed[i]?.length),
      slots,
    }))
    .filter(({ added }) => added.length > 0);
}

function isReader({ status }: Server): boolean {
  return status.serving?.isFreshReader !== undefined;
}

/** A reader that has lost its files takes its own place again. */
function returningReaders(group: Group, empty: readonly Server[]): Team[] {
  const added = wipedMembers({ ...group, members: group.readers ?? [] }, empty.filter(isReader));
  return added.length === 0 || group.leader === null ? [] : [{ group, added, slots: [] }];
}

/** Its configuration has probably been lost with its files. */
function refuseFormerReaders(groups: readonly Group[], empty: readonly Server[]): void {
  const members = groups.flatMap(({ readers = [] }) => readers);
  const server = empty.find((one) => !isReader(one) && members.some((member) => isAt(one, member)));
  if (server === undefined) return;
  throw new AdminError(
    `${server.address} was a reader, and now lacks raft.reader. Restart it with raft.reader yes. To make it ` +
      'a voter, remove the reader first with balsa-admin cluster leave',
  );
}

function refuseReaders(empty: readonly Server[]): void {
  const reader = empty.find(isReader);
  if (reader === undefined) return;
  throw new AdminError(
    `${reader.address} has raft.reader, and cannot fill the place of a voter. Leave it out, and send it ` +
      'RAFT.CLUSTER JOIN with the address of a member of its group',
  );
}

function surplusOf(vacancies: readonly Vacancy[], empty: readonly Server[]): number {
  return vacancies.reduce((left, { wiped, seats }) => left - wiped.length - seats, empty.length);
}

/**
 * Members that have lost their data return to their groups. Other empty servers first bring the existing
 * groups up to `copies` members, and the rest form new ones. A member that is down may come back, so only
 * a repair replaces it.
 */
export function planTeams(
  groups: readonly Group[],
  empty: readonly Server[],
  { copies, free }: { readonly copies: number; readonly free: readonly SlotRange[] },
): Team[] {
  refuseReaders(empty);
  for (const group of groups) {
    const [wiped] = group.leader === null ? wipedMembers(group, empty) : [];
    if (wiped === undefined) continue;
    throw new AdminError(
      `${wiped.address} was a member of group ${shortId(group.id)}, which has no leader: start its ` +
        'other members. If they are lost too, see "When a group is lost" in docs/sharding-recovery.md',
    );
  }
  const old = groups.map((group) => vacancyOf(group, empty, copies, false));
  const rest = Math.max(0, surplusOf(old, empty));
  if (rest % copies !== 0) {
    const isShort = groups.some((group) => absentMembers(group, empty).length > 0);
    const hint = isShort ? '. To replace a member that is down, use cluster repair' : '';
    throw new AdminError(
      `cannot form groups of ${copies} from ${countText(rest, 'empty server')}: ` +
        `give ${copies - (rest % copies)} more, or choose another --copies${hint}`,
    );
  }
  const fresh = splitSlots(free, rest / copies).map((slots) => ({
    group: null,
    wiped: [],
    absent: [],
    seats: copies,
    slots,
  }));
  return fill([...old, ...fresh], empty);
}

/** The same without new groups. Members that are down are replaced before any group grows. */
export function planRepairs(
  groups: readonly Group[],
  given: readonly Server[],
  wanted: number | undefined,
): { readonly teams: Team[]; readonly spares: Server[] } {
  const readers = groups.flatMap((group) => returningReaders(group, given));
  const empty = given.filter((one) => !readers.some(({ added }) => added.includes(one)));
  refuseReaders(empty);
  refuseFormerReaders(groups, empty);
  const largest = Math.max(...groups.map(({ members }) => members.length));
  const lacksVote =
    groups.length === 1 && largest === 2 && groups.flatMap(witnessesOf).length === 0;
  const lost = groups.flatMap((group) => (group.leader === null ? wipedMembers(group, empty) : []));
  const usable = empty.filter((server) => !lost.includes(server));
  const vacancies = (copies: number): Vacancy[] =>
    groups
      .filter(({ leader }) => leader !== null)
      .map((group) => vacancyOf(group, usable, copies, true));
  const grows = surplusOf(vacancies(0), usable) > 0;
  const teams = fill(vacancies(grows ? (wanted ?? largest + Number(lacksVote)) : 0), usable);
  const spares = empty.filter((one) => !teams.some(({ added }) => added.includes(one)));
  return { teams: [...teams, ...readers], spares };
}

export function serverText({ address, zone }: Server): string {
  return `${address}${zone && ` (${zone})`}`;
}

export function teamText({ group, added, replaced = [], slots }: Team): string {
  const servers = added.map(serverText).join(', ');
  const gone = replaced.map(({ address }) => address).join(', ');
  if (group !== null)
    return `group ${shortId(group.id)} gets ${servers}${gone && ` in place of ${gone}`}`;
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
export async function type(nodes: Nodes, address: string, ...words: string[]): Promise<void> {
  nodes.tools.out(`  ${address}> ${words.join(' ')}`);
  let doubt = '';
  await nodes.until(`${address} to accept ${words.join(' ')}`, async () => {
    const earlier = doubt;
    // None of these commands takes effect twice, but the second attempt may be refused because of the first.
    doubt = ' (an earlier attempt may have taken effect: repeat this command)';
    const reply = await nodes.call(address, words, ACT_MS);
    if (!isError(reply)) return true;
    const text = `${address} refused ${words.join(' ')}${earlier}: ${reply.text}`;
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

/** Of a server that has joined. It may load its snapshot for any length of time. */
async function hasVote(nodes: Nodes, address: string): Promise<boolean> {
  try {
    const { group, isVoting } = await askServer(nodes, address);
    if (group !== null) return isVoting;
  } catch (error) {
    if (error instanceof Starting) return false;
    throw error;
  }
  throw new AdminError(
    `${address} has joined, but is empty again: see its log, and repeat the command`,
  );
}

/** JOIN's own error only points to the server's log. */
async function askToJoin(nodes: Nodes, address: string, peer: string): Promise<void> {
  try {
    await type(nodes, address, 'RAFT.CLUSTER', 'JOIN', peer);
  } catch (error) {
    if (!(error instanceof AdminError) || !error.message.endsWith(CHECK_LOG_TEXT)) throw error;
    const why = (await askServer(nodes, address).catch(() => null))?.joinFailure;
    throw why ? new AdminError(`${error.message} (${why})`) : error;
  }
}

async function join(
  nodes: Nodes,
  added: readonly Server[],
  member: string,
  accepted?: (server: Server) => Promise<void>,
): Promise<void> {
  for (const server of added) {
    const { address } = server;
    const peer = await peerAddress(nodes, member);
    await askToJoin(nodes, address, peer);
    await accepted?.(server);
    if (isReader(server)) continue;
    // No limit: it copies the whole dataset first.
    nodes.tools.progress(`waiting for ${address} to catch up`);
    while (!(await nodes.until(address, () => hasVote(nodes, address)))) await nodes.pause();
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
  for (const { group, added, replaced = [], slots } of teams) {
    const [{ address } = { address: '' }, ...others] = added;
    if (group !== null) {
      const leaving = [...replaced];
      await join(
        nodes,
        added,
        (group.leader ?? group.members[0])?.address ?? '',
        async (server) => {
          const gone = wipedMembers(group, [server]).length === 0 ? leaving.shift() : undefined;
          if (gone !== undefined)
            await onLeader(nodes, group, ['RAFT.SLOTS', 'LEAVE', `${gone.id}`]);
        },
      );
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
