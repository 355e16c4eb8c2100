import { SLOTS } from '../../slots/key-slot.ts';
import { isSamePlacement } from '../../slots/placement.ts';
import { formatRanges, normalized, type SlotRange, segments, without } from '../../slots/ranges.ts';
import { heldBy, outdated, type SlotState, served } from '../../slots/state.ts';
import type { AdminTools } from '../tools.ts';
import { mergedRanges, shortId } from './survey.ts';

/** A backup of all groups is a directory with an ordinary backup of each. */
export const GROUP_FILE: RegExp = /^group-(\d+)\.bak$/;

export function groupFile(directory: string, index: number): string {
  return `${directory}/group-${index + 1}.bak`;
}

/** The backups in a directory, by their number; null: it is no directory. */
export function groupFiles({ look }: AdminTools, directory: string): string[] | null {
  const number = (name: string): number => Number(GROUP_FILE.exec(name)?.[1]);
  try {
    const names = look.list(directory).filter((name) => GROUP_FILE.test(name));
    return names.sort((a, b) => number(a) - number(b)).map((name) => `${directory}/${name}`);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOTDIR') return null;
    throw error;
  }
}

/**
 * Why snapshots with these slot maps do not make one cluster; null: every slot has its keys in exactly one.
 * A slot that is released and not taken counts for its source, which finishes the move after a restore.
 */
export function misfit(maps: readonly (SlotState | null)[]): string | null {
  const states = maps.flatMap((state) => state ?? []);
  if (maps.length === 1 && states.length === 0) return null;
  if (maps.length === 0) return 'there is no backup of a group';
  if (states.length < maps.length) return 'one group is not sharded';
  const ids = states.map(({ self }) => self);
  const twice = ids.find((id, i) => ids.indexOf(id) < i);
  if (twice !== undefined) return `group ${shortId(twice)} is there twice`;
  const [first, ...others] = states.filter((state) => heldBy(state, state.self).length > 0);
  if (others.some(({ placement }) => !isSamePlacement(placement, first?.placement)))
    return 'the placement rules changed between the snapshots';
  const ranges = mergedRanges(states);
  const present: SlotRange[] = [];
  for (const state of states) {
    const { self, departure } = state;
    const doubled = formatRanges(outdated({ ranges, groups: [] }, served(state)));
    if (doubled !== '') return `slots ${doubled} left group ${shortId(self)} after its snapshot`;
    if (departure !== null && !ids.includes(departure.target))
      return `group ${shortId(departure.target)} is missing`;
    const current = segments(heldBy(state, self), ranges).filter(
      ({ a, b }) => a?.group === b?.group && a?.epoch === b?.epoch,
    );
    present.push(...current);
  }
  const missing = formatRanges(without([{ first: 0, last: SLOTS - 1 }], normalized(present)));
  return missing === '' ? null : `no snapshot has slots ${missing}`;
}
