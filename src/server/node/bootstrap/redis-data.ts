import { FIRST_LEVEL } from '../../../base/feature-level.ts';
import { asNodeId, type NodeId } from '../../../base/ids.ts';
import { redisDataPath } from '../../../config/redis/data-files.ts';
import { openInput } from '../../../redis-files/input.ts';
import { FileProblem } from '../../../redis-files/problem.ts';
import type { Shared } from '../shared.ts';

/** An RDB file ends with its checksum. */
const TAIL_BYTES = 8;

/** Tells this node's Redis files from other data; empty if it has none. */
export function redisDataMark({ config, world }: Pick<Shared, 'config' | 'world'>): string {
  const path = redisDataPath(config, world.files);
  if (path === null) return '';
  try {
    const files = openInput(world.files, path);
    try {
      const tails = files.map((file) => file.text(Math.max(0, file.size - TAIL_BYTES), TAIL_BYTES));
      const marks = files.map(
        ({ size }, i) => `${size}:${Buffer.from(tails[i] ?? '', 'latin1').toString('hex')}`,
      );
      // An append-only file may be empty; an RDB file that is has been damaged.
      const isRdb = path.endsWith(config.settings.dbfilename);
      return isRdb || files.some(({ size }) => size > 0) ? marks.join(',') : '';
    } finally {
      for (const file of files) file.close();
    }
  } catch (error) {
    // The load will say what is wrong.
    if (error instanceof FileProblem) return 'unreadable';
    throw error;
  }
}

interface Founder {
  readonly id: number;
  readonly redisData?: string;
  /** Its group is to be part of a sharded cluster, and gets its slots later. */
  readonly isGuest?: boolean;
}

/** The founder whose files the new cluster waits for, as a field of its first configuration. */
export function importerAmong(
  { logger }: Pick<Shared, 'logger'>,
  founders: readonly Founder[],
  level: number,
): { readonly importer?: NodeId } {
  const importer = founders.find(({ redisData = '' }) => redisData !== '');
  if (importer === undefined) return {};
  const isGuest = importer.isGuest === true;
  if (level > FIRST_LEVEL && !isGuest) return { importer: asNodeId(importer.id) };
  const why = isGuest
    ? 'use balsa-admin import once all slots are assigned'
    : 'that needs feature level 2';
  logger.warning(`Redis's data in dir is NOT loaded: ${why}`);
  return {};
}
