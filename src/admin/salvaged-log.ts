import { createLog, type Log, type LogOptions, logFiles, Salvage } from '../../raftlog/index.ts';
import { furthest, type OwnLog, planRefill } from '../replica/repair/plan.ts';
import type { SnapshotMeta } from '../replica/snapshot/store/meta.ts';
import type { AdminTools } from './tools.ts';

const READ_BYTES: number = 4 * 1024 * 1024;

/**
 * A scratch log with the entries of the damaged one at `source`, from the snapshot up to the first gap.
 * Null: there are none.
 */
export function salvagedLog(
  { look }: AdminTools,
  source: string,
  snapshot: SnapshotMeta | null,
  options: LogOptions,
): Log | null {
  const salvage = new Salvage(look, logFiles(look, source).data);
  const { header, runs, hardState } = salvage;
  if (header === null) return null;
  const { index, term, chain } = snapshot ?? { index: 0, term: 0, chain: 0 };
  const base = { index, term, chain };
  const log = createLog({ ...options, ...header, base, hardState, fsync: false, replace: true });
  const termAt = (at: number): number | undefined =>
    at >= index && at <= log.lastIndex ? log.term(at) : undefined;
  const own = (): OwnLog => ({ base: index, last: log.lastIndex, termAt });
  const target = furthest(own(), runs) ?? base;
  for (;;) {
    const plan = planRefill(own(), runs, target);
    const read = plan.kind === 'fetch' ? salvage.read(plan.span, log.chain, READ_BYTES) : null;
    if (read === null) break;
    const entries = { first: log.lastIndex + 1, count: read.last - log.lastIndex, truncateFrom: 0 };
    log.append(
      { ...entries, hardState, pieces: [read.buffer], bytes: read.buffer.length },
      () => {},
    );
    const failure = log.failure ?? log.full;
    if (failure !== null) throw failure;
  }
  if (log.entries === 0) log.abandon();
  return log.entries === 0 ? null : log;
}
