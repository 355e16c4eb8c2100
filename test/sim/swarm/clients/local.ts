/** Commands that a node answers itself, sent to nodes whose state has just changed. */

import { Connection, type Words } from '../connection.ts';
import type { Feature } from '../feature.ts';
import type { Node } from '../fleet.ts';
import { pick } from '../random.ts';

const COMMANDS: readonly Words[] = [
  ...['SLOTS', 'SHARDS', 'NODES', 'INFO', 'MYID', 'MYSHARDID', 'LINKS', 'GETSLOTMIGRATIONS'].map(
    (name) => `CLUSTER ${name}`,
  ),
  'CLUSTER COUNTKEYSINSLOT 3300',
  'CLUSTER GETKEYSINSLOT 3300 2',
  `CLUSTER REPLICAS ${'0'.repeat(40)}`,
  'INFO everything',
  'INFO replication',
  'RAFT.INFO',
  'RAFT.SLOTS STATE',
  'RAFT.LOAD STATUS',
  'RAFT.SHARDGROUP GET',
  'RAFT.CONFIG GET addr',
  'CONFIG GET raft.id',
  'ROLE',
  'HELLO 2',
  'CLIENT LIST',
  'CLIENT INFO',
  'ACL LIST',
  'ACL WHOAMI',
  'DBSIZE',
  'TIME',
  'LASTSAVE',
  'MEMORY STATS',
  'SLOWLOG GET',
  'COMMANDLOG GET 5 large-reply',
  'MODULE LIST',
  'LATENCY LATEST',
  'FUNCTION LIST',
  'FUNCTION STATS',
  'SCRIPT EXISTS 0',
  'PUBSUB NUMSUB news',
  'PUBSUB SHARDCHANNELS',
  'PUBLISH news x',
  'SPUBLISH {b}news x',
  'WAIT 1 1',
  'WAITAOF 0 0 1',
].map((line) => line.split(' '));

/** Milliseconds between looks, and after a change in which a node is asked again and again. */
const LOOK = 3;
const ATTENTION = 10;

function stateOf({ machine, server, replica, isVoter }: Node): string {
  const facts = [replica?.leader, replica?.snapshots.isLoading, replica?.keyspace.isImporting];
  return `${machine.lives} ${server?.node.state} ${isVoter} ${facts} ${replica?.applied === 0}`;
}

export const local: Feature = {
  name: 'local',
  chance: 0.4,
  async run(run, random) {
    const states = new Map<Node, string>();
    const busy = new Set<Node>();
    const visit = async (node: Node): Promise<void> => {
      busy.add(node);
      const connection = new Connection(run, random, { node, client: 'local' });
      for (const end = run.now + ATTENTION; run.now < end; ) {
        const commands = Array.from({ length: 4 }, () => pick(random, COMMANDS));
        await connection.send(commands);
        run.count('local commands', commands.length);
        await run.sleep(random.float() * 3);
      }
      connection.close();
      busy.delete(node);
    };
    while (!run.isEnding) {
      const running = run.fleet.nodes.filter(({ machine }) => machine.running);
      for (const node of running) {
        const state = stateOf(node);
        const isDue = state !== states.get(node) || random.chance(0.0005);
        if (!isDue || busy.has(node)) continue;
        states.set(node, state);
        run.tasks.spawn(() => visit(node));
      }
      await run.sleep(LOOK);
      await run.awaitActivity();
    }
  },
};
