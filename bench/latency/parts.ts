import { setTimeout as sleep } from 'node:timers/promises';
import { MEAN_SESSION_BYTES } from '../loads/steady/web-mix.ts';
import { Run, rounded } from './run.ts';
import type { Subject } from './subjects.ts';

const AFTER_ELECTION_MS = 10_000;

/** Kills the leader. The span begins when the client has seen the election. */
async function failOver({ servers, load }: Run, milliseconds: number) {
  if (servers.cluster === null) return null;
  await load.catchUp();
  const leader = await servers.cluster.leader();
  const killedAt = performance.now();
  await leader.stop('SIGKILL');
  // The new leader answers the requests that became due meanwhile. Later ones wait behind them.
  await sleep(20);
  await load.catchUp();
  const from = load.resumedAt;
  await sleep(Math.max(0, from + milliseconds - performance.now()));
  return { killedAt, from, to: from + milliseconds };
}

/**
 * The p99 of a new cluster's first `seconds`. If the leader is killed after `killAfter` seconds,
 * `failover` is the p99 after the election, divided by that of the last `seconds` before the kill.
 */
export async function measureStart(
  subject: Subject,
  seconds: number,
  killAfter: number | null,
): Promise<{ readonly first: number; readonly failover?: number }> {
  const [run, { first, after }] = await Run.during(subject, 0, async (run) => {
    const first = await run.watch(seconds, run.load.startedAt);
    if (killAfter === null || run.servers.cluster === null) return { first, after: null };
    await run.watch(killAfter - seconds);
    return { first, after: await failOver(run, Math.min(AFTER_ELECTION_MS, seconds * 1000)) };
  });
  const p99 = run.report(`first ${seconds} s`, first);
  if (after === null || killAfter === null) return { first: p99 };
  const to = first.from + killAfter * 1000;
  const before =
    killAfter === seconds ? p99 : run.report('before the kill', { from: to - seconds * 1000, to });
  const title = `after an election that took ${rounded(after.from - after.killedAt)} ms`;
  return { first: p99, failover: run.report(title, after) / before };
}

/** The p99 on a loaded dataset, after a warm-up. Snapshots come when the servers' settings say so. */
export async function measureLater(
  subject: Subject,
  megabytes: number,
  { warmUp, seconds }: { readonly warmUp: number; readonly seconds: number },
): Promise<number> {
  const sessions = Math.ceil((megabytes * 1e6) / MEAN_SESSION_BYTES);
  const [run, { early, later, snapshots }] = await Run.during(subject, sessions, async (run) => {
    const early = await run.watch(warmUp, run.load.startedAt);
    const before = await run.servers.countSnapshots();
    const later = await run.watch(seconds);
    const after = await run.servers.countSnapshots();
    return { early, later, snapshots: after.map((count, i) => count - (before[i] ?? 0)) };
  });
  run.report(`${warmUp} s after loading ${megabytes} MB`, early);
  return run.report(`next ${seconds} s, with ${snapshots.join(' + ')} snapshots`, later);
}
