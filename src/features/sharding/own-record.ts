import type { Place } from '../../config/address.ts';
import { dataMembers } from '../../raft/configuration.ts';
import type { Replica } from '../../replica/replica.ts';
import { type GroupNode, type GroupRecord, nodeName } from '../../slots/state.ts';

/** Election timeouts of silence after which a member is announced as down. */
const SILENT_ELECTIONS = 3;

/** On the leader: the group's members as other groups should see them. `before`: what was announced last. */
export function ownNodes(
  replica: Replica,
  group: string,
  before: GroupRecord | undefined,
): GroupNode[] {
  const { raft, roster, peers, self } = replica;
  const heardSince = replica.now - SILENT_ELECTIONS * replica.settings.raftElectionTimeout;
  const silent = [...raft.progress()].filter(({ lastContact }) => lastContact < heardSince);
  const members = dataMembers(raft.configuration)
    .map((member) => replica.member(member.id) ?? member)
    .sort((a, b) => Number(b.id === self) - Number(a.id === self) || a.id - b.id);
  return members.map((member): GroupNode => {
    const { id, host, port, isReader } = member;
    const name = nodeName(group, id);
    const tlsPort = roster.portOf(member, true);
    const node = {
      name,
      host,
      port,
      ...(tlsPort !== port && { tlsPort }),
      ...(isReader && { isReader }),
    };
    const isDown = peers.link(id)?.connected !== true || silent.some((one) => one.id === id);
    if (id === self || !isDown) return node;
    const wasLeader = before?.nodes.some(
      (one, i) => one.name === name && (i === 0 || one.down === 'leader'),
    );
    return { ...node, down: wasLeader === true ? 'leader' : 'follower' };
  });
}

/** The same for a server that is in no group. It keeps its name when it restarts at another address. */
export function guestNodes(
  { host, port, tlsPort }: Place,
  before: GroupRecord | undefined,
): GroupNode[] {
  return before?.nodes.map(({ name }) => ({ name, host, port, ...(tlsPort && { tlsPort }) })) ?? [];
}
