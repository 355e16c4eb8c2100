import { addressText } from '../../base/address.ts';
import { isError } from '../../resp/reply.ts';
import { nodeName } from '../../slots/state.ts';
import { askGiven } from './enlist.ts';
import { ACT_MS, type Nodes } from './nodes.ts';
import type { Server } from './survey.ts';

/** Milliseconds for servers to find each other, elect leaders and spread their addresses. */
const REUNION_MS = 15_000;

/** Where one of `servers` expects this member, if that is not where it is. */
function formerAddress({ status, group }: Server, servers: readonly Server[]): string | undefined {
  const { clusterId, nodeId } = status.raft;
  const name = nodeName(group ?? '', nodeId);
  return servers
    .filter((other) => other.group !== null)
    .flatMap(({ state, status: { raft } }) => [
      ...raft.members.filter(({ id }) => raft.clusterId === clusterId && id === nodeId),
      ...(state?.groups ?? [])
        .flatMap((record) => (record.status === 'active' ? record.nodes : []))
        .filter((node) => node.name === name),
    ])
    .map(addressText)
    .find((address) => address !== status.server.address);
}

/**
 * Lets members that have moved find each other. `witnesses`: further addresses to search. Returns the servers
 * as they are then, or null if a dry run cannot go on.
 */
export async function findMoved(
  nodes: Nodes,
  given: readonly Server[],
  isDryRun: boolean,
  witnesses: readonly string[] = [],
): Promise<readonly Server[] | null> {
  const { out, error } = nodes.tools;
  const members = given.filter(({ group }) => group !== null);
  const moved = members.filter((server) => formerAddress(server, given) !== undefined);
  for (const server of moved)
    out(
      `node ${server.status.raft.nodeId} has moved from ${formerAddress(server, given)} to ${server.address}`,
    );
  if (isDryRun) {
    if (moved.length === 0) return given;
    out('would let the servers find each other. Further steps can be planned only after that');
    return null;
  }
  if (moved.length === 0 && witnesses.length === 0 && !members.some(({ isAwaited }) => isAwaited))
    return given;
  const words = [
    'RAFT.NODE',
    'FIND',
    ...given.map(({ status }) => status.server.address),
    ...witnesses,
  ];
  await Promise.all(
    members.map(async ({ address }) => {
      const reply = await nodes.call(address, words, ACT_MS);
      if (isError(reply))
        error(`balsa-admin: WARNING: ${address} cannot search for the others: ${reply.text}`);
    }),
  );
  for (const end = nodes.now + REUNION_MS; ; await nodes.pause()) {
    const servers = await askGiven(
      nodes,
      given.map(({ address }) => address),
    );
    const isBack = (server: Server): boolean =>
      server.status.raft.leaderId !== null &&
      !server.isAwaited &&
      formerAddress(server, servers) === undefined;
    if (nodes.now >= end || servers.every((one) => one.group === null || isBack(one)))
      return servers;
  }
}
