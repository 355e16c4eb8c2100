/** Redis's names for the encodings of a hash. A hash only ever moves on to a later one. */
export type HashEncoding = 'listpack' | 'listpackex' | 'hashtable';

const MAX_FLAT_NAME = 64;
/** Hash tables of up to this many fields are searched linearly. */
export const MAX_FLAT_FIELDS = 64;

/** The deadline of a field that does not expire. */
export const NEVER: number = Number.POSITIVE_INFINITY;

/**
 * The fields of a hash that is not packed into one string, numbered 0 … count - 1 in visiting
 * order. Fields that are gone but not deleted yet are like any others here.
 *
 * How a removal changes the order depends on the encoding alone, which is saved with a hash: in a
 * hash table the last field replaces the removed one, in the small encodings later fields move up.
 * So two hashes with the same content, order and encoding stay alike forever, whatever their
 * internal structure.
 */
export interface FieldStore {
  readonly encoding: HashEncoding;
  /** Callers treat fields whose deadline ≤ this as gone. */
  asOf: number;
  readonly count: number;
  /** Memory of all names and values. */
  readonly stringBytes: number;
  /** Number of names that are too long for a linear search. */
  readonly longNames: number;
  /** Number of `field`, or -1. */
  find(field: string): number;
  field(at: number): string;
  value(at: number): string;
  /** In ms since the epoch; {@link NEVER} if the field does not expire. */
  deadline(at: number): number;
  /** Appends a field, which must be new, without a deadline. */
  add(field: string, value: string): void;
  setValue(at: number, value: string): void;
  /** {@link NEVER} removes the deadline. */
  setDeadline(at: number, deadline: number): void;
  remove(at: number): void;
  /** The earliest deadline; {@link NEVER} if there is none. */
  minDeadline(): number;
  /** The field that expires first, by deadline, hash and name. At least one must have a deadline. */
  minDeadlineAt(): number;
  /** Number of fields whose deadline is ≤ `time`. */
  countUntil(time: number): number;
  /** Visits the numbers of some fields and returns where to continue: see `KeyTable.scan`. */
  scan(position: number, visit: (at: number) => void): number;
  /** An independent copy in the same order. */
  copy(): FieldStore;
}

/** `deadline` in ms since the epoch; undefined if the field does not expire. */
export type VisitField = (field: string, value: string, deadline: number | undefined) => void;

/** Whether a hash table with a field of this name can be searched linearly. */
export function isShort(element: string): boolean {
  return element.length <= MAX_FLAT_NAME;
}

/** Number of a field that is not gone, or -1. */
export function findLive(store: FieldStore, field: string): number {
  const at = store.find(field);
  return at !== -1 && store.deadline(at) <= store.asOf ? -1 : at;
}

/**
 * Sets the value of field number `at`. Removes its deadline, unless `keep` is set and the field is
 * not gone. Returns whether it was gone.
 */
export function overwrite(
  store: FieldStore,
  at: number,
  { value, keep }: { readonly value: string; readonly keep: boolean },
): boolean {
  store.setValue(at, value);
  const deadline = store.deadline(at);
  const gone = deadline <= store.asOf;
  if (deadline !== NEVER && (gone || !keep)) store.setDeadline(at, NEVER);
  return gone;
}

/** Visits field number `at` unless its deadline ≤ `asOf`. */
export function visitAt(store: FieldStore, at: number, asOf: number, visit: VisitField): void {
  const deadline = store.deadline(at);
  if (deadline <= asOf) return;
  visit(store.field(at), store.value(at), deadline === NEVER ? undefined : deadline);
}

/** Deletes up to `limit` fields whose deadline ≤ `clock`, in order. Returns how many. */
export function expireFields(
  store: FieldStore,
  clock: number,
  limit: number,
  names: string[] | null = null,
): number {
  let count = 0;
  while (count < limit && store.minDeadline() <= clock) {
    const at = store.minDeadlineAt();
    names?.push(store.field(at));
    store.remove(at);
    count++;
  }
  return count;
}
