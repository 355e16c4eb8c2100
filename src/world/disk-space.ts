import { execFile } from 'node:child_process';
import { statfs } from 'node:fs';
import { promisify } from 'node:util';

/** Milliseconds for which a reading is current, unless the free space could be gone much sooner. */
const MAX_AGE = 1000;
/** Bytes per ms; many times what a node writes. */
const FILL_RATE = 10_000_000;
/** A larger `bsize` may be only the preferred size of a transfer. */
const USUAL_BLOCK_BYTES = 4096;
/** The `type` of FUSE and virtiofs, whose blocks are known to differ from their `bsize`. */
const FUSE = 0x65735546;
const STAT_TIMEOUT = 5000;

type Space = { readonly free: number; readonly total: number } | null;

interface Volume {
  readonly type: number;
  readonly bsize: number;
  /** The unit of the counts. Only newer versions of Node.js report it. */
  readonly frsize?: number;
  readonly blocks: number;
  readonly bavail: number;
}

interface VolumeProbe {
  statfs(path: string): Promise<Volume>;
  /** Finds `frsize` in a slower way; null if that fails. */
  frsize(path: string): Promise<number | null>;
}

const SYSTEM: VolumeProbe = {
  statfs: (path) => promisify(statfs)(path),
  async frsize(path): Promise<number | null> {
    if (process.platform !== 'linux') return null;
    try {
      const args = ['-f', '-c', '%S', '--', path];
      const { stdout } = await promisify(execFile)('stat', args, { timeout: STAT_TIMEOUT });
      return Number(stdout) || null;
    } catch {
      return null;
    }
  },
};

/** The space of one file system. It is read in the background, because a disk may hang. */
export class DiskSpace {
  readonly #probe: VolumeProbe;
  #frsize: Promise<number | null> | null = null;
  #last: Space = null;
  #dueAt = 0;

  constructor(probe: VolumeProbe = SYSTEM) {
    this.#probe = probe;
  }

  /** The last reading; null before the first, and if the volume's size is unknown. */
  of(path: string): Space {
    if (performance.now() >= this.#dueAt) void this.#refresh(path);
    return this.#last;
  }

  async #refresh(path: string): Promise<void> {
    this.#dueAt = Number.POSITIVE_INFINITY;
    this.#last = await this.#read(path).catch(() => null);
    const lasts = (this.#last?.free ?? Number.POSITIVE_INFINITY) / FILL_RATE;
    this.#dueAt = performance.now() + Math.min(MAX_AGE, lasts);
  }

  async #read(path: string): Promise<Space> {
    const volume = await this.#probe.statfs(path);
    // Volumes without a limit, such as ramfs, report no blocks at all.
    if (volume.blocks === 0) return null;
    const unit = volume.frsize || (await this.#blockBytes(path, volume));
    return unit === null ? null : { free: volume.bavail * unit, total: volume.blocks * unit };
  }

  async #blockBytes(path: string, { bsize, type }: Volume): Promise<number | null> {
    if (bsize <= USUAL_BLOCK_BYTES) return bsize;
    this.#frsize ??= this.#probe.frsize(path);
    return (await this.#frsize) ?? (type === FUSE ? null : bsize);
  }
}
