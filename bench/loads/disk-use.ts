import { randomBytes } from 'node:crypto';
import { readdirSync, statSync } from 'node:fs';
import path from 'node:path';
import { logFiles, nodeFiles } from '../../raftlog/index.ts';
import { batchOf, Pipeline } from '../compare/pipeline.ts';
import { keyOf } from './steady/writes.ts';

const SAMPLE_MS = 20;
const CONNECTIONS = 4;
const BATCH_BYTES = 2_000_000;
const LOG = 'redisraft.db';

function fileBytes(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0;
}

/** Bytes of a data directory, whose files may come and go meanwhile. */
export function directoryBytes(dir: string): number {
  return readdirSync(dir, { withFileTypes: true }).reduce((sum, item) => {
    const inside = path.join(dir, item.name);
    return sum + (item.isDirectory() ? directoryBytes(inside) : fileBytes(inside));
  }, 0);
}

/** The log, and its copy while it is compacted. */
function logBytes(dir: string): number {
  const log = path.join(dir, LOG);
  return [...logFiles(nodeFiles, log).data, `${log}.new`].reduce(
    (sum, file) => sum + fileBytes(file),
    0,
  );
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
