import { plain } from '../../commands/harness.ts';
import { Pending, pass, type Scene } from '../scene.ts';

export const LEVEL_1: readonly string[] = ['--raft.max-feature-level', '1'];

/** Sends the words of `line`, then `more`, to the leader. Errors come back with their whole text. */
export function say({ cluster, direct }: Scene, line: string, ...more: readonly string[]): unknown {
  const pending = new Pending(direct, ...line.split(' '), ...more);
  cluster.until(`${line} is answered`, () => pending.outcome !== null);
  return pending.outcome?.kind === 'reply' ? plain(pending.outcome.reply) : pending.outcome;
}

/** Lets a follower write a snapshot, and restarts it from that. */
export function restartFromSnapshot({ cluster, followers }: Scene): void {
  const [follower] = followers;
  if (follower === undefined) throw new Error('a scene has followers');
  cluster.converge();
  const client = cluster.client([follower.address]);
  cluster.ask(client, ['RAFT.DEBUG', 'COMPACT']);
  client.close();
  pass(cluster, 1000);
  follower.crash('power');
  follower.restart();
  pass(cluster, 1000);
}

export function nodesAgree({ cluster }: Scene): boolean {
  return new Set(cluster.converge()).size === 1;
}
