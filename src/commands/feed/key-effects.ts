import { HashValue } from '../../keyspace/hash/value.ts';
import type { Database } from '../../keyspace/keyspace.ts';
import { dumpValue } from '../../keyspace/rdb/dump.ts';
import { Stream } from '../../keyspace/stream/stream.ts';
import { replyOf } from '../../keyspace/string/value.ts';
import { isString } from '../../keyspace/value.ts';
import { SetReply } from '../../resp/reply.ts';
import { normalized } from '../../slots/ranges.ts';
import { served } from '../../slots/state.ts';
import type { Call } from '../command.ts';
import { getKeys } from '../key-positions.ts';
import { type EffectWriter, MAX_EFFECT_BYTES } from './effect-writer.ts';
import { sendHash } from './hash-effects.ts';
import { sendMark } from './marks.ts';
import { sendProducers } from './producer-notes.ts';

/** More than any collection has, and exact as a number. */
export const ALL: number = 2 ** 32;

/** Sends a key as it is now, whatever a replica has under its name. */
export function sendKey(out: EffectWriter, db: Database, key: string): void {
  if (out.isLost) return;
  const value = db.peek(key);
  if (value === undefined) {
    out.command(db.index, ['DEL', key]);
    return;
  }
  const deadline = db.deadline(key);
  if (isString(value)) {
    const set = ['SET', key, replyOf(value)];
    out.command(db.index, deadline === undefined ? set : [...set, 'PXAT', String(deadline)]);
  } else if (value instanceof HashValue && Number.isFinite(value.nextDeadline())) {
    // Redis and Valkey do not read each other's form of such a hash.
    sendHash(out, db.index, key, value);
    if (deadline !== undefined) out.command(db.index, ['PEXPIREAT', key, String(deadline)]);
  } else {
    const payload = dumpValue(value, 'portable', (length) => length <= MAX_EFFECT_BYTES);
    if (payload === undefined) out.isLost = true;
    else out.command(db.index, ['RESTORE', key, `${deadline ?? 0}`, payload, 'REPLACE', 'ABSTTL']);
    if (value instanceof Stream && !out.isLost) sendProducers(out, db.index, key, value);
  }
}

/** A command may only read some of its keys, which does not delete those that are gone. */
export function deleteLeftovers(call: Call): void {
  if (call.command.hasSeveralKeys !== true || !call.hasLeftovers) return;
  const words = call.words();
  for (const at of getKeys(call.command, words)) {
    if (!call.db.has(words.string(at))) call.send(['DEL', words.string(at)]);
  }
}

/** The command does the same on every server that has the same data. */
export function verbatim(call: Call): void {
  deleteLeftovers(call);
  if (call.run()) call.repeat();
}

/** The command acts on all keys of a database. In a sharded cluster, those are only the group's. */
export function onAllKeys(call: Call): void {
  if (!call.run()) return;
  const { keyspace } = call;
  const state = keyspace.slots?.state;
  if (state !== undefined) {
    const rules = state.placement?.rules ?? [];
    sendMark(keyspace, { kind: 'scope', slots: normalized(served(state)), rules });
  }
  call.repeat();
}

/** The command depends on the time, or not all servers have it or agree on its result. */
export function results(call: Call): void {
  if (call.run()) call.sendResults();
}

/** The command changes only the deadline of a key, or deletes it. */
export function deadline(call: Call): void {
  if (!call.run()) return;
  const key = call.keys[0] as string;
  const time = call.db.deadline(key);
  if (time !== undefined) call.send(['PEXPIREAT', key, String(time)]);
  else call.send([call.db.has(key) ? 'PERSIST' : 'DEL', key]);
}

export function set(call: Call): void {
  const { condition, answer, ttl } = call.request as Record<string, unknown>;
  if (condition === 'always' && answer === 'done' && ttl === 'none') verbatim(call);
  else results(call);
}

export function bitop(call: Call): void {
  if (/^(and|or|xor|not)$/i.test(call.words().string(1))) verbatim(call);
  else results(call);
}

export function spop(call: Call): void {
  if (!call.run()) return;
  const { reply, db } = call;
  const key = call.keys[0] as string;
  const members = (reply instanceof SetReply ? reply.items : [reply]) as readonly string[];
  call.send(db.has(key) ? ['SREM', key, ...members] : ['DEL', key]);
}

/** A blocking command that takes one element, as `pop` does. */
export function blockingPop(pop: string): (call: Call) => void {
  return (call) => {
    if (call.run()) call.send([pop, call.keys[0] as string]);
  };
}

interface MultiPop {
  readonly end: 'head' | 'tail' | 'min' | 'max';
  readonly count: number;
}

const POPS = { head: 'LPOP', tail: 'RPOP', min: 'ZPOPMIN', max: 'ZPOPMAX' } as const;

export function blockingMultiPop(call: Call): void {
  if (!call.run()) return;
  const { end, count } = (call.request as { inner: MultiPop }).inner;
  call.send([POPS[end], call.keys[0] as string, String(Math.min(count, ALL))]);
}

interface Move {
  readonly source: string;
  readonly destination: string;
  readonly from: 'head' | 'tail';
  readonly to: 'head' | 'tail';
}

const SIDES = { head: 'LEFT', tail: 'RIGHT' } as const;

/** A move, or the blocking form of one. */
export function move(call: Call): void {
  if (!call.run()) return;
  const request = call.request as Move | { readonly inner: Move };
  const { source, destination, from, to } = 'inner' in request ? request.inner : request;
  call.send(['LMOVE', source, destination, SIDES[from], SIDES[to]]);
}
