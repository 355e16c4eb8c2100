import { Harness } from '../../commands/harness.ts';

/** Splits at spaces. Backticks enclose an argument that has some. */
export function wordsOf(line: string): string[] {
  return Array.from(line.matchAll(/`([^`]*)`|\S+/g), ([whole, quoted]) => quoted ?? whole);
}

export const SHOP: readonly string[] = [
  'FT.CREATE i SCHEMA title TEXT SORTABLE body TEXT color TAG SORTABLE tags TAG price NUMERIC SORTABLE stock NUMERIC place GEO',
  'HSET a title `Red Shoes` body `running shoes` color Red tags `x, y` price 1.50 stock 3 place 10,20',
  'HSET b title Boots color red tags y price 2 stock 04 other 7',
  'HSET c title Cap body hat color blue tags z,y price 2 stock 10',
  'HSET d body foo',
];

export function harnessWith(lines: readonly string[] = SHOP) {
  const h = new Harness();
  const run = (line: string, ...more: string[]) => h.call(...wordsOf(line), ...more);
  for (const line of lines) run(line);
  return { h, run };
}
