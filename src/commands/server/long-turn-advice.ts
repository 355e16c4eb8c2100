import type { DelayCause } from '../../base/delay-causes.ts';

/** What each cause of a long turn means, and what helps. */
export const LONG_TURN_ADVICE: Readonly<Record<DelayCause, string>> = {
  command:
    'Slow commands block all other clients. Find them with SLOWLOG GET and split the work: ' +
    'SCAN instead of KEYS, UNLINK or LTRIM in batches.',
  clients:
    'Reading requests and sending replies took long. Look for large ones with COMMANDLOG GET, ' +
    'or spread the load with raft.follower-reads or more groups.',
  connections:
    'Many clients connected at once. Keep connections open in a pool, above all with TLS, ' +
    'and give clients a random delay before they reconnect.',
  replication:
    'Another node sent many or large entries, or proxied commands. This passes once a node has ' +
    'caught up. Otherwise write smaller values, or connect busy clients to the leader.',
  apply:
    'Applying committed entries took long. This passes once a node has caught up. ' +
    'Otherwise write smaller values and transactions.',
  snapshot:
    'A snapshot was written, sent, loaded or exported. Raise raft.log-max-file-size for fewer ' +
    'snapshots, take backups from a follower, and split very large values.',
  expiry: 'Many keys expired at once. Add a random part to their TTLs.',
  eviction: 'Many keys were evicted at once. Raise maxmemory, or lower it in smaller steps.',
  indexing:
    'Search indexes were built or updated. Create them at a quiet time, and index fewer fields or shorter vectors.',
  'slot-move':
    'Slots moved between groups. Move them at a quiet time, and split very large values.',
  gc:
    'Garbage collection paused the node. If INFO memory shows a nearly full heap, give the node ' +
    'more memory or less data. Very large requests and replies also cause it.',
  disk:
    'Writing or syncing a file took long, and writes wait for that. Put dir on a local SSD ' +
    'that no other busy program uses.',
  cpu:
    'The node was ready to run, but got no CPU. Give it two cores of its own, ' +
    "and raise or remove its container's CPU limit.",
  blocked:
    'The process stood still. Check whether the machine swaps, its file system hangs, ' +
    'or the process or its virtual machine was paused.',
  other:
    'No measured kind of work took most of the time. That is usual in the first seconds, while ' +
    'code is compiled. If it goes on, report it with the output of INFO everything.',
};
