import { sharded } from '../groups/sharded-cluster.ts';
import { PlainClient, STANDALONE } from '../standalone/plain-client.ts';

/** The keys `b`, `c` and `a`, and all with these hash tags, are in the groups 0, 1 and 2. */
export function threeGroups(seed: number, sizes = [3, 1, 1], options: string[] = []) {
  const s = sharded(seed, sizes, [...STANDALONE, ...options]);
  // The group with the higher id decides, so the tests can name it.
  if (s.id(1) > s.id(2)) return threeGroups(seed + 100, sizes, options);
  const follower = (i = 0) => s.groups[i].nodes.find((node) => node !== s.leader(i)) ?? s.leader(i);
  const connect = (node = follower(), port = undefined) =>
    new PlainClient(s.simulation, node, port);
  const ledger = (i) => s.groups[i].leader()?.server.node.replica.keyspace.crossGroup.ledger;
  const records = () => s.groups.map((_, i) => ledger(i).locks.size + ledger(i).decisions.size);
  const until = (holds) => s.groups[0].until(String(holds), holds);
  return { s, follower, connect, ledger, records, until };
}

/** Sends all at once. */
export function pipeline(client, commands) {
  for (const words of commands) client.send(...words);
  return commands.map(() => client.next());
}

export function exec(client, ...commands) {
  return pipeline(client, [['MULTI'], ...commands, ['EXEC']]).at(-1);
}
