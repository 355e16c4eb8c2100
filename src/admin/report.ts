import { sourceName } from '../commands/follow/state.ts';
import type { SetPart, SnapshotMeta } from '../replica/snapshot/store/meta.ts';
import { formatRanges } from '../slots/ranges.ts';
import { heldBy } from '../slots/state.ts';
import type { DatasetFacts } from './dataset.ts';
import { countText, plainText, sizeText, timeText } from './sizes.ts';

/** Something that differs from what was written, and where. */
export interface Damage {
  readonly file: string;
  readonly offset?: number;
  /** First log entry affected. */
  readonly index?: number;
  readonly what: string;
}

export interface LogReport {
  readonly file: string;
  readonly clusterId: string;
  readonly nodeId: number;
  /** The entry before the first one. */
  readonly base: number;
  readonly last: number;
  readonly term: number;
  readonly vote: number;
  /** Row of the recovery table, and its meaning. */
  readonly recovery: string;
  readonly bytes: number;
  /** Whether the index file can be used. */
  readonly indexFile: string;
}

export interface SnapshotReport {
  readonly file: string;
  readonly clusterId: string;
  /** The node it was taken from; only for backups. */
  readonly nodeId?: number;
  readonly set?: SetPart;
  readonly index: number;
  readonly term: number;
  /** In ms since the epoch. */
  readonly time: number;
  readonly records: number;
  /** Total size of all records. */
  readonly bytes: number;
  /** Null if damage prevented loading. */
  readonly dataset: DatasetFacts | null;
}

export interface Report {
  readonly sound: boolean;
  readonly log: LogReport | null;
  readonly snapshot: SnapshotReport | null;
  /** What a server started on these files will do, and its row in the table of starts. */
  readonly start: { readonly row: string; readonly what: string } | null;
  readonly notes: readonly string[];
  readonly damages: readonly Damage[];
}

export function snapshotReport(
  file: string,
  meta: SnapshotMeta,
  more: Pick<SnapshotReport, 'nodeId' | 'set' | 'dataset'>,
): SnapshotReport {
  const { clusterId, index, term, time, facts } = meta;
  const { records, bytes } = facts.totals;
  return { file, clusterId, index, term, time, records, bytes, ...more };
}

export function reportLines(report: Report): string[] {
  const lines: string[] = [];
  if (report.log !== null) lines.push(...logLines(report.log));
  if (report.snapshot !== null) lines.push(...snapshotLines(report.snapshot));
  if (report.start !== null) lines.push(`start: ${report.start.what} (${report.start.row})`);
  for (const note of report.notes) lines.push(`note: ${note}`);
  for (const damage of report.damages) lines.push(`DAMAGED ${damageText(damage)}`);
  lines.push(
    report.sound ? 'no errors found' : `${countText(report.damages.length, 'error')} found`,
  );
  return lines;
}

export function damageText({ file, offset, index, what }: Damage): string {
  const place = [
    ...(offset === undefined ? [] : [`offset ${offset}`]),
    ...(index === undefined ? [] : [`entry ${index}`]),
  ];
  const where = place.length === 0 ? file : `${file}, ${place.join(', ')}`;
  return what.startsWith(file) ? what : `${where}: ${what}`;
}

export function partText({ id, groups, index }: SetPart): string {
  return `part ${index + 1} of ${groups.length} of backup set ${id}`;
}

function logLines(log: LogReport): string[] {
  const { last, base } = log;
  const entries = last > base ? `entries ${base + 1} to ${last}` : `no entries after ${base}`;
  return [
    `log ${log.file}`,
    `      node ${log.nodeId} of cluster ${plainText(log.clusterId)}`,
    `      ${entries}, term ${log.term}, ${sizeText(log.bytes)}, index file ${log.indexFile}`,
    `      ${log.recovery}`,
  ];
}

function snapshotLines(snapshot: SnapshotReport): string[] {
  const { dataset, set } = snapshot;
  const node = snapshot.nodeId === undefined ? '' : `node ${snapshot.nodeId} of `;
  const lines = [
    `snapshot ${snapshot.file}`,
    `      of ${node}cluster ${plainText(snapshot.clusterId)}, made ${timeText(snapshot.time)}`,
    `      entry ${snapshot.index}, term ${snapshot.term}, ${countText(snapshot.records, 'record')}, ` +
      sizeText(snapshot.bytes),
  ];
  if (set !== undefined) lines.push(`      ${partText(set)}`);
  if (dataset === null) return [...lines, '      not loaded'];
  const { slotMap, source } = dataset;
  if (source !== undefined)
    lines.push(`      follows ${plainText(sourceName(source))}; restore and recover end that`);
  if (dataset.isPartial === true) lines.push('      a dataset is being imported');
  if (slotMap !== undefined) {
    const slots = formatRanges(heldBy(slotMap, slotMap.self)) || 'none';
    lines.push(`      group ${plainText(slotMap.self)} of a sharded cluster, slots ${slots}`);
  }
  for (const { index, keys } of dataset.databases) {
    lines.push(`      db${index}: ${countText(keys, 'key')}`);
  }
  if (dataset.databases.length === 0) lines.push('      no keys');
  return [...lines, `      digest ${dataset.digest}`];
}
