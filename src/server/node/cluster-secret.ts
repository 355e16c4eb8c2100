import type { Settings } from '../../config/settings.ts';

/**
 * The secret that members prove to each other; `stored` is that of the log. A cluster without one
 * cannot hand one out by itself, because it could not tell a member that was down from a stranger.
 */
export function clusterSecret(stored: string, { raftClusterSecret }: Settings): string {
  return stored || raftClusterSecret;
}

/** What the operator must know about the secret; null: nothing. */
export function secretWarning(stored: string, settings: Settings): string | null {
  const secret = clusterSecret(stored, settings);
  if (secret === '') {
    return (
      'This cluster has no cluster secret, because an early build created it: only passwords keep ' +
      'others from posing as nodes. Set the same raft.cluster-secret on all nodes (openssl rand -hex 32)'
    );
  }
  if (settings.raftClusterSecret === '' || settings.raftClusterSecret === secret) return null;
  return 'raft.cluster-secret has no effect: the Raft log holds another secret. Remove the setting';
}
