import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { folderSize } from '../../src/world/level-folder.ts';
import { batchOf, Pipeline } from '../pipeline.ts';
import { keyOf } from './steady.ts';

const SAMPLE_MS = 20;
const CONNECTIONS = 4;
const BATCH_BYTES = 2_000_000;
const LOG = 'redisraft.db';

/** Bytes of a data directory, whose folders have none of their own. */
export function directoryBytes(dir: string): number {
  const folders = readdirSync(dir, { withFileTypes: true }).filter((item) => item.isDirectory());
  return folders.reduce((sum, { name }) => sum + folderSize(path.join(dir, name)), folderSize(dir));
}

/** The log, and its copy while it is compacted. */
function logBytes(dir: string): number {
  const size = (name: string): number =>
    statSync(path.join(dir, name), { throwIfNoEntry: false })?.size ?? 0;
  return size(LOG) + size(`${LOG}.new`);
}

/** The largest log and the largest data directory among some nodes, from now until `stop`. */
export class DiskPeaks {
  log = 0;
  directory = 0;
  readonly #timer: NodeJS.Timeout;

  constructor(dirs: readonly string[]) {
    this.#timer = setInterval(() => {
      for (const dir of dirs) {
        this.log = Math.max(this.log, logBytes(dir));
        this.directory = Math.max(this.directory, directoryBytes(dir));
      }
    }, SAMPLE_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
  }
}

export interface ValueLoad {
  readonly valueBytes: number;
  readonly keys: number;
  /** Asked with the number of SETs sent so far. */
  readonly isDone: (sent: number) => boolean;
  /** Words after the value. */
  readonly options?: readonly string[];
}

/**
 * Pipelines SETs of random bytes as fast as they are answered: each key once, then random ones. Returns
 * their number, and the longest wait for a batch in ms.
 */
export async function writeValues(
  port: number,
  { valueBytes, keys, isDone, options = [] }: ValueLoad,
): Promise<{ readonly sent: number; readonly longest: number }> {
  const count = Math.ceil(BATCH_BYTES / valueBytes);
  const noise = randomBytes(count * valueBytes).toString('latin1');
  let sent = 0;
  let longest = 0;
  const command = (i: number): string[] => {
    const key = keyOf(sent < keys ? sent : Math.floor(Math.random() * keys));
    sent++;
    return ['SET', key, noise.slice(i * valueBytes, (i + 1) * valueBytes), ...options];
  };
  const write = async (): Promise<void> => {
    const pipeline = new Pipeline(port);
    while (!isDone(sent)) {
      const batch = batchOf(Array.from({ length: count }, (_, i) => command(i)));
      const started = performance.now();
      await pipeline.run(batch);
      longest = Math.max(longest, performance.now() - started);
    }
    pipeline.close();
  };
  await Promise.all(Array.from({ length: CONNECTIONS }, write));
  return { sent, longest };
}
