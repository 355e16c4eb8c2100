import { isError, WaitReply } from '../../resp/reply.ts';
import { readNumber } from '../args.ts';
import { type DataCommand, dataCommand } from '../command.ts';
import { withEpoch } from '../slots/versions.ts';
import { failedCheck } from '../transactions/exec.ts';

/** Milliseconds after which the wait ends, so that none outlasts its clients for long. */
const TIMEOUT = 10_000;

interface AwaitRequest {
  readonly key: string;
  readonly version: number;
}

/**
 * Blocks until a key no longer has this version, takes nothing, and returns the new version. A node sends it
 * for its clients that block on keys of several slots. From level 3 on.
 */
export const awaitChange: DataCommand = dataCommand<AwaitRequest>({
  name: 'raft.await',
  kind: 'read',
  arity: 3,
  flags: ['readonly', 'blocking', 'skip_slowlog'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RO' }],
  group: 'transactions',
  since: '0.3.0',
  summary: 'Waits until a key changes.',
  complexity: 'O(1)',
  syntax: 'key version',
  parse(args) {
    const version = readNumber(args, 2);
    return isError(version) ? version : { key: args.string(1), version };
  },
  run({ keyspace, db }, request) {
    const watches = [{ db: db.index, ...request }];
    if (failedCheck(keyspace, { watches, steps: [] }) === null) return new WaitReply(request);
    return withEpoch(keyspace, db.index, request.key, db.version(request.key));
  },
  blocking: {
    type: 'string',
    // So it runs again whatever the type of the key is.
    noticesDeletion: true,
    waits: () => true,
    keys: ({ key }) => [key],
    timeout: () => TIMEOUT,
    timedOut: null,
    empty: null,
  },
});
