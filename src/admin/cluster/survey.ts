import { addressText, parseAddress } from '../../base/address.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import { isError } from '../../resp/reply.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import type { Placement, Suggestion } from '../../slots/placement.ts';
import { normalized, type SlotRange } from '../../slots/ranges.ts';
import {
  type GroupRecord,
  type HeldRange,
  heldBy,
  newest,
  nodeIdIn,
  nodeName,
  type SlotState,
} from '../../slots/state.ts';
import { leaderZoneOf } from '../../status/leader-zone.ts';
import { isHeard } from '../../status/links.ts';
import { STALLED_REPAIR } from '../../status/node-problems.ts';
import type { NodeStatus } from '../../status/types.ts';
import { LoginRejected, Starting, Unreachable } from '../connection.ts';
import { AdminError } from '../tools.ts';
import type { Nodes } from './nodes.ts';

const GROUP_DIGITS = 32;
/** Several round trips to the furthest region. */
const SILENT_READER_MS = 1500;

export interface RunningMove {
  readonly target: string;
  readonly slots: readonly SlotRange[];
  readonly state: string;
  readonly movedSlots: number;
}

/** The answer to RAFT.SLOTS STATE. */
export interface SlotFacts {
  /** Null: not sharded. */
  readonly state: SlotState | null;
  readonly isLeader: boolean;
  readonly moves: readonly RunningMove[];
  readonly crossSlotCommand: string | null;
  /** Also of a group that is not sharded. Both are absent in 0.2. */
  readonly placement?: Placement;
  readonly suggestions?: readonly Suggestion[];
  /** Why an empty server could not join a group. */
  readonly joinFailure?: string | null;
  /** It is sharded, but has not applied its slot map since its start. Absent in 0.2. */
  readonly isAwaited?: boolean;
  /** Its slot map may be an old one, or that of the cluster that it was copied from. Absent in 0.3. */
  readonly isReplayingAlone?: boolean;
  /** What its group was restored from, until that has met all others. Absent in 0.3. */
  readonly backupSet?: string;
  /** When it is removed from its group, it goes on as an empty server. Absent in 0.2. */
  readonly restartsEmpty?: boolean;
  readonly status: NodeStatus;
}

/** What a server says about itself. */
export interface Server extends SlotFacts {
  readonly address: string;
  readonly host: string;
  readonly zone: string;
  readonly leaderZone: string;
  /** Null: it is empty. */
  readonly group: string | null;
  readonly keys: number;
  readonly isVoting: boolean;
}

export interface Member {
  readonly id: number;
  readonly address: string;
  /** Or why it gave no answer. */
  readonly server: Server | string;
}

export interface Group {
  readonly id: string;
  /** None: its addresses are not known, as after a restore. */
  readonly members: readonly Member[];
  /** They are not among `members`, so no plan counts on them. */
  readonly readers?: readonly Member[];
  readonly leader: Server | null;
  readonly slots: readonly SlotRange[];
}

export interface Cluster {
  readonly isSharded: boolean;
  /** By their first slot; those without slots last. */
  readonly groups: readonly Group[];
  /** Addresses of servers that know the cluster and belong to no group. */
  readonly guests: readonly string[];
  /** Ids of groups that have left. */
  readonly forgotten: readonly string[];
}

export function serversOf({ members }: Pick<Group, 'members'>): Server[] {
  return members.flatMap(({ server }) => (typeof server === 'string' ? [] : [server]));
}

export function withReaders({ members, readers = [] }: Group): Member[] {
  return [...members, ...readers];
}

/** Enough of a group's id to tell it from others. */
export function shortId(id: string): string {
  return id.slice(0, 8);
}

export function readSlotFacts(address: string, reply: string): SlotFacts {
  const facts = readPeerJson<SlotFacts>('slotFacts', reply);
  if (!(facts instanceof Malformed)) return facts;
  throw new AdminError(
    `${address} has sent a malformed reply: ${facts.describe('RAFT.SLOTS STATE')}. Use the balsa-admin of that server's release`,
  );
}

export async function slotFacts(nodes: Nodes, address: string): Promise<SlotFacts> {
  const reply = await nodes.call(address, ['RAFT.SLOTS', 'STATE']);
  if (typeof reply === 'string') {
    const facts = readSlotFacts(address, reply);
    const { state, clusterId } = facts.status.raft;
    if (state === 'up') nodes.recognize(address, clusterId);
    return facts;
  }
  const why = isError(reply) ? reply.text : 'unexpected reply';
  throw new AdminError(`${address} is no balsa server that can shard, or is a witness: ${why}`);
}

export function requireReplayed(address: string, { isReplayingAlone, status }: SlotFacts): void {
  if (isReplayingAlone !== true) return;
  const obstacles = status.alarms?.map(({ text }) => `, and ${text}`) ?? [];
  throw new Starting(`${address} is replaying its log${obstacles.join('')}`);
}

export async function askServer(nodes: Nodes, address: string): Promise<Server> {
  const facts = await slotFacts(nodes, address);
  const { raft, server, databases, log, alarms } = facts.status;
  const refusal = alarms?.find(({ code }) => code === 'copied-files');
  if (refusal !== undefined) throw new Unreachable(`${address} ${refusal.text}`);
  if (raft.state !== 'up' && raft.state !== 'uninitialized')
    throw new Starting(
      `${address} ${log.storage?.state === 'stalled' ? STALLED_REPAIR : `is ${raft.state}`}`,
    );
  // That map leads to the cluster that this server was copied from.
  if (facts.state !== null && facts.state.cluster !== raft.clusterId)
    requireReplayed(address, facts);
  return {
    ...facts,
    address,
    host: parseAddress(address)?.host ?? '',
    zone: server.zone,
    leaderZone: leaderZoneOf(facts.status),
    group: raft.state === 'up' ? (facts.state?.self ?? raft.clusterId) : null,
    keys: databases.reduce((sum, { keys }) => sum + keys, 0),
    isVoting: raft.members.some(({ id, voting }) => id === raft.nodeId && voting),
  };
}

/** The nodes in CLUSTER NODES, whose ports fit this connection: with TLS or without. */
async function listed(
  nodes: Nodes,
  address: string,
): Promise<{ readonly name: string; readonly address: string }[]> {
  const reply = await nodes.call(address, ['CLUSTER', 'NODES']);
  if (isError(reply)) throw new Unreachable(`${address} cannot list the nodes: ${reply.text}`);
  return [...String(reply).matchAll(/^(\S{40}) (\S+):(\d+)@/gm)].map(
    ([, name = '', host = '', port]) => ({
      name,
      address: addressText({ host, port: Number(port) }),
    }),
  );
}

async function askMember(nodes: Nodes, name: string, address: string): Promise<Member> {
  const id = Number.parseInt(name.slice(GROUP_DIGITS), 16);
  try {
    const server = await askServer(nodes, address);
    const isIt = server.group === name.slice(0, GROUP_DIGITS) && server.status.raft.nodeId === id;
    const remedy =
      server.group === null
        ? ': it is empty. Name it in cluster repair while its group has a leader'
        : '';
    return { id, address, server: isIt ? server : `${address} is no longer this node${remedy}` };
  } catch (error) {
    // One that is wiped or cut off may know other passwords than the seed.
    if (!(error instanceof Unreachable || error instanceof LoginRejected)) throw error;
    return { id, address, server: error.message };
  }
}

function leaderAmong(members: readonly Member[]): Server | null {
  const term = ({ status }: Server): number => status.raft.term;
  const leaders = serversOf({ members }).filter(({ isLeader }) => isLeader);
  return leaders.toSorted((a, b) => term(b) - term(a))[0] ?? null;
}

/** A member's role never changes, so anybody's word will do. */
function isReader(
  { id }: Member,
  members: readonly Member[],
  record: GroupRecord | undefined,
): boolean {
  const known = serversOf({ members }).flatMap(({ status }) => status.raft.members);
  return (
    known.some((one) => one.isReader && one.id === id) ||
    record?.nodes.some((one) => one.isReader && nodeIdIn(one.name) === id) === true
  );
}

/** Waits for the answers, but only briefly for a reader that its leader does not hear either. */
function withoutSilentReaders(
  nodes: Nodes,
  asked: Awaited<ReturnType<typeof listed>>,
  answers: readonly Promise<Member>[],
): Promise<Member[]> {
  const giveUp = async (id: number, address: string): Promise<Member> => {
    await new Promise<void>((resolve) => {
      const check = (member: Member): void => {
        const members = leaderAmong([member])?.status.raft.members ?? [];
        if (members.some((one) => one.id === id && one.isReader && !isHeard(one.progress)))
          resolve();
      };
      for (const answer of answers) answer.then(check, () => {});
    });
    await nodes.pause(SILENT_READER_MS);
    return { id, address, server: `Reader ${address} answers neither its leader nor this tool` };
  };
  return Promise.all(
    asked.map(({ name, address }, i) =>
      Promise.race([answers[i] as Promise<Member>, giveUp(nodeIdIn(name), address)]),
    ),
  );
}

/** Asks every member of a group. The leader's list of them is newer than that of another group. */
async function askGroup(
  nodes: Nodes,
  id: string,
  known: Awaited<ReturnType<typeof listed>>,
): Promise<Member[]> {
  const own = (all: typeof known): typeof known => all.filter(({ name }) => name.startsWith(id));
  const ask = ({ name, address }: (typeof known)[number]): Promise<Member> =>
    askMember(nodes, name, address);
  const members = await withoutSilentReaders(nodes, own(known), own(known).map(ask));
  const informed = leaderAmong(members) ?? serversOf({ members })[0];
  if (informed === undefined) return members;
  const current = await listed(nodes, informed.address).catch(() => known);
  return Promise.all(
    own(current).map(
      (node) =>
        members.find((one) => one.address === node.address && nodeName(id, one.id) === node.name) ??
        ask(node),
    ),
  );
}

/** The cluster that the node at `seed` knows, from the answers of all its nodes. */
export async function survey(nodes: Nodes, seed: string): Promise<Cluster> {
  const first = await askServer(nodes, seed);
  const records = first.state?.groups ?? [];
  if (first.group === null && !records.some(({ status }) => status === 'active'))
    throw new AdminError(`${seed} belongs to no cluster: see balsa-admin cluster --help`);
  if (first.isAwaited === true) {
    throw new Unreachable(
      `${seed} cannot show its cluster before its group has a leader. Start its members ` +
        `(${first.status.raft.members.map(addressText).join(', ')}), or, if they have moved, give the ` +
        'addresses of all servers to balsa-admin cluster repair',
    );
  }
  const known = await listed(nodes, seed);
  const having = (wanted: string): string[] =>
    records.filter(({ status }) => status === wanted).map(({ id }) => id);
  const holders = first.state?.ranges.map(({ group }) => group) ?? [];
  const ids = new Set([
    ...(first.group === null ? [] : [first.group]),
    ...having('active'),
    ...holders,
  ]);
  const asked = await Promise.all(
    [...ids].map(async (id) => ({ id, members: await askGroup(nodes, id, known) })),
  );
  const states = [first, ...asked.flatMap(serversOf)].flatMap(({ state }) => state ?? []);
  const whole = { first: 0, last: SLOTS - 1, group: first.group ?? '', epoch: 1 };
  const ranges = states.length === 0 ? [whole] : mergedRanges(states);
  const groups = asked.map(({ id, members }) => {
    const slots = normalized(heldBy({ ranges, groups: [] }, id));
    const record = records.find((one) => one.id === id);
    const readers = members.filter((member) => isReader(member, members, record));
    const others = members.filter((member) => !readers.includes(member));
    return { id, members: others, readers, leader: leaderAmong(members), slots };
  });
  const start = ({ slots }: Group): number => slots[0]?.first ?? SLOTS;
  const guests = having('guest').filter((id) => !ids.has(id));
  return {
    isSharded: states.length > 0,
    groups: groups.sort((a, b) => start(a) - start(b) || (a.id < b.id ? -1 : 1)),
    guests: known
      .filter(({ name }) => guests.includes(name.slice(0, GROUP_DIGITS)))
      .map(({ address }) => address),
    forgotten: having('forgotten').filter((id) => !ids.has(id)),
  };
}

/** One problem for each server that is in no group because its join has failed. */
export async function failedJoins(nodes: Nodes, { guests }: Cluster): Promise<string[]> {
  const ask = async (address: string): Promise<string[]> => {
    const facts = await slotFacts(nodes, address).catch((error: unknown) => {
      if (error instanceof AdminError) return null;
      throw error;
    });
    if (!facts?.joinFailure) return [];
    const remedy = 'Remove the cause and repeat the join, or CLUSTER FORGET the server';
    return [`server ${address} could not join its group (${facts.joinFailure}). ${remedy}`];
  };
  return (await Promise.all(guests.map(ask))).flat();
}

/** For each slot, the newest claim that any of these maps has. */
export function mergedRanges(states: readonly SlotState[]): HeldRange[] {
  return states.reduce<HeldRange[]>((all, { ranges }) => newest(all, ranges), []);
}

export function runningMoves({ leader }: Group): RunningMove[] {
  return leader?.moves.filter(({ state }) => state === 'waiting' || state === 'copying') ?? [];
}
