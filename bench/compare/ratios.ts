import { existsSync, readFileSync, writeFileSync } from 'node:fs';

/** One row of a chart. */
export interface Ratio {
  /** The heading that it stands under, which says what is compared. */
  readonly group?: string;
  readonly label: string;
  /** balsa's figure divided by the peer's. */
  readonly ratio: number;
  /** The goal, if there is one. */
  readonly bar?: number;
  /** `higher` unless stated. */
  readonly better?: 'higher' | 'lower';
}

export function meetsBar({ ratio, bar, better }: Ratio): boolean {
  return bar === undefined || (better === 'lower' ? ratio <= bar : ratio >= bar);
}

/** Reads a JSON array of ratios. */
export function readRatios(file: string): Ratio[] {
  const rows: unknown = JSON.parse(readFileSync(file, 'utf8'));
  if (!Array.isArray(rows)) throw new Error(`${file} is not a JSON array of ratios`);
  for (const row of rows) {
    if (isRatio(row)) continue;
    throw new Error(
      `${file} has the row ${JSON.stringify(row)}. Give it a label and a positive ratio, ` +
        'and optionally a group, a positive bar, and "higher" or "lower" as better',
    );
  }
  return rows;
}

function isRatio(row: Partial<Record<keyof Ratio, unknown>> | null): boolean {
  const { label, ratio, group = '', bar = 1, better = 'higher' } = row ?? {};
  return (
    [label, group].every((text) => typeof text === 'string') &&
    [ratio, bar].every((value) => typeof value === 'number' && value > 0) &&
    (better === 'higher' || better === 'lower')
  );
}

/** With RATIOS=file, adds the rows to that file, in place of those with the same group and label. */
export function recordRatios(rows: readonly Ratio[]): void {
  const file = process.env['RATIOS'];
  if (!file) return;
  const all = [...(existsSync(file) ? readRatios(file) : []), ...rows].map((row) => ({
    ...row,
    ratio: Number(row.ratio.toPrecision(3)),
  }));
  const latest = new Map(all.map((row) => [`${row.group}\n${row.label}`, row]));
  writeFileSync(file, `${JSON.stringify([...latest.values()], null, 2)}\n`);
}
