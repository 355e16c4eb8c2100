/** Damage to every region of a log and its index, as found at start: refused or repaired. */
import t from 'tap';
import { decodeBatchHead } from '../../../raftlog/layout.ts';
import { recordBytes } from '../../../raftlog/record.ts';
import type { SimCluster, SimNode } from '../sim-cluster.ts';
import { askNode, diskCluster, FIRST_SEGMENT, type Lines, LOG_NAME } from './disk-fixture.ts';

const INDEX_NAME = `${LOG_NAME}.idx`;
const KEYS = 8;
const SECTOR = 512;

/** Positions in a data file. */
interface Layout {
  readonly batches: readonly { readonly offset: number; readonly records: readonly number[] }[];
  /** After the last batch. */
  readonly end: number;
  readonly size: number;
}

function layoutOf(bytes: Buffer): Layout {
  const identity = bytes.readUInt32LE(12);
  const batches: { offset: number; records: number[] }[] = [];
  let end = 128;
  for (;;) {
    const head = end + 64 > bytes.length ? null : decodeBatchHead(bytes, end, end, identity);
    if (head === null) return { batches, end, size: bytes.length };
    const records: number[] = [];
    let at = end + 64;
    for (let i = 0; i < head.count; i++) {
      records.push(at);
      at += recordBytes(bytes, at);
    }
    batches.push({ offset: end, records });
    end = at;
  }
}

interface Stopped {
  readonly cluster: SimCluster;
  readonly node: SimNode;
  readonly lines: Lines[];
  readonly layout: Layout;
}

/** A node with some keys that was shut down or killed. */
function stopped(how: 'closed' | 'killed'): Stopped {
  const { cluster, lines } = diskCluster(1, 1);
  const node = cluster.node(0);
  for (let i = 0; i < KEYS; i++) askNode(cluster, node, ['SET', `k${i}`, 'v'.repeat(150)]);
  if (how === 'killed') {
    node.crash('kill');
  } else {
    askNode(cluster, node, ['SHUTDOWN']);
    cluster.until('it has stopped', () => node.exitCode !== null);
  }
  node.machine.disk.settle();
  const layout = layoutOf(node.machine.disk.contents(FIRST_SEGMENT) ?? Buffer.alloc(0));
  return { cluster, node, lines: lines as Lines[], layout };
}

/** Starts the node. Returns why it failed, or its warnings and number of keys. */
function start({ cluster, node, lines }: Stopped): string {
  const known = lines.length;
  node.restart();
  try {
    cluster.until('it leads', () => node.server?.node.replica?.servesReads === true);
  } catch (error) {
    node.crash('kill');
    return `refused: ${error instanceof Error ? error.message : String(error)}`;
  }
  const warnings = lines.slice(known).filter(({ line }) => / # (?!no password)/.test(line));
  const about = warnings.map(({ line }) => line.slice(line.indexOf(' # ') + 3)).join(' ');
  return `${askNode(cluster, node, ['DBSIZE'])} keys; ${about}`;
}

interface Damage {
  readonly title: string;
  readonly how?: 'flip' | 'zero';
  readonly file?: string;
  /** First byte and length. */
  readonly where: (layout: Layout) => readonly [number, number];
  /** The outcomes for a closed log and for that of a killed process. */
  readonly closed: RegExp;
  readonly killed: RegExp;
}

function batch(layout: Layout, i: number): Layout['batches'][number] {
  const found = layout.batches.at(i);
  if (found === undefined) throw new Error(`no batch ${i}`);
  return found;
}

/** A byte of a batch header, or of the header or payload of its first record. */
function inBatch(i: number, byte: number): Damage['where'] {
  return (layout) => [batch(layout, i).offset + byte, 1];
}
function inRecord(i: number, byte: number): Damage['where'] {
  return (layout) => [(batch(layout, i).records[0] ?? 0) + byte, 1];
}
/** The sector around a byte, without the file's own header. */
function sector(at: (layout: Layout) => number): Damage['where'] {
  return (layout) => {
    const first = Math.max(128, Math.floor(at(layout) / SECTOR) * SECTOR);
    return [first, Math.min(layout.end, (Math.floor(at(layout) / SECTOR) + 1) * SECTOR) - first];
  };
}

const WHOLE = /^8 keys; $/;
/** Refused: the row, with the offset and the entry. */
function corrupt(row: string): RegExp {
  return new RegExp(
    `^refused: ${FIRST_SEGMENT}: [^:]+ \\(${row}\\): .* at offset \\d+, index \\d+`,
  );
}
/** No entry is damaged, so the log is rebuilt. */
const REPAIRED = /^8 keys; Storage damage found: /;
/** Only the mark vouches for a killed process's last batch. */
const SHORT = /^refused: .* it ends at entry \d+, but entry \d+ of term 1 was durable/;
function cut(row: string, keys: number): RegExp {
  return new RegExp(
    `^${keys} keys; ${FIRST_SEGMENT}: cut \\d+ bytes from offset \\d+: [^:]+ \\(${row}\\): .* index \\d+`,
  );
}
function mended(from: string): RegExp {
  return new RegExp(`^8 keys; ${INDEX_NAME}: ${from}`);
}

const DAMAGE: readonly Damage[] = [
  ...[0, 12, 16, 48, 56, 72, 84, 90].map(
    (byte): Damage => ({
      title: `byte ${byte} of the file header`,
      where: () => [byte, 1],
      closed: REPAIRED,
      killed: REPAIRED,
    }),
  ),
  ...[0, 4, 8, 16, 24, 32, 40, 48, 52, 56, 60].flatMap((byte): Damage[] => [
    {
      title: `byte ${byte} of the header of a batch in the middle`,
      where: inBatch(3, byte),
      closed: REPAIRED,
      killed: REPAIRED,
    },
    {
      title: `byte ${byte} of the header of the last batch`,
      where: inBatch(-1, byte),
      closed: REPAIRED,
      killed: REPAIRED,
    },
  ]),
  ...[0, 4, 8, 12, 16, 24, 32, 60].flatMap((byte): Damage[] => [
    {
      title: `byte ${byte} of a record in the middle`,
      where: inRecord(3, byte),
      closed: corrupt('R16'),
      killed: corrupt('R16'),
    },
    {
      title: `byte ${byte} of the last record`,
      where: inRecord(-1, byte),
      closed: corrupt('R16'),
      killed: SHORT,
    },
  ]),
  {
    title: 'a sector of zeros in the middle',
    how: 'zero',
    where: sector((layout) => batch(layout, 5).offset),
    closed: corrupt('R1[26]'),
    killed: corrupt('R1[26]'),
  },
  {
    title: 'zeros in the place of the last batch',
    how: 'zero',
    where: (layout) => [batch(layout, -1).offset, layout.end - batch(layout, -1).offset],
    closed: corrupt('R10'),
    killed: SHORT,
  },
  {
    title: 'zeros in the place of the end of the last batch',
    how: 'zero',
    where: (layout) => [layout.end - 20, 20],
    closed: corrupt('R16'),
    killed: SHORT,
  },
  {
    title: 'a bit in the zeros written ahead',
    where: (layout) => [layout.end + 1000, 1],
    closed: WHOLE,
    killed: cut('R11', 8),
  },
  ...[0, 8, 12, 16, 24, 32, 40].map(
    (byte): Damage => ({
      title: `byte ${byte} of the header of the index`,
      file: INDEX_NAME,
      where: () => [byte, 1],
      closed: mended('absent, damaged'),
      killed: mended('absent, damaged'),
    }),
  ),
  {
    title: 'an offset in the index',
    file: INDEX_NAME,
    where: () => [64 + 3 * 8, 1],
    closed: mended('not up to date: written from entry 4 on'),
    killed: mended('not up to date: written from entry 1 on'),
  },
];

for (const how of ['closed', 'killed'] as const) {
  t.test(`a log that was ${how}`, async (t) => {
    for (const damage of DAMAGE) {
      const state = stopped(how);
      const { disk } = state.node.machine;
      const [offset, length] = damage.where(state.layout);
      disk.damage(damage.file ?? FIRST_SEGMENT, offset, length, damage.how ?? 'flip');
      const before = disk.contents(FIRST_SEGMENT);
      const found = start(state);
      t.match(found, damage[how], damage.title);
      if (!found.startsWith('refused')) continue;
      t.strictSame(disk.contents(FIRST_SEGMENT), before, `${damage.title}: the file is as it was`);
      state.node.restart();
      t.throws(() => state.cluster.until('', () => false, 1000), 'no later start is less strict');
    }
  });
}
