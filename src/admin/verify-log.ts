import {
  endOfLog,
  type Inspection,
  inspectLog,
  logExists,
  RaftLogError,
  tornTail,
} from '../../raftlog/index.ts';
import { messageOf } from '../base/message-of.ts';
import { DamagedFiles } from '../replica/repair/damaged-files.ts';
import { lossOf, readMarks } from '../replica/repair/mark.ts';
import type { LogFound } from '../replica/snapshot/start-table.ts';
import type { Damage, LogReport } from './report.ts';
import type { AdminTools } from './tools.ts';

/** The result of checking a log. */
export interface VerifiedLog {
  /** Null if the header cannot be read. */
  readonly report: LogReport | null;
  /** Input for the table of starts; null if the log is damaged or left by an interrupted INIT. */
  readonly found: (LogFound & { readonly chain: (index: number) => number }) | null;
  readonly notes: readonly string[];
  readonly damages: readonly Damage[];
}

/** Checks every byte of a log; null if there is none. Changes nothing. */
export function verifyLog(tools: AdminTools, path: string): VerifiedLog | null {
  if (!logExists(tools.look, path)) return null;
  try {
    return inspectLog(tools.look, path, (inspection) =>
      verified(inspection, lossIn(tools, path, inspection)),
    );
  } catch (error) {
    return { report: null, found: null, notes: [], damages: [damageOf(path, error)] };
  }
}

function damageOf(file: string, error: unknown): Damage {
  const { offset, index } = error instanceof RaftLogError ? error : { offset: null, index: null };
  return {
    file: error instanceof RaftLogError ? error.file : file,
    ...(offset === null ? {} : { offset }),
    ...(index === null ? {} : { index }),
    what: messageOf(error),
  };
}

/** What the files beside the log say that it lacks; null: nothing. */
function lossIn(
  { look, world }: AdminTools,
  path: string,
  { log, error }: Inspection,
): string | null {
  if (log === null || error !== null) return null;
  if (new DamagedFiles(look, path).floor !== null) return 'its repair is not finished';
  return lossOf(
    endOfLog(log.header, log.scan),
    readMarks(look, path)[0] ?? null,
    world.process.bootId,
  );
}

function verified(inspection: Inspection, loss: string | null): VerifiedLog {
  const { path: file, found, error, log } = inspection;
  const damages = error === null ? [] : [damageOf(file, error)];
  if (loss !== null) damages.push({ file, what: loss });
  if (log === null) return { report: null, found: null, notes: [], damages };
  const { header, scan } = log;
  const { table, hardState } = scan;
  const { clusterId, nodeId } = header;
  const torn = tornTail(inspection);
  const notes = torn === null || loss !== null ? [] : [`${torn}. It was never acknowledged`];
  const isUnborn =
    loss === null && table.last === 0 && hardState.term === 1 && hardState.vote === nodeId;
  if (isUnborn) notes.push('RAFT.CLUSTER INIT was interrupted: the next start discards this log');
  return {
    report: {
      file,
      clusterId,
      nodeId,
      base: table.base.index,
      last: table.last,
      term: hardState.term,
      vote: hardState.vote,
      bytes: inspection.bytes,
      recovery: `${found.row.meaning} (${found.row.label})`,
      indexFile: log.index,
    },
    found:
      error !== null || isUnborn
        ? null
        : {
            clusterId,
            nodeId,
            base: table.base.index,
            last: table.last,
            term: (index) => table.term(index),
            chain: (index) => table.chain(index),
          },
    notes,
    damages,
  };
}
