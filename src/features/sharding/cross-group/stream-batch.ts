import type { CommandTable } from '../../../commands/command-table.ts';
import type { Reply } from '../../../resp/reply.ts';
import { type BatchClient, batchKeyOf, wholeOf } from './batch-client.ts';
import type { Job } from './job.ts';
import { Recipe } from './recipes.ts';
import type { Result } from './result.ts';
import { mergeStreams } from './splitting.ts';
import type { Steps } from './work.ts';

/** The most reads of single streams that a batch makes for other clients. */
const MAX_READS = 512;

/**
 * One attempt of a blocked XREADGROUP, which also runs the first attempts of those that wait for their turns.
 * Each one writes even if it finds nothing, so singly they would queue for the locks. `alone` is the client's
 * ordinary attempt.
 */
export function* streamBatch(
  table: CommandTable,
  job: Job,
  waiting: () => BatchClient[],
  alone: Steps<Result>,
): Steps<Result> {
  const { keys, args } = wholeOf(job);
  const others = waiting()
    .filter((client) => !client.job.pending.hasWaited && client.batchKey === batchKeyOf(job))
    .slice(0, Math.floor(MAX_READS / keys.length));
  const parts = [job, ...others.map((client) => client.job)].map((one) =>
    new Recipe(table, job.transaction, wholeOf(one)).groupRead(),
  );
  if (others.length === 0 || parts.some(({ error }) => error !== undefined)) return yield* alone;
  const checks = parts.flatMap((part) => part.checks);
  const operations = [...checks, ...parts.flatMap(({ reads }) => reads)];
  let replies: Reply[] = [];
  for (const client of others) client.joinBatch();
  try {
    const result = yield* job.transaction.run({
      operations,
      original: args.strings(),
      isBatch: true,
    });
    if (result.kind === 'done') {
      const rest = result.replies.slice(checks.length);
      replies = parts.map(({ reads }) => mergeStreams(rest.splice(0, reads.length)));
      return { kind: 'done', replies: replies.slice(0, 1) };
    }
    if (result.kind === 'unanswered') replies = parts.map(() => result.error);
    if (result.kind !== 'check' && result.kind !== 'failed') return result;
  } finally {
    for (const [i, client] of others.entries()) client.leaveBatch(replies[i + 1]);
  }
  // Another client's consumer group may be missing, or the replies may have been too large together.
  const hasSameGroup = (client: BatchClient): boolean => groupOf(client.job) === groupOf(job);
  if (others.every(hasSameGroup)) return yield* alone;
  return yield* streamBatch(table, job, () => waiting().filter(hasSameGroup), alone);
}

function groupOf({ request }: Job): string {
  return (request as { readonly group: string }).group;
}
