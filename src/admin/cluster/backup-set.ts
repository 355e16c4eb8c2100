import { MIXING_REMEDY, NO_SET, setText } from '../../commands/slots/restored-set.ts';
import { SLOTS } from '../../slots/key-slot.ts';
import { isSamePlacement } from '../../slots/placement.ts';
import { formatRanges, normalized, type SlotRange, segments, without } from '../../slots/ranges.ts';
import { heldBy, outdated, type SlotState, served } from '../../slots/state.ts';
import type { SnapshotReport } from '../report.ts';
import { plainText } from '../sizes.ts';
import { AdminError, type AdminTools } from '../tools.ts';
import { type Group, mergedRanges, serversOf, shortId } from './survey.ts';

/** A backup of all groups is a directory with an ordinary backup of each. */
export const GROUP_FILE: RegExp = /^group-(\d+)\.bak$/;

export function groupFile(directory: string, index: number): string {
  return `${directory}/${fileName(index)}`;
}

function fileName(index: number): string {
  return `group-${index + 1}.bak`;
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

/** Why these intact backups do not make one cluster, or null. */
export function setProblem(files: readonly SnapshotReport[], allowsMixed = false): string | null {
  const maps = files.map(({ dataset }) => dataset?.slotMap ?? null);
  if (allowsMixed) return misfit(maps);
  const mixed = mixture(files.map(({ file, set }) => [file, set?.id ?? NO_SET]));
  const { id = NO_SET, groups = [] } = files[0]?.set ?? {};
  const states = maps.flatMap((state) => state ?? []);
  const problems = groups.flatMap((group, index) => {
    const copies = files.filter(({ set }) => set?.index === index).map(({ file }) => file);
    if (copies.length === 1) return [];
    return copies.length === 0
      ? `${setText(id)} lacks ${fileName(index)}, with ${groupText(group, states)}`
      : `${copies.join(' and ')} have the same ${groupText(group, states)}`;
  });
  return mixed ?? (problems.join('; ') || misfit(maps));
}

/** Freshly restored groups must be one whole set, unless they join a working cluster. */
export function requireOneSet(groups: readonly Group[]): void {
  const servers = groups.flatMap((group) => group.leader ?? serversOf(group)[0] ?? []);
  const id = servers[0]?.backupSet;
  if (id === undefined || servers.some(({ backupSet }) => backupSet === undefined)) return;
  const mixed = mixture(servers.map(({ address, backupSet = NO_SET }) => [address, backupSet]));
  if (mixed !== null) throw new AdminError(mixed);
  const states = servers.flatMap(({ state }) => state ?? []);
  const holders = new Set(mergedRanges(states).map(({ group }) => group));
  for (const group of groups) holders.delete(group.id);
  if (id === NO_SET || holders.size === 0) return;
  const missing = Array.from(holders, (group) => groupText(group, states)).join(' and ');
  throw new AdminError(
    `these servers lack ${missing} of ${setText(id)}. Restore the rest, and name all servers. ` +
      'If a file is lost, link the others with CLUSTER MEET, and give up its slots with RAFT.SLOTS SEIZE',
  );
}

/** Null: all are of one set. */
function mixture(parts: readonly (readonly [name: string, id: string])[]): string | null {
  const sets = Array.from(new Set(parts.map(([, id]) => id)), (set) => {
    const names = parts.filter(([, id]) => id === set).map(([name]) => name);
    return `${names.join(', ')} from ${setText(set)}`;
  });
  return sets.length > 1
    ? `different backups are mixed: ${sets.join('; ')}. ${MIXING_REMEDY}`
    : null;
}

function groupText(group: string, states: readonly SlotState[]): string {
  const slots = formatRanges(
    normalized(heldBy({ ranges: mergedRanges(states), groups: [] }, group)),
  );
  return `group ${plainText(shortId(group))} (slots ${slots || 'none'})`;
}
