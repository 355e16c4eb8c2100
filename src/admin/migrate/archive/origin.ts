/** Which cluster, and which of its slots, a base of an archive has. */
import { Malformed, readPeerJson } from '../../../base/peer-json/read.ts';
import type { Coverage } from '../../../commands/feed/local-replicas.ts';
import { InputFile } from '../../../redis-files/input.ts';
import {
  ALL_SLOTS,
  formatRanges,
  normalized,
  type SlotRange,
  without,
} from '../../../slots/ranges.ts';
import type { Files } from '../../../world/world.ts';
import { shortId } from '../../cluster/survey.ts';
import { AdminError } from '../../tools.ts';
import { timeText } from './point-in-time.ts';

/** A base lacks this file if its source is not balsa, or if release 0.3 was at either end. */
export const ORIGIN = 'source.json';
/** One line: the position, the length of the writes there, their last time, and whose clock that is. */
export const MARK = 'position';
export const MARK_LINE: RegExp = /^(\S+) (\d{1,15}) (\d{1,15}) (own|source)\n$/;
/** Archives that were stopped together end within so many seconds. */
const SAME_END_SECONDS = 5;
const MAX_TEXT_BYTES: number = 16 * 1024 * 1024;

export interface Origin extends Pick<Coverage, 'scope' | 'groups'> {
  /** The slots that it has from each of these times on, in seconds since the epoch. */
  readonly history: readonly { readonly time: number; readonly slots: readonly SlotRange[] }[];
  /** The nodes that stand in for the given addresses. */
  readonly members: readonly string[];
  /** The source has been a standby, which knows the times of writes only while it keeps up. */
  readonly isOfStandby?: boolean | undefined;
}

/** Empty if the file does not exist. */
export function readText(files: Files, path: string): string {
  if (!files.exists(path)) return '';
  const input = new InputFile(files, path);
  try {
    return input.text(0, Math.min(input.size, MAX_TEXT_BYTES));
  } finally {
    input.close();
  }
}

export function readOrigin(files: Files, base: string): Origin | null {
  const path = `${base}/${ORIGIN}`;
  if (!files.exists(path)) return null;
  const origin = readPeerJson<Origin>('archiveOrigin', readText(files, path));
  if (!(origin instanceof Malformed)) return origin;
  throw new AdminError(
    `${origin.describe(path)}. Delete that file to use the archive without its checks`,
  );
}

export function areOfOneCluster(a: Pick<Origin, 'groups'>, b: Pick<Origin, 'groups'>): boolean {
  return a.groups.some((id) => b.groups.includes(id));
}

export function clusterName({ groups }: Pick<Origin, 'groups'>): string {
  return `the cluster of group ${shortId(groups[0] ?? '')}`;
}

/** What `import` was given. */
export interface Part {
  readonly path: string;
  /** The folder that will be read, if it is an archive. */
  readonly base: string;
}

interface Choice {
  readonly until: number | undefined;
  readonly allowsMixed: boolean;
  readonly allowsPartial: boolean;
  warn(text: string): void;
}

/** The parts to load. Throws if archives among them are of different clusters, or lack slots. */
export function chooseParts<P extends Part>(
  files: Files,
  parts: readonly P[],
  choice: Choice,
): readonly P[] {
  const { until = Number.POSITIVE_INFINITY, allowsMixed, allowsPartial, warn } = choice;
  const known = parts.flatMap((part) => {
    const origin = readOrigin(files, part.base);
    const slots = origin?.history.findLast(({ time }) => time <= until)?.slots;
    return origin === null ? [] : [{ ...origin, part, slots }];
  });
  if (allowsMixed) return parts;
  const markOf = ({ base }: Part): readonly string[] =>
    MARK_LINE.exec(readText(files, `${base}/${MARK}`)) ?? [];
  const [first] = known;
  const foreign = known.find((one) => !areOfOneCluster(one, first ?? one));
  if (first !== undefined && foreign !== undefined)
    throw new AdminError(
      `${foreign.part.path} is of ${clusterName(foreign)}, and ${first.part.path} of ${clusterName(first)}. ` +
        'Leave one out, or merge them with --allow-mixed',
    );
  const lastTime = (part: Part): number => Number(markOf(part)[3] ?? 0);
  // Only a balsa tells its times.
  const unnamed = parts.filter(
    (part) => markOf(part)[4] === 'source' && !known.some((one) => one.part === part),
  );
  const [whole] = known
    .filter(({ scope, slots }) => scope === 'cluster' && slots !== undefined)
    .sort((a, b) => lastTime(b.part) - lastTime(a.part));
  if (whole !== undefined) {
    if (unnamed[0] !== undefined)
      throw new AdminError(
        `${whole.part.path} has all groups of its cluster, and ${unnamed[0].path} is from release 0.3, so it may ` +
          'bring back older values of their keys. Leave it out, or merge them with --allow-mixed',
      );
    const surplus = known.filter((one) => one !== whole).map(({ part }) => part);
    const end = lastTime(whole.part);
    const later = surplus.find((part) => Math.min(until, lastTime(part)) > end + SAME_END_SECONDS);
    if (later !== undefined)
      throw new AdminError(
        `${whole.part.path} has all groups, but ends at ${timeText(end)}, before ${later.path}. Leave one out`,
      );
    for (const { path } of surplus)
      warn(`${path} is not needed, because ${whole.part.path} has all groups`);
    return parts.filter((part) => !surplus.includes(part));
  }
  const early = known.filter(({ scope, slots }) => scope === 'group' && slots === undefined);
  const unsure = [...unnamed, ...early.map(({ part }) => part)].map(({ path }) => path);
  if (unsure.length > 0 && !allowsPartial)
    warn(
      `release 0.3 has not recorded the slots of ${unsure.join(', ')}. If the source was sharded, check that ` +
        'the archives of all its groups are given',
    );
  if (first === undefined) return parts;
  if (known.length > 1)
    warn('archives of single groups may have parts of transactions across groups');
  const lacking = without(ALL_SLOTS, normalized(known.flatMap(({ slots = ALL_SLOTS }) => slots)));
  if (lacking.length === 0 || known.length < parts.length || allowsPartial) return parts;
  const given = known.map(({ groups }) => groups[0]);
  const others = new Set(known.flatMap(({ groups }) => groups).filter((id) => !given.includes(id)));
  const which =
    others.size === 0 ? 'another group' : `group ${[...others].map(shortId).join(' or ')}`;
  throw new AdminError(
    `no archive has the slots ${formatRanges(lacking)}: that of ${which} is missing. Add it, or load only the ` +
      'other slots with --allow-partial',
  );
}
