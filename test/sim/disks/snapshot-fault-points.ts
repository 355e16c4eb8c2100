import type { FaultKind } from '../machine/sim-disk.ts';
import type { SimNode } from '../sim-cluster.ts';
import { Trial } from './trial.ts';

/** Milliseconds that a lasting fault lasts. */
const LAST_MS = 2500;
/** Where the simulator keeps the snapshot of a node. */
export const STORE = '.image';

export interface DiskFault {
  readonly kind: FaultKind;
  readonly code: string;
  /** Only odd calls fail, or only even ones. */
  readonly only?: 'odd' | 'even';
}

/** Every way in which a store call can fail. */
export const STORE_FAULTS: readonly DiskFault[] = [
  { kind: 'write', code: 'EIO' },
  { kind: 'write', code: 'ENOSPC' },
  { kind: 'sync', code: 'EIO' },
  { kind: 'sync', code: 'ENOSPC' },
  { kind: 'sync-directory', code: 'EIO' },
  { kind: 'create', code: 'ENOSPC' },
  { kind: 'rename', code: 'EIO' },
  { kind: 'remove', code: 'EIO' },
  { kind: 'read', code: 'EIO' },
];

export interface FaultRun {
  readonly title: string;
  readonly nodes: number;
  readonly subject?: number;
  readonly options?: readonly string[];
  readonly plant?: (node: SimNode) => void;
  readonly prepare: (trial: Trial) => void;
  /** The fault strikes somewhere in here. */
  readonly run: (trial: Trial) => void;
  /** Message with which the process may end because of the fault; undefined: it must not end. */
  readonly ends?: RegExp | undefined;
}

export interface FaultPoints {
  points: number;
  /** Processes that ended as expected. */
  ends: number;
  readonly problems: string[];
}

export interface FaultOptions {
  /** Faults strike files whose paths contain this. Default: the store's. */
  readonly path?: string;
  /** Calls keep failing for a while. */
  readonly lasts?: boolean;
  /** Strikes only every so many calls. Default: 1. */
  readonly stride?: number;
  /** Stops at the first problem. */
  readonly isOneEnough?: boolean;
}

/** Repeats the run for every call that a fault can strike. */
export function enumerateFaults(
  run: FaultRun,
  fault: DiskFault,
  { path = STORE, lasts = false, stride = 1, isOneEnough = false }: FaultOptions = {},
): FaultPoints {
  const found: FaultPoints = { points: 0, ends: 0, problems: [] };
  const first = fault.only === 'even' ? 2 : 1;
  for (let point = first; ; point += stride * (fault.only === undefined ? 1 : 2)) {
    const trial = new Trial({ ...run, seed: 1 });
    run.prepare(trial);
    const { disk } = trial.subject.machine;
    disk.failFrom(point, fault.kind, fault.code, path, lasts);
    if (lasts) trial.simulation.after(LAST_MS, () => disk.endFaults());
    const hasStruck = (): boolean => disk.struck > 0;
    try {
      try {
        run.run(trial);
      } catch (error) {
        if (run.ends === undefined || !hasStruck()) throw error;
        const message = error instanceof Error ? error.message : String(error);
        if (!run.ends.test(message)) throw error;
        found.ends++;
        trial.revive();
        trial.step(['SET', 'after', 'the end']);
      }
      if (!hasStruck()) return found;
      disk.clearFaults();
      endTrial(trial);
    } catch (error) {
      const text = error instanceof Error ? (error.stack ?? error.message) : String(error);
      const what = `${fault.kind} ${fault.code} ${point}${lasts ? ' lasting' : ''}`;
      found.problems.push(`${run.title}: ${what}: ${text}`);
      if (isOneEnough || !hasStruck()) return found;
    }
    found.points++;
  }
}

/** Nothing is lost, and the next process finds everything. */
export function endTrial(trial: Trial): void {
  const digest = trial.converge();
  trial.stop(trial.subject, 'power');
  trial.start(trial.subject);
  const after = trial.converge();
  if (after !== digest) throw new Error(`${digest} before a restart, ${after} after it`);
}
