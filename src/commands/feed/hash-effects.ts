import { SECOND_LEVEL } from '../../base/feature-level.ts';
import { HashValue } from '../../keyspace/hash/value.ts';
import { isError } from '../../resp/reply.ts';
import type { Call } from '../command.ts';
import type { FieldsRequest } from '../hash/fields.ts';
import type { EffectWriter } from './effect-writer.ts';

/** What a replica must do to the fields of one hash. */
class FieldChanges {
  readonly pairs: string[] = [];
  readonly deleted: string[] = [];
  readonly persisted: string[] = [];
  readonly #timed: Map<number, string[]> = new Map();

  expires(field: string, deadline: number | undefined): void {
    if (deadline === undefined) return;
    const fields = this.#timed.get(deadline);
    if (fields === undefined) this.#timed.set(deadline, [field]);
    else fields.push(field);
  }

  send(out: EffectWriter, db: number, key: string): void {
    const { pairs, deleted, persisted } = this;
    if (pairs.length > 0) out.command(db, ['HSET', key, ...pairs]);
    if (deleted.length > 0) out.command(db, ['HDEL', key, ...deleted]);
    if (persisted.length > 0) out.command(db, ['HPERSIST', key, ...counted(persisted)]);
    for (const [time, fields] of this.#timed)
      out.command(db, ['HPEXPIREAT', key, String(time), ...counted(fields)]);
    if (persisted.length + this.#timed.size > 0) out.hasFieldDeadlines = true;
  }
}

function counted(fields: readonly string[]): string[] {
  return ['FIELDS', String(fields.length), ...fields];
}

/** Replaces a key with a hash. */
export function sendHash(out: EffectWriter, db: number, key: string, hash: HashValue): void {
  const changes = new FieldChanges();
  hash.forEach((field, value, deadline) => {
    changes.pairs.push(field, value);
    changes.expires(field, deadline);
  });
  out.command(db, ['DEL', key]);
  changes.send(out, db, key);
}

function hashAt({ db }: Call, key: string): HashValue | undefined {
  const value = db.peek(key);
  return value instanceof HashValue ? value : undefined;
}

/** `note` tells what has become of one field. */
function sendFields(
  call: Call,
  { key, fields }: { readonly key: string; readonly fields: readonly string[] },
  note: (changes: FieldChanges, hash: HashValue, field: string) => void,
): void {
  const hash = hashAt(call, key);
  if (hash === undefined) {
    call.send(['DEL', key]);
    return;
  }
  const changes = new FieldChanges();
  for (const field of new Set(fields)) note(changes, hash, field);
  changes.send(call.out, call.db.index, key);
}

/** The command sets the values of fields, which may keep or get deadlines. */
export function fieldValues(call: Call): void {
  if (!call.run()) return;
  const request = call.request as { key: string } & ({ field: string } | { pairs: string[] });
  const fields = 'field' in request ? [request.field] : request.pairs.filter((_, i) => i % 2 === 0);
  sendFields(call, { key: request.key, fields }, (changes, hash, field) => {
    const value = hash.get(field);
    if (value === undefined) changes.deleted.push(field);
    else changes.pairs.push(field, value);
    changes.expires(field, hash.deadline(field));
  });
}

/** The command looks at the field that it sets, and must not find one that is gone. */
export function fieldUpdate(call: Call): void {
  if (call.hasLeftovers) fieldValues(call);
  else if (call.run()) call.repeat();
}

/** The command deletes fields, or changes their deadlines. */
export function fieldDeadlines(call: Call): void {
  const { key, asked } = call.request as FieldsRequest<string[] | { fields: string[] }>;
  const named = isError(asked) ? [] : 'fields' in asked ? asked.fields : asked;
  const old = hashAt(call, key);
  const fields = named.filter((field) => old?.has(field));
  const before = new Map(fields.map((field) => [field, old?.deadline(field)]));
  if (!call.run()) return;
  sendFields(call, { key, fields }, (changes, hash, field) => {
    const deadline = hash.deadline(field);
    const value = hash.get(field);
    if (value === undefined) changes.deleted.push(field);
    else if (deadline === before.get(field)) return;
    else if (deadline !== undefined) changes.expires(field, deadline);
    // A replica of Redis 8 ignores an HPERSIST that arrives after the deadline, and loses the field.
    else if (call.keyspace.level > SECOND_LEVEL) changes.pairs.push(field, value);
    else changes.persisted.push(field);
  });
}
