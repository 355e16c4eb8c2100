import { type HashEncoding, NEVER } from '../hash/fields.ts';
import { HashValue } from '../hash/value.ts';
import { type SetEncoding, SetValue } from '../set/value.ts';
import type { ByteReader } from '../snapshot/byte-reader.ts';
import { SortedSet } from '../sorted-set/sorted-set.ts';
import type { Value } from '../value.ts';
import type { Member, Members } from './member-senders.ts';
import { demand, type PatchWriter, type Target } from './patch.ts';

/** Operations, and encodings by their index. These numbers are in logs forever. */
const REMOVE = 1;
const PUT = 2;
const PUT_EXPIRING = 3;
const HASH_ENCODINGS: readonly HashEncoding[] = ['listpack', 'listpackex', 'hashtable'];
const SET_ENCODINGS: readonly SetEncoding[] = ['intset', 'listpack', 'hashtable'];
const SORTED_SET_ENCODINGS: readonly string[] = ['listpack', 'skiplist'];

/** Cost of a member besides its bytes; a sorted set also has a tree to change. */
const MEMBER_COST = 96;
const SCORED_COST = 192;

function writeName(patch: PatchWriter, operation: number, name: string, cost: number): boolean {
  if (!patch.begin(operation, cost + name.length)) return false;
  patch.into.text(name);
  return true;
}

function readEncoding<E>(from: ByteReader, encodings: readonly E[]): E {
  const encoding = encodings[from.byte()];
  demand(encoding !== undefined, 'an unknown encoding');
  return encoding;
}

/** Includes fields that are gone but not deleted: the target goes by its own clock. */
export function membersOfHash(hash: HashValue): Members {
  return {
    encoding: () => HASH_ENCODINGS.indexOf(hash.encoding()),
    memory: () => hash.memory(),
    table() {
      const { table } = hash;
      if (table === undefined) return undefined;
      return {
        owner: table,
        count: () => table.count,
        find: (name) => table.find(name),
        name: (at) => table.field(at),
        at: (at) => ({ name: table.field(at), text: table.value(at), number: table.deadline(at) }),
      };
    },
    all() {
      const all: Member[] = [];
      hash.forEachStored((name, text, number = NEVER) => all.push({ name, text, number }));
      return all;
    },
    put({ name, text, number }, patch) {
      const operation = number === NEVER ? PUT : PUT_EXPIRING;
      if (!writeName(patch, operation, name, MEMBER_COST + text.length)) return false;
      patch.into.text(text);
      if (number !== NEVER) patch.into.double(patch.time(number));
      return true;
    },
    remove: (name, patch) => writeName(patch, REMOVE, name, MEMBER_COST),
  };
}

export function patchHash(old: Value | undefined, from: ByteReader, target: Target): Value {
  const hash = old ?? new HashValue(target.hash);
  demand(hash instanceof HashValue, 'the key has no hash');
  hash.raiseTo(readEncoding(from, HASH_ENCODINGS));
  while (from.remaining > 0) {
    const operation = from.byte();
    const field = from.text();
    if (operation === REMOVE) {
      hash.delete(field);
    } else if (operation === PUT) {
      hash.set(field, from.text(), target.limits);
    } else {
      demand(operation === PUT_EXPIRING, 'an unknown operation');
      const text = from.text();
      const deadline = from.double();
      demand(Number.isFinite(deadline), 'a deadline that cannot be');
      if (deadline <= target.now) {
        hash.delete(field);
      } else {
        hash.set(field, text, target.limits);
        hash.setDeadline(field, deadline);
      }
    }
  }
  return hash;
}

export function membersOfSet(set: SetValue): Members {
  const memberOf = (name: string): Member => ({ name, text: '', number: 0 });
  return {
    encoding: () => SET_ENCODINGS.indexOf(set.encoding()),
    memory: () => set.memory(),
    table() {
      const { table } = set;
      if (table === undefined) return undefined;
      const { entries } = table;
      return {
        owner: table,
        count: () => entries.count,
        find: (name) => table.find(name),
        name: (at) => entries.key(at),
        at: (at) => memberOf(entries.key(at)),
      };
    },
    all: () => set.members().map(memberOf),
    put: ({ name }, patch) => writeName(patch, PUT, name, MEMBER_COST),
    remove: (name, patch) => writeName(patch, REMOVE, name, MEMBER_COST),
  };
}

export function patchSet(old: Value | undefined, from: ByteReader, target: Target): Value {
  const encoding = readEncoding(from, SET_ENCODINGS);
  const set = old ?? new SetValue(target.hash, encoding);
  demand(set instanceof SetValue, 'the key has no set');
  while (from.remaining > 0) {
    const operation = from.byte();
    demand(operation === PUT || operation === REMOVE, 'an unknown operation');
    if (operation === PUT) set.add(from.text(), false, target.limits);
    else set.remove(from.text());
  }
  return set;
}

export function membersOfSortedSet(set: SortedSet): Members {
  return {
    encoding: () => SORTED_SET_ENCODINGS.indexOf(set.encoding()),
    memory: () => set.memory(),
    table() {
      const { large } = set;
      if (large === undefined) return undefined;
      const { entries } = large.table;
      return {
        owner: large,
        count: () => entries.count,
        find: (name) => large.table.find(name),
        name: (at) => entries.key(at),
        at: (at) => ({ name: entries.key(at), text: '', number: entries.value(at) }),
      };
    },
    all() {
      const all: Member[] = [];
      set.forEach((name, number) => {
        all.push({ name, text: '', number });
      });
      return all;
    },
    put({ name, number }, patch) {
      if (!writeName(patch, PUT, name, SCORED_COST)) return false;
      patch.into.double(number);
      return true;
    },
    remove: (name, patch) => writeName(patch, REMOVE, name, SCORED_COST),
  };
}

export function patchSortedSet(old: Value | undefined, from: ByteReader, target: Target): Value {
  const set = old ?? new SortedSet(target.hash);
  demand(set instanceof SortedSet, 'the key has no sorted set');
  if (readEncoding(from, SORTED_SET_ENCODINGS) === 'skiplist') set.widen();
  while (from.remaining > 0) {
    const operation = from.byte();
    const member = from.text();
    if (operation === REMOVE) {
      set.delete(member);
      continue;
    }
    demand(operation === PUT, 'an unknown operation');
    const score = from.double();
    demand(!Number.isNaN(score), 'a score that is no number');
    // `set` takes -0 and 0 for the same score.
    if (score === 0) set.delete(member);
    set.set(member, score, target.limits);
  }
  return set;
}
