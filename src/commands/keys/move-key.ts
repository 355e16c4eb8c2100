import type { Database } from '../../keyspace/database.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { ListValue } from '../../keyspace/list/value.ts';
import { SetValue } from '../../keyspace/set/value.ts';
import { SortedSet } from '../../keyspace/sorted-set/sorted-set.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { RawString } from '../../keyspace/string/raw-string.ts';
import { copyOf, isString, type Value } from '../../keyspace/value.ts';
import type { Budget } from '../budget.ts';
import { TABLE_BYTES } from '../lookup.ts';

export interface Place {
  readonly db: Database;
  readonly key: string;
}

/** Moves the value and deadline of an existing key to another place, replacing what is there. */
export function moveKey(from: Place, to: Place): void {
  const value = from.db.lookupWrite(from.key);
  if (value === undefined) return;
  const deadline = from.db.deadline(from.key);
  from.db.delete(from.key, 0);
  to.db.set(to.key, value);
  if (deadline !== undefined) to.db.expireAt(to.key, deadline, 0);
}

/** Bytes per element of a copy, which shares its text with the original. */
const ELEMENT_BYTES = 70;
const NODE_BYTES = 200;
const STREAM_NODE_BYTES = 400;
const STEPS_OF_A_PACKED_VALUE = 1000;

/** Charges for a copy of `value`. */
export function spendCopy(budget: Budget, value: Value): void {
  if (value instanceof RawString) budget.raw(value.length);
  else if (isString(value)) return;
  else if (value instanceof Stream) spendStream(budget, value);
  else if (value instanceof ListValue) budget.answer(value.nodes, NODE_BYTES);
  else if (PACKED.has(value.encoding())) budget.spendSteps(STEPS_OF_A_PACKED_VALUE);
  else if (value instanceof SetValue) spendTable(budget, value);
  else if (value instanceof HashValue || value instanceof SortedSet) spendTable(budget, value);
}

/** Charges for hashing all names again. */
function spendTable(budget: Budget, value: SetValue | HashValue | SortedSet): void {
  budget.spendBytes(TABLE_BYTES);
  let chars = 0;
  value.forEach((name: string) => {
    chars += name.length;
  });
  budget.put(value.size, ELEMENT_BYTES, chars);
}

/** Encodings that are copied as one string. */
const PACKED: ReadonlySet<string> = new Set(['intset', 'listpack']);

function spendStream(budget: Budget, stream: Stream): void {
  budget.spendBytes(TABLE_BYTES);
  const { nodes } = stream.entries;
  budget.raw(nodes.count * STREAM_NODE_BYTES + nodes.usedBytes);
  for (const { pending, consumers } of stream.groups) {
    budget.answer(pending.size, ELEMENT_BYTES);
    budget.answer(consumers.length, NODE_BYTES);
  }
}

/** Copies the value and deadline of an existing key to another place. */
export function copyKey(from: Place, to: Place): void {
  const value = from.db.lookupWrite(from.key);
  if (value === undefined) return;
  const deadline = from.db.deadline(from.key);
  to.db.set(to.key, copyOf(value));
  if (deadline !== undefined) to.db.expireAt(to.key, deadline, 0);
}
