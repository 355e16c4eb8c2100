import type { FollowState } from '../../commands/follow/state.ts';
import { PAGE_KEYS, readDeadline } from '../../keyspace/key-pages.ts';
import { FOLLOW_STATE_KEY, LOAD_STATE_KEY } from '../../keyspace/keyspace.ts';
import { ByteReader, Malformed } from '../../keyspace/snapshot/byte-reader.ts';
import { Changes } from '../../keyspace/snapshot/changes.ts';
import { TextReference } from '../../keyspace/snapshot/text-reference.ts';
import { KeyHash } from '../../keyspace/tables/key-hash.ts';
import { decodeValue } from '../../keyspace/value-codec.ts';
import type { StoredMeta } from '../../replica/snapshot/store/meta.ts';
import { recordRange } from '../../replica/snapshot/store/record.ts';
import {
  SnapshotRecords,
  type Translating,
} from '../../replica/snapshot/store/snapshot-records.ts';
import type { SnapshotEntry, SnapshotStore } from '../../world/snapshot-store.ts';
import { openDisk, readDataset } from '../dataset.ts';
import type { AdminTools } from '../tools.ts';
import { given } from '../waiting.ts';

/** Limits of one read from the store. */
const READ = { limit: 1000, maxBytes: 1024 * 1024 } as const;

/** What a snapshot says about where its data comes from. */
export interface StoredState {
  readonly source: Pick<FollowState, 'host' | 'port' | 'attempt'> | null;
  readonly isPartial: boolean;
}

/** Reads only the system keyspace, so that a dataset need not fit into this program's memory. */
export async function readStoredState(
  tools: AdminTools,
  { store, stored, path }: { store: SnapshotStore; stored: StoredMeta; path: string },
): Promise<StoredState> {
  const view = store.view();
  const work = systemValues(stored);
  let step = work.next([]);
  try {
    while (step.done !== true) {
      const range = step.value;
      const isRange = range !== null && !Buffer.isBuffer(range);
      step = work.next(
        isRange
          ? await given<readonly SnapshotEntry[]>((done) => view.read({ ...range, ...READ }, done))
          : [],
      );
    }
  } finally {
    view.close();
  }
  const isPartial = step.value.has(LOAD_STATE_KEY);
  const text = step.value.get(FOLLOW_STATE_KEY) ?? 'null';
  if (typeof text === 'string') return { source: JSON.parse(text), isPartial };
  // A very long text has records of its own.
  const dataset = await readDataset(tools, await openDisk(store, path));
  return { source: dataset?.source ?? null, isPartial };
}

function* systemValues({ generation, meta }: StoredMeta): Translating<Map<string, unknown>> {
  const values = new Map<string, unknown>();
  const { id = 0, keys = 0 } = meta.keyspace.programs ?? {};
  const records = new SnapshotRecords(recordRange(generation, id, id + 1), meta.facts.snapshot);
  const context = { changes: new Changes(), hash: new KeyHash({ high: 0, low: 0 }) };
  for (let done = 0; done < keys; done += PAGE_KEYS) {
    const record = yield* records.next();
    if (record === null) throw new Malformed('the snapshot lacks keys of its system keyspace');
    const from = new ByteReader(record.payload);
    for (let left = Math.min(PAGE_KEYS, keys - done); left > 0; left--) {
      const key = from.text();
      readDeadline(from);
      const value = TextReference.read(from) ?? decodeValue(from, context);
      if (key === FOLLOW_STATE_KEY || key === LOAD_STATE_KEY) values.set(key, value);
    }
  }
  return values;
}
