import { needsNewerRelease } from '../replica/log-version.ts';
import { decideStart, type StartVerdict } from '../replica/snapshot/start-table.ts';
import type { SnapshotMeta } from '../replica/snapshot/store/meta.ts';
import { groupFiles, setProblem } from './cluster/backup-set.ts';
import { noWords, onlyWord, readOptions } from './options.ts';
import { nodePaths } from './paths.ts';
import { type Damage, type Report, reportLines } from './report.ts';
import {
  type AdminCommand,
  AdminError,
  type AdminTools,
  DONE,
  FAILED,
  LookError,
  UsageError,
} from './tools.ts';
import { type VerifiedLog, verifyLog } from './verify-log.ts';
import { type VerifiedSnapshot, verifyBackup, verifySnapshot } from './verify-snapshot.ts';

const HELP = `balsa-admin verify --dir DIR [--log-filename NAME] [--json]
balsa-admin verify [--json] FILE | BACKUP-DIR

Verifies all checksums of a stopped node's files, or of the backup FILE. Then loads the snapshot
into memory and prints key counts and a digest, which equals RAFT.DEBUG DIGEST at the same entry.
For a node, also reports what a server would do at startup. For a backup of all groups, also
checks that the files were taken together, and that every slot is in exactly one.

  --dir DIR             data directory
  --log-filename NAME   the node's raft.log-filename; default: redisraft.db
  --json                print one JSON object

DIR is not changed. Opening LevelDB writes to it, so the check uses temporary links and copies
under TMPDIR. No server can start on DIR during the check.

Exit status: 0 intact; 1 damaged; 2 wrong usage, missing files, files of a newer release,
or a running server.
`;

export const verify: AdminCommand = {
  name: 'verify',
  help: HELP,
  run: async (args, tools) => {
    const known = { values: ['dir', 'log-filename'], flags: ['json'] };
    const options = readOptions(args, known);
    const dir = options.values.get('dir');
    let report: Report;
    if (dir === undefined) {
      if (options.values.has('log-filename')) throw new UsageError('--log-filename requires --dir');
      if (options.words.length === 0)
        throw new UsageError('--dir DIR, or a backup FILE, is missing');
      const path = onlyWord(options, 'file');
      const files = tools.look.exists(path) ? groupFiles(tools, path) : null;
      if (files?.length === 0)
        throw new AdminError(
          `${path} has no backups. For a node's directory use --dir; an archive is checked by import`,
        );
      if (files !== null) return verifyGroups(tools, files, options.values.has('json'));
      report = await verifyFile(tools, path);
    } else {
      noWords(options);
      report = await verifyFolder(tools, dir, options.values.get('log-filename'));
    }
    if (options.values.has('json')) tools.out(JSON.stringify(report, null, 2));
    else for (const line of reportLines(report)) tools.out(line);
    return report.sound ? DONE : FAILED;
  },
};

const ON_DAMAGE = 'repairs itself if a sound copy exists, and does not serve otherwise';

async function verifyGroups(
  tools: AdminTools,
  files: readonly string[],
  asJson: boolean,
): Promise<number> {
  const groups: Report[] = [];
  for (const file of files) groups.push(await verifyFile(tools, file));
  const problem = groups.every(({ sound }) => sound)
    ? setProblem(groups.flatMap(({ snapshot }) => snapshot ?? []))
    : 'a file is damaged';
  const verdict = problem === null ? 'every slot is in exactly one file' : `INCOMPLETE: ${problem}`;
  if (asJson) tools.out(JSON.stringify({ sound: problem === null, problem, groups }, null, 2));
  else for (const line of [...groups.flatMap(reportLines), verdict]) tools.out(line);
  return problem === null ? DONE : FAILED;
}

async function verifyFile(tools: AdminTools, path: string): Promise<Report> {
  if (!tools.look.exists(path)) throw new LookError(`${path}: no such file`);
  const { report, notes, damages } = await verifyBackup(tools, path);
  const sound = damages.length === 0;
  return { sound, log: null, snapshot: report, start: null, notes, damages };
}

async function verifyFolder(
  tools: AdminTools,
  dir: string,
  logFilename: string | undefined,
): Promise<Report> {
  const paths = nodePaths(dir, logFilename);
  const tooNew = needsNewerRelease(tools.look, paths.log);
  if (tooNew !== null) throw new LookError(tooNew);
  const hasSnapshot = tools.world.snapshots.exists(paths.snapshot);
  // The snapshot first: its lock tells whether a server is running.
  const snapshot = hasSnapshot ? await verifySnapshot(tools, paths.snapshot) : null;
  const log = verifyLog(tools, paths.log);
  if (log === null && snapshot === null) {
    throw new LookError(`there is neither ${paths.log} nor ${paths.snapshot}`);
  }
  const damages = [...(log?.damages ?? []), ...(snapshot?.damages ?? [])];
  const notes = [...(log?.notes ?? []), ...(snapshot?.notes ?? [])];
  if (!hasSnapshot) notes.push(`${paths.snapshot} is missing`);
  if (damages.length > 0) {
    const start = { row: 'damaged', what: ON_DAMAGE };
    return {
      sound: false,
      log: log?.report ?? null,
      snapshot: snapshot?.report ?? null,
      start,
      notes,
      damages,
    };
  }
  return fit({ log, snapshot, notes, path: paths.snapshot });
}

/** Checks whether a sound log and a sound snapshot belong together. */
function fit({
  log,
  snapshot,
  notes,
  path,
}: {
  readonly log: VerifiedLog | null;
  readonly snapshot: VerifiedSnapshot | null;
  readonly notes: readonly string[];
  readonly path: string;
}): Report {
  const meta = snapshot?.stored?.meta ?? null;
  const found = log?.found ?? null;
  const verdict = decideStart(found, meta);
  const damages: Damage[] = [];
  if ('text' in verdict) damages.push({ file: path, what: verdict.text });
  const overlaps = found !== null && meta !== null && verdict.kind === 'run';
  if (overlaps && found.chain(meta.index) !== meta.chain) {
    const what = `the snapshot of entry ${meta.index} belongs to a different log`;
    damages.push({ file: path, index: meta.index, what });
  }
  return {
    sound: damages.length === 0,
    log: log?.report ?? null,
    snapshot: snapshot?.report ?? null,
    start: { row: verdict.row, what: startText(verdict, meta, found?.last ?? 0) },
    notes,
    damages,
  };
}

function startText(verdict: StartVerdict, snapshot: SnapshotMeta | null, last: number): string {
  switch (verdict.kind) {
    case 'new':
      return 'belongs to no cluster';
    case 'orphan':
      return 'belongs to no cluster; the snapshot is put aside when it joins one';
    case 'fatal':
      return 'does not start';
    case 'gap':
      return ON_DAMAGE;
    case 'reset-log':
      return `loads the snapshot of entry ${snapshot?.index}; starts a new log after it`;
    case 'run': {
      if (snapshot === null) return `applies entries 1 to ${last}`;
      const rest =
        last > snapshot.index ? `, applies entries ${snapshot.index + 1} to ${last}` : '';
      return `loads the snapshot of entry ${snapshot.index}${rest}`;
    }
  }
}
