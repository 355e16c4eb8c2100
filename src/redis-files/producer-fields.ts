/**
 * An RDB file before version 14 has no place for what a stream remembers for `XADD IDMP`. So auxiliary fields
 * follow the stream, which Redis and Valkey skip. Each has the key's length, a space, the key, and a note as
 * replicas get it (`commands/feed/producer-notes.ts`).
 */
import { notesOfAll, producersNote } from '../commands/feed/producer-notes.ts';
import { RDB_AUX } from '../keyspace/rdb/rdb-type.ts';
import type { Writer } from '../keyspace/rdb/writer.ts';
import type { Producers } from '../keyspace/stream/producers.ts';
import { Args } from '../resp/args.ts';
import { isError } from '../resp/reply.ts';
import { NO_TIME, type Scratch } from './scratch.ts';

export const PRODUCERS_FIELD = 'balsa-producers';

/** Yields after each field. */
export function* writeProducerFields(
  key: string,
  producers: Producers,
  writer: Writer,
): Generator<void, void> {
  for (const [, , note] of notesOfAll(key, producers)) {
    writer.byte(RDB_AUX);
    writer.text(PRODUCERS_FIELD);
    writer.text(`${key.length} ${key}${note}`);
    yield;
  }
}

/** The stream must be loaded. Returns false if the field is malformed. */
export function applyProducerField(scratch: Scratch, db: number, field: string): boolean {
  const [head] = /^\d{1,9} /.exec(field) ?? [];
  if (head === undefined) return false;
  const end = head.length + Number(head);
  const words = ['XACK', field.slice(head.length, end), field.slice(end), '0-0'];
  const request = producersNote.parse(Args.of(words));
  if (isError(request)) return false;
  scratch.begin(db, NO_TIME);
  return !isError(producersNote.run(scratch, request));
}
