/**
 * Predicts the names of the keys that a script will use after the one that it has missed, so that they are
 * fetched together. A wrong name costs a copy, and changes no result.
 */
import { HashValue } from '../../keyspace/hash/value.ts';
import { lengthOf, textOf } from '../../keyspace/string/value.ts';
import { isString, type Value } from '../../keyspace/value.ts';
import type { Args } from '../../resp/args.ts';
import { MapReply, PairsReply, ProtocolReply, type Reply, SetReply } from '../../resp/reply.ts';
import type { KeyName } from './format.ts';

/** Names that are predicted for each one of the same series that the script has already used. */
const READ_AHEAD = 32;
const MAX_PREDICTED = 50_000;
const MAX_USED = 250_000;
/** So many of a run's first replies are kept, and as many of its latest. */
const KEPT_REPLIES = 8;
/** A shorter string is not taken for a list of names. */
const MIN_LIST_CHARS = 32;
/** The most that is searched of one reply. */
const MAX_REPLY_CHARS: number = 2 * 1024 * 1024;
const MAX_NAME_CHARS = 512;
/** Parts of the missed name that are tried as its variable part. */
const MAX_CANDIDATES = 3;
/** A name or an id inside JSON, MessagePack or a separated list. */
const TOKEN = /\w[\w.:@/-]*/g;
/** So many of the latest keys are searched for a reference to the missed one, and for earlier references. */
const MAX_REFERRERS = 4;
const RECENT_KEYS = 64;
/** A larger value is not searched for references. */
const MAX_RECORD_BYTES: number = 16 * 1024;

/** The keys that a run was given in the database of the missed key. */
export interface GivenKeys {
  readonly names: ReadonlySet<string>;
  peek(key: string): Value | undefined;
}

/** The keys that the scripts of one run have used, and the replies that may list further ones. */
export class AccessTrace {
  readonly keys: KeyName[] = [];
  readonly #replies: Reply[] = [];

  used(name: KeyName): void {
    if (this.keys.length < MAX_USED && name.key.length <= MAX_NAME_CHARS) this.keys.push(name);
  }

  received(reply: Reply): void {
    const mayListNames =
      typeof reply === 'string' || reply instanceof Uint8Array
        ? reply.length >= MIN_LIST_CHARS && reply.length <= MAX_REPLY_CHARS
        : itemsOf(reply).length > 1;
    if (mayListNames && this.#replies.push(reply) > 2 * KEPT_REPLIES)
      this.#replies.splice(KEPT_REPLIES, 1);
  }

  /** Returns the likely successors of `missed`, the likeliest first, without the `given` ones. */
  predict(missed: string, commands: readonly Args[], given: GivenKeys): string[] {
    if (missed.length > MAX_NAME_CHARS) return [];
    const used = new Set(this.keys.map(({ key }) => key));
    const recent = this.keys
      .slice(-RECENT_KEYS)
      .map(({ key }) => key)
      .filter((key) => key !== missed)
      .reverse();
    let best = countedSeries(missed, used, recent);
    // The keys and arguments of a script follow its source and their number.
    const passed = commands.map((args) => args.strings().slice(3));
    for (const source of [passed, ...this.#replies]) {
      const texts = textsIn(source);
      const series =
        listedSeries(missed, texts, used) ??
        listedSeries(missed, texts.join(' ').match(TOKEN) ?? [], used);
      if (series !== null && series.hits >= (best?.hits ?? 0)) best = series;
    }
    const isNew = (name: string): boolean => !used.has(name) && !given.names.has(name);
    const next = best?.names.filter(isNew).slice(0, readAhead(best.hits)) ?? [];
    const referenced = referencedNames(missed, used, recent, given).filter(isNew);
    return [...new Set(referenced.concat(next))].slice(0, MAX_PREDICTED);
  }
}

interface Series {
  readonly names: readonly string[];
  /** How many of its names the script has used before the missed one. */
  readonly hits: number;
}

function readAhead(hits: number): number {
  return Math.min(READ_AHEAD * hits, MAX_PREDICTED);
}

/** Returns the likeliest ways to read a name as a prefix, one of `words`, and a suffix. */
function splitsOf(name: string, words: readonly string[]): [string, string, string][] {
  const ids = words.filter((id) => name.includes(id)).sort((a, b) => b.length - a.length);
  return ids.slice(0, MAX_CANDIDATES).map((id) => {
    const at = name.lastIndexOf(id);
    return [name.slice(0, at), id, name.slice(at + id.length)];
  });
}

/** The missed name contains one of `words`, and the script has made other names of them in the same way. */
function listedSeries(missed: string, words: string[], used: ReadonlySet<string>): Series | null {
  const ids = [...new Set(words.filter(({ length }) => length > 0 && length <= MAX_NAME_CHARS))];
  for (const [prefix, id, suffix] of splitsOf(missed, ids)) {
    const position = ids.indexOf(id);
    const earlier = ids.slice(Math.max(0, position - MAX_PREDICTED), position).reverse();
    const later = ids.slice(position + 1, position + 1 + MAX_PREDICTED);
    const names = later.concat(earlier).map((other) => prefix + other + suffix);
    const hits = names.filter((name) => used.has(name)).length;
    if (hits > 0) return { names, hits };
  }
  return null;
}

/**
 * The missed name comes from a field of a record that the script has just read, such as an order's customer.
 * Returns the names that this field gives in the records that the script has not reached yet.
 */
function referencedNames(
  missed: string,
  used: ReadonlySet<string>,
  recent: readonly string[],
  given: GivenKeys,
): string[] {
  for (const referrer of recent.slice(0, MAX_REFERRERS)) {
    const words = wordsOf(given.peek(referrer));
    for (const [prefix, id, suffix] of splitsOf(missed, words)) {
      const field = words[words.indexOf(id) - 1];
      const nameIn = (key: string): string[] => {
        const other = wordsOf(given.peek(key)).find((_, i, all) => all[i - 1] === field);
        return other === undefined || other === id ? [] : [prefix + other + suffix];
      };
      if (!recent.flatMap(nameIn).some((name) => used.has(name))) continue;
      return [...given.names].filter((key) => !used.has(key)).flatMap(nameIn);
    }
  }
  return [];
}

/** Returns the words of a small string or hash. The name of a field precedes its value. */
function wordsOf(value: Value | undefined): string[] {
  const texts: string[] = [];
  if (value instanceof HashValue && value.memory() <= MAX_RECORD_BYTES)
    value.forEach((field, text) => void texts.push(field, text));
  else if (value !== undefined && isString(value) && lengthOf(value) <= MAX_RECORD_BYTES)
    texts.push(textOf(value));
  return (texts.join(' ').match(TOKEN) ?? []).filter(({ length }) => length <= MAX_NAME_CHARS);
}

/** The missed name contains a number, and the script has counted up or down to it in equal steps. */
function countedSeries(
  missed: string,
  used: ReadonlySet<string>,
  recent: readonly string[],
): Series | null {
  for (const { 0: digits, index } of [...missed.matchAll(/\d{1,15}/g)].slice(-MAX_CANDIDATES)) {
    const [prefix, suffix] = [missed.slice(0, index), missed.slice(index + digits.length)];
    const previous = recent.find((key) => key.startsWith(prefix))?.slice(index) ?? '';
    const width = digits.startsWith('0') || /^0\d/.test(previous) ? digits.length : 0;
    const stemAt = (distance: number): string =>
      prefix + `${Number(digits) + distance}`.padStart(width, '0');
    const stride = Number(digits) - Number.parseInt(previous.slice(0, 15), 10);
    for (const step of new Set([stride || 1, 1, -1])) {
      let rounds = 0;
      while (used.has(stemAt(-step * (rounds + 1)) + suffix)) rounds++;
      // Each round may use several keys, as an hour has its minutes.
      const endings = rounds === 0 ? [] : endingsOf(stemAt(-step), used);
      const hits = rounds * endings.length;
      // One neighbour may be chance.
      if (hits < 2) continue;
      // Nothing tells where the count ends, so it reads less far ahead than in a list.
      const ahead = Math.min(
        Math.max(rounds, readAhead(rounds / 4) / endings.length),
        MAX_PREDICTED / endings.length,
      );
      const length = 1 + Math.min(ahead, step > 0 ? ahead : Number(digits) / -step);
      const stems = Array.from({ length }, (_, i) => stemAt(step * i));
      return { hits, names: stems.flatMap((stem) => endings.map((ending) => stem + ending)) };
    }
  }
  return null;
}

/** Returns what follows `stem`, which ends in a whole number, in the names that begin with it. */
function endingsOf(stem: string, names: ReadonlySet<string>): string[] {
  const endings = [...names].flatMap((name) =>
    name.startsWith(stem) ? name.slice(stem.length) : [],
  );
  return endings.filter((ending) => !/^\d/.test(ending));
}

const NO_ITEMS: readonly Reply[] = [];

function itemsOf(reply: Reply): readonly Reply[] {
  if (typeof reply !== 'object') return NO_ITEMS;
  if (Array.isArray(reply)) return reply;
  if (reply instanceof SetReply || reply instanceof PairsReply) return reply.items;
  if (reply instanceof ProtocolReply) return itemsOf(reply.resp2);
  return reply instanceof MapReply ? reply.pairs : NO_ITEMS;
}

function textsIn(whole: Reply): string[] {
  const texts: string[] = [];
  let room = MAX_REPLY_CHARS;
  const visit = (reply: Reply): void => {
    if (typeof reply === 'string' || reply instanceof Uint8Array) {
      room -= reply.length + 1;
      if (room >= 0)
        texts.push(typeof reply === 'string' ? reply : Buffer.from(reply).latin1Slice());
    } else for (const item of itemsOf(reply)) if (room > 0) visit(item);
  };
  visit(whole);
  return texts;
}
