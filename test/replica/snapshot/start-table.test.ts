import t from 'tap';
import { asLogIndex, asTerm, asUnixMs, NO_INDEX } from '../../../src/base/ids.ts';
import {
  decideStart,
  type LogFound,
  type StartVerdict,
} from '../../../src/replica/snapshot/start-table.ts';
import type { SnapshotMeta } from '../../../src/replica/snapshot/store/meta.ts';

/** Entries up to here have the first term, those beyond the next: terms only grow. */
const FIRST_TERM_ENDS = 12;

function logOf(clusterId: string, base: number, last: number): LogFound {
  return {
    clusterId,
    nodeId: 7,
    base,
    last,
    term: (index) => {
      if (index < base || index > last) throw new Error(`entry ${index} is not in the log`);
      return index <= FIRST_TERM_ENDS ? 1 : 2;
    },
  };
}

function snapshotOf(clusterId: string, index: number, term: number): SnapshotMeta {
  return {
    clusterId,
    index: asLogIndex(index),
    term: asTerm(term),
    chain: 0,
    configuration: {
      index: NO_INDEX,
      configuration: { members: [], change: null },
    },
    usedIds: [],
    waiters: [],
    keyspace: {
      clock: asUnixMs(0),
      index: asLogIndex(index),
      expired: 0,
      expiredFields: 0,
      deletions: 0,
      databases: [],
    },
    facts: { snapshot: 1, nextId: 1, totals: { records: 0, sum: 0, bytes: 0 } },
    time: 0,
  };
}

interface Row {
  readonly kind: StartVerdict['kind'];
  /** Whether the row applies to this log and this snapshot. */
  readonly is: (log: LogFound | null, snapshot: SnapshotMeta | null) => boolean;
}

const isBoth = (
  log: LogFound | null,
  snapshot: SnapshotMeta | null,
  is: (log: LogFound, snapshot: SnapshotMeta) => boolean,
): boolean => log !== null && snapshot !== null && is(log, snapshot);

/** Cluster ids are compared first: other values only mean something within one cluster. */
const isOne = (log: LogFound, snapshot: SnapshotMeta): boolean =>
  log.clusterId === snapshot.clusterId;

/** The table, with each row stated in full, independent of the others. */
const ROWS: Readonly<Record<string, Row>> = {
  S1: { kind: 'new', is: (log, snapshot) => log === null && snapshot === null },
  S2: { kind: 'orphan', is: (log, snapshot) => log === null && snapshot !== null },
  S3: { kind: 'run', is: (log, snapshot) => log?.base === 0 && snapshot === null },
  S4: { kind: 'gap', is: (log, snapshot) => (log?.base ?? 0) > 0 && snapshot === null },
  S5: { kind: 'fatal', is: (log, snapshot) => isBoth(log, snapshot, (l, i) => !isOne(l, i)) },
  S6: {
    kind: 'gap',
    is: (log, snapshot) => isBoth(log, snapshot, (l, i) => isOne(l, i) && i.index < l.base),
  },
  S7: {
    kind: 'reset-log',
    is: (log, snapshot) => isBoth(log, snapshot, (l, i) => isOne(l, i) && i.index > l.last),
  },
  S8: {
    kind: 'reset-log',
    is: (log, snapshot) =>
      isBoth(
        log,
        snapshot,
        (l, i) =>
          isOne(l, i) && i.index >= l.base && i.index <= l.last && l.term(i.index) !== i.term,
      ),
  },
  S9: {
    kind: 'run',
    is: (log, snapshot) =>
      isBoth(
        log,
        snapshot,
        (l, i) =>
          isOne(l, i) && i.index >= l.base && i.index <= l.last && l.term(i.index) === i.term,
      ),
  },
};

/** No log; and logs with every interesting base, length and snapshot position. */
const LOGS: readonly (LogFound | null)[] = [
  null,
  ...[0, 1, 10].flatMap((base) =>
    [0, 1, 2, 3, 10].map((length) => logOf('a'.repeat(32), base, base + length)),
  ),
];
const SNAPSHOTS: readonly (SnapshotMeta | null)[] = [
  null,
  ...['a', 'b'].flatMap((id) =>
    Array.from({ length: 24 }, (_, index) => index).flatMap((index) =>
      [1, 2, 3].map((term) => snapshotOf(id.repeat(32), index, term)),
    ),
  ),
];

t.test('every pair of log and snapshot has one row, and gets its verdict', async (t) => {
  const met = new Map<string, number>();
  const wrong: string[] = [];
  for (const log of LOGS) {
    for (const snapshot of SNAPSHOTS) {
      const rows = Object.entries(ROWS).filter(([, row]) => row.is(log, snapshot));
      const verdict = decideStart(log, snapshot);
      const [name, row] = rows[0] ?? ['none'];
      met.set(name, (met.get(name) ?? 0) + 1);
      if (rows.length !== 1 || verdict.row !== name || verdict.kind !== row?.kind) {
        wrong.push(`${JSON.stringify(log)} ${JSON.stringify(snapshot)}: ${name}, ${verdict.row}`);
      }
    }
  }
  t.same(wrong, []);
  t.same([...met.keys()].sort(), Object.keys(ROWS));
});

t.test('a start that would lose or mix up data says what is wrong and what to do', async (t) => {
  const help = /Remove it from the cluster .RAFT\.NODE REMOVE.*join it again as a new node\.$/;
  const log = logOf('a'.repeat(32), 10, 20);
  for (const [snapshot, text] of [
    [null, /^Log refers to snapshot 10 which was not loaded/],
    [
      snapshotOf('b'.repeat(32), 15, 2),
      /^Log and snapshot have different dbids: a{32} and b{32}\./,
    ],
    [snapshotOf('a'.repeat(32), 9, 1), /^Log starts behind entry 10, and the snapshot ends at 9/],
  ] as const) {
    const verdict = decideStart(log, snapshot);
    const said = 'text' in verdict ? verdict.text : verdict.kind;
    t.match(said, text);
    t.equal(help.test(said), verdict.kind === 'fatal');
  }
});
