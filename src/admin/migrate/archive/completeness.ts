/** Checks that the base of an archive has all that was archived, as after a copy it may not. */
import type { Span } from '../../../redis-files/import.ts';
import type { Files } from '../../../world/world.ts';
import { AdminError } from '../../tools.ts';
import { listFolders, MANIFEST, WRITES } from './bases.ts';
import { MARK, MARK_LINE, readOrigin, readText } from './origin.ts';
import type { Part } from './parts.ts';
import { timeText } from './point-in-time.ts';

/** A standby that keeps up passes on a time in every second. */
const MAX_STEP_SECONDS = 2;

/** What is known of a base before its writes are read. */
export interface Completeness {
  /** Which writes its file lacks; null: none. */
  readonly missing: string | null;
  /** Archives of release 0.3 have always loaded as far as they go, so they get only a warning. */
  readonly isStrict: boolean;
  readonly isOfStandby: boolean;
  /** The later bases that cannot be loaded. */
  readonly unfinished: readonly { readonly path: string; readonly time: number }[];
}

export function completenessOf(files: Files, { path, base }: Part): Completeness {
  const [, , size, time] = MARK_LINE.exec(readText(files, `${base}/${MARK}`)) ?? [];
  const writes = `${base}/${WRITES}`;
  const present = size === undefined || !files.exists(writes) ? 0 : sizeOf(files, writes);
  const missing =
    present < Number(size ?? 0)
      ? `${writes} has only ${present} of the ${size} bytes that were archived by ${timeText(Number(time))}`
      : null;
  const folders = listFolders(files, path);
  const later = folders.slice(folders.findIndex((one) => one.path === base) + 1);
  const origin = readOrigin(files, base);
  return {
    missing,
    isStrict: origin !== null,
    isOfStandby: origin?.isOfStandby === true,
    unfinished: later.filter((one) => !files.exists(`${one.path}/${MANIFEST}`)),
  };
}

/** Returns warnings, or throws if wanted writes are missing. `span`: of what has been read up to `until`. */
export function checkCompleteness(
  { missing, isStrict, isOfStandby, unfinished }: Completeness,
  { previous, last }: Span,
  {
    until = Number.POSITIVE_INFINITY,
    allowsPartial,
  }: { until?: number | undefined; allowsPartial: boolean },
): string[] {
  if (last !== null && last > until) {
    const hasLagged = previous !== null && previous < until && last - previous > MAX_STEP_SECONDS;
    if (!isOfStandby || !hasLagged) return [];
    return [
      `this archive was made from a standby, which lagged from ${timeText(previous)} to ${timeText(last)}. The ` +
        'writes in between have no times of their own, and are left out',
    ];
  }
  if (missing !== null && isStrict && !allowsPartial)
    throw new AdminError(`${missing}. Copy it again, or load that part with --allow-partial`);
  const skipped = unfinished
    .filter(({ time }) => time <= until)
    .map(({ path }) => `the later base ${path} lacks its file ${MANIFEST}, and is left out`);
  return [...(missing === null ? [] : [missing]), ...skipped];
}

export function sizeOf(files: Files, path: string): number {
  const file = files.open(path, { create: false, readOnly: true });
  const size = file.size();
  file.close();
  return size;
}
