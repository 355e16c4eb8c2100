/**
 * Servers before Redis 8.6 lack `XADD IDMP`, and all replicas get the same bytes. So what a stream
 * remembers travels as `XACK key note 0-0`, which does nothing there and is routed by its key. No
 * server passes on a client's XACK of that id, because no entry has it.
 */

import { FIFTH_LEVEL } from '../../base/feature-level.ts';
import { Malformed, readPeerJson } from '../../base/peer-json/read.ts';
import {
  areValidFacts,
  type HeldReceipt,
  type ProducerFacts,
  type Producers,
  type Receipt,
} from '../../keyspace/stream/producers.ts';
import { RECEIPT_STEPS } from '../../keyspace/stream/producers-rdb.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { Args } from '../../resp/args.ts';
import { ErrorReply, isError, type Reply } from '../../resp/reply.ts';
import { type Call, type DataCommand, dataCommand, type RunContext } from '../command.ts';
import { mayHaveOlderGroups } from '../definitions/older-groups.ts';
import { NO_SUCH_KEY } from '../errors.ts';
import { readId } from '../stream/ids.ts';
import { findStream, noteGroupChange } from '../stream/lookup.ts';
import { idReply } from '../stream/replies.ts';
import type { EffectWriter } from './effect-writer.ts';

const PREFIX = 'balsa-producers ';
const MALFORMED: ErrorReply = new ErrorReply('ERR malformed note about the producers of a stream');
/** So that no note is a long step for a standby. */
const RECEIPTS_OF_A_NOTE = 1000;

interface Note {
  readonly facts: ProducerFacts;
  /** These are removed first. `all`: every receipt is. */
  readonly forget: readonly Omit<Receipt, 'id'>[] | 'all';
  readonly remember: readonly Receipt[];
}

interface WrittenNote {
  readonly facts: ProducerFacts;
  readonly forget: readonly (readonly [producer: string, message: string])[] | 'all';
  readonly remember: readonly (readonly [producer: string, message: string, id: string])[];
}

function wordsOf(key: string, { facts, forget, remember }: Note): string[] {
  const { duration, maxSize, added, duplicates } = facts;
  const note = JSON.stringify({
    facts: { duration, maxSize, added, duplicates },
    forget: forget === 'all' ? forget : forget.map(({ producer, message }) => [producer, message]),
    remember: remember.map(({ producer, message, id }) => [producer, message, idReply(id)]),
  });
  return ['XACK', key, PREFIX + note, '0-0'];
}

export function* notesOfAll(key: string, producers: Producers): Generator<string[], void> {
  const receipts = [...producers.from(0)];
  for (let at = 0; at === 0 || at < receipts.length; at += RECEIPTS_OF_A_NOTE) {
    const remember = receipts.slice(at, at + RECEIPTS_OF_A_NOTE);
    yield wordsOf(key, { facts: producers.facts, forget: at === 0 ? 'all' : [], remember });
  }
}

/** Follows a stream that is sent whole, in a form without producers. */
export function sendProducers(out: EffectWriter, db: number, key: string, stream: Stream): void {
  if (stream.producers === undefined) return;
  for (const words of notesOfAll(key, stream.producers)) out.command(db, words);
}

function producersAt({ db, request }: Call): Producers | undefined {
  const value = db.peek((request as { readonly key: string }).key);
  return value instanceof Stream ? value.producers : undefined;
}

/** The command replaces all that its stream remembers. */
export function allProducers(call: Call): void {
  const producers = call.run() ? producersAt(call) : undefined;
  if (producers === undefined) return;
  for (const words of notesOfAll(call.keys[0] as string, producers)) call.send(words);
}

/**
 * The command changes some receipts. `effect` runs it, sends its other changes, and returns whether
 * there were any.
 */
export function changedProducers(
  call: Call,
  effect: (call: Call) => boolean = () => call.run(),
): void {
  const before = producersAt(call);
  const { facts, nextPlace = 0 } = before ?? {};
  const forget: Receipt[] = [];
  const listener = (receipt: HeldReceipt): void => void forget.push(receipt);
  before?.listeners.add(listener);
  try {
    if (!effect(call)) return;
  } finally {
    before?.listeners.delete(listener);
  }
  const after = producersAt(call);
  if (after === undefined || (after.facts === facts && forget.length === 0)) return;
  const remember = [...after.from(nextPlace)];
  call.send(wordsOf(call.keys[0] as string, { facts: after.facts, forget, remember }));
}

export function isProducersNote(args: Args): boolean {
  if (args.count !== 4 || !args.is(0, 'XACK') || !args.is(3, '0-0')) return false;
  return args.string(2).startsWith(PREFIX);
}

function readNote(text: string): Note | ErrorReply {
  const note = readPeerJson<WrittenNote>('producersNote', text);
  if (note instanceof Malformed || !areValidFacts(note.facts)) return MALFORMED;
  const { facts, forget, remember } = note;
  const receipts: Receipt[] = [];
  for (const [producer, message, entry] of remember) {
    const id = readId(Args.of([entry]), 0);
    if (isError(id)) return MALFORMED;
    receipts.push({ producer, message, id });
  }
  return {
    facts,
    forget:
      forget === 'all' ? forget : forget.map(([producer, message]) => ({ producer, message })),
    remember: receipts,
  };
}

type NoteRequest = Note & { readonly key: string };

function runNote(context: RunContext, { key, facts, forget, remember }: NoteRequest): Reply {
  if (mayHaveOlderGroups(context.keyspace)) return 0;
  const stream = findStream(context.db, key) ?? NO_SUCH_KEY;
  if (isError(stream)) return stream;
  const producers = stream.useProducers(facts);
  const forgotten = forget === 'all' ? producers.size : forget.length;
  context.budget.oweSteps((forgotten + remember.length) * RECEIPT_STEPS);
  if (forget === 'all') producers.clear();
  else for (const { producer, message } of forget) producers.forget(producer, message);
  for (const receipt of remember) producers.put(receipt);
  producers.facts = facts;
  noteGroupChange(context, key);
  return 0;
}

/** What a note of a source does. No table has it, so no client can send it. */
export const producersNote: DataCommand = dataCommand<NoteRequest>({
  name: 'raft.producers',
  kind: 'write',
  level: FIFTH_LEVEL,
  arity: 4,
  flags: ['write'],
  keys: [{ first: 1, last: 1, step: 1, access: 'RW', effects: ['update'] }],
  group: 'stream',
  since: '0.5.0',
  summary: 'Changes what a stream remembers of its producers, as the source has done.',
  complexity: 'O(N) with N ids',
  syntax: 'key note 0-0',
  event: null,
  effect(call) {
    if (call.run()) call.repeat();
  },
  parse(args) {
    const note = readNote(args.string(2).slice(PREFIX.length));
    return isError(note) ? note : { ...note, key: args.string(1) };
  },
  run: runNote,
});
